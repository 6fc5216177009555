/**
 * Time, chance and the network of one run, as `dynamo-simulator/globals` gives them to the user's function.
 * Each process that the function declares has surroundings of its own, which extend these.
 */
import { type AmbientRun, routerOf } from "../client/ambient.ts";
import type { ClientHost } from "../client/host.ts";
import type { NodeRequest } from "../client/http.ts";
import { SeededRandom } from "../random/seeded.ts";
import type { LiveRun, Wait } from "./live_run.ts";
import { RealWork } from "./real_work.ts";
import type { Answer } from "./simulated_answers.ts";
import { type Exchanged, nodeOf, SimulatedHost } from "./simulated_host.ts";

/** `served`: it has given an answer that is no server error. */
export type ServerUse = "listened" | "asked" | "served";

export type Host = Pick<SimulatedHost, Exclude<keyof ClientHost, "mayResend">>;

/** A message on its way into a process or out of it. */
export interface Passage {
  readonly isLeaving: boolean;
  /** False if it is known to change nothing. */
  readonly isWrite: boolean;
}

/** No time passes while code runs, so a loop that waits for the clock would never end. */
const READINGS_MAX = 5_000_000;

export class Surroundings implements AmbientRun {
  /** Those of the user's function. They have what holds for the whole run, such as its `failure`. */
  readonly main: Surroundings;
  readonly processName?: string;
  /** By a crash, by an exit, or with the run. */
  hasEnded = false;
  hasExited = false;
  /** Whether the program is over, so that a process which ends has neither crashed nor exited. */
  isEnding = false;
  /** Apart, so that a library's pool of random bytes does not shift `Math.random`. */
  readonly numbers: SeededRandom;
  readonly bytes: SeededRandom;
  readonly network: SeededRandom;
  allowsRealSockets = true;
  /** The names of the processes that have never been up, so that their ports are not known yet. */
  readonly starting = new Set<string>();
  /** The servers of processes, named as in "process shop at localhost:3000", and what they have done. */
  readonly servers = new Map<string, Set<ServerUse>>();
  /** The first error of the program, be it in background work. */
  failure: { readonly error: unknown } | null = null;
  /** One for the whole run. */
  readonly realWork: RealWork;
  /** Even a run that has failed lasts until then, µs: a library resets its state with a timer of 1 ms. */
  tidiedAtUs = -1;
  private readonly root: SeededRandom;
  private hosts = 0;
  private fetchHost: Host | null = null;
  private readonly cleanUps = new Set<() => void>();
  private readings = { atUs: 0, count: 0 };

  constructor(
    readonly live: LiveRun,
    readonly exchanged: Exchanged,
    main?: Surroundings,
    stream = "globals",
  ) {
    this.main = main ?? this;
    this.realWork = main?.realWork ?? new RealWork(live);
    this.root = SeededRandom.from(live.scenario.seed).child(stream);
    this.numbers = this.root.child("numbers");
    this.bytes = this.root.child("bytes");
    this.network = this.root.child("network");
  }

  get isOver(): boolean {
    return this.live.isOver;
  }

  /** The surroundings of the calling code, if that belongs to this run. */
  get current(): Surroundings {
    const found = routerOf<Surroundings>()?.current();
    return found?.main === this.main ? found : this.main;
  }

  /** By how much the date is ahead. */
  get clockOffsetMs(): number {
    return 0;
  }

  /** The virtual time since the start. */
  readClockUs(): number {
    const { now } = this.live.world;
    if (this.readings.atUs !== now) this.readings = { atUs: now, count: 0 };
    if (++this.readings.count <= READINGS_MAX) return now;
    this.readings.count = 0;
    throw new Error(
      "Your code waits for the clock in a loop, but virtual time passes only in an await",
    );
  }

  after(ms: number, act: () => void, isLimit = false): Wait {
    return this.live.after(ms, act, isLimit);
  }

  /** Calls `act` when the code here can run. The user's function always can. */
  deliver(act: () => void): void {
    act();
  }

  /** The same for a message, at which `fuzz` may draw a fault. */
  pass(_passage: Passage, act: () => void): void {
    act();
  }

  /** Returns what takes the clean-up back. */
  onEnd(cleanUp: () => void): () => void {
    if (this.hasEnded) cleanUp();
    else this.cleanUps.add(cleanUp);
    return () => this.cleanUps.delete(cleanUp);
  }

  end(): void {
    const cleanUps = [...this.cleanUps];
    this.hasEnded = true;
    this.cleanUps.clear();
    for (const cleanUp of cleanUps) cleanUp();
  }

  /** False if the run has passed already, so that the error must be reported in another way. */
  fail(error: unknown): boolean {
    if (!this.isOver) this.failure ??= { error };
    return this.failure !== null;
  }

  /** The code here calls `process.exit`. Returns the error that this call throws. */
  exit(code: number, _callListeners?: () => number): Error {
    const error = new Error(
      `Your function has called exit(${code}) outside a process, which would end the test runner. ` +
        "Run that code in cluster.process",
    );
    this.fail(error);
    return error;
  }

  /** Virtual time stands still until the work has ended. Results come in the order of the calls. */
  async hold<T>(work: Promise<T>): Promise<T> {
    const ended = Promise.allSettled([work]);
    await this.realWork.hold(this, () => ended);
    return new Promise((resolve) => this.deliver(() => resolve(work)));
  }

  nodeAt(url: string): string | undefined {
    return nodeOf(this.live, url);
  }

  /** Whether a new connection to the node fails at once. */
  isRefusedBy(node: string): boolean {
    const { world } = this.live;
    return !world.machine(world.indexOf(node)).isUp;
  }

  newClientHost(): Host {
    return new SimulatedHost(this.live, this.exchanged, this.root.child(`host ${this.hosts++}`));
  }

  /** All calls of `fetch` and all sockets count as one client. */
  send(request: NodeRequest): Promise<Answer> {
    return (this.fetchHost ??= this.newClientHost()).send(request);
  }
}
