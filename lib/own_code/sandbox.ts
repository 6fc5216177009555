/**
 * A *sandbox* is the virtual time, seeded randomness and simulated network that a piece of the
 * user's code runs with. `dynamo-simulator/globals` routes timers, clocks and sockets to the
 * sandbox of the calling code.
 *
 * The user's function runs in the *main* sandbox. Each start of a process gets its own
 * `ProcessSandbox`, which can also be paused and crashed.
 */
import { type AmbientRun, routerOf } from "../client/ambient.ts";
import type { ClientHost } from "../client/host.ts";
import type { NodeRequest } from "../client/http.ts";
import { SeededRandom } from "../random/seeded.ts";
import { ExchangeLog } from "./exchanges/exchange_log.ts";
import type { LiveRun, Wait } from "./live_run.ts";
import { RealWork } from "./real_work.ts";
import type { SimulatedAnswer } from "./simulated_answers.ts";
import type { SharedClientState } from "./shared_client_state.ts";
import { nodeOf, SimulatedHost } from "./simulated_host.ts";

/**
 * What a server has done: it has listened, got a connection, or answered with a status below 500.
 */
export type ServerUse = "listened" | "asked" | "served";

export type Host = Pick<SimulatedHost, Exclude<keyof ClientHost, "mayResend">>;

/** A message that a process is about to send or receive. */
export interface ProcessMessage {
  readonly isOutgoing: boolean;
  /** True if the message may change something, and false if it is known to only read. */
  readonly isWrite: boolean;
}

/**
 * The most clock readings in one instant before an error is thrown. Virtual time stands still while
 * code runs, so a busy loop that waits for the clock would never end.
 */
const READINGS_MAX = 5_000_000;

export class Sandbox implements AmbientRun {
  /** The sandbox of the user's function. It holds the state of the whole run, such as `failure`. */
  readonly main: Sandbox;
  readonly processName?: string;
  /** True once this sandbox has ended: its process crashed or exited, or the run is over. */
  hasEnded = false;
  hasExited = false;
  /** True while the run shuts down. A process that ends then has neither crashed nor exited. */
  isEnding = false;
  /**
   * The generator behind `Math.random`. Random bytes and the network have their own generators, so
   * that a library which refills a pool of bytes does not shift these numbers.
   */
  readonly numbers: SeededRandom;
  readonly bytes: SeededRandom;
  readonly network: SeededRandom;
  allowsRealSockets = true;
  /** The value of `requests` when `setup` ended, or Infinity until then. */
  requestsOfSetup = Infinity;
  /** True once the program has read the date, so that the run's year may matter to a failure. */
  hasReadDate = false;
  /**
   * The names of the processes that have not finished a start, so their ports are still unknown.
   */
  readonly starting = new Set<string>();
  /** What each server of a process has done, by a name such as "process shop at localhost:3000". */
  readonly servers = new Map<string, Set<ServerUse>>();
  /** The HTTP exchanges with the user's servers. All sandboxes of a run share the log. */
  readonly http: ExchangeLog;
  /** For each label of `cluster.sometimes`, true if its condition has been true in this run. */
  readonly conditions = new Map<string, boolean>();
  /** The program's first error, including one from background work. Null if there was none. */
  failure: { readonly error: unknown } | null = null;
  /** The queue of work that takes real time. All sandboxes of a run share it. */
  readonly realWork: RealWork;
  /**
   * The virtual time in µs until which even a failed run goes on firing timers. Some libraries
   * reset their state in an unreferenced timer of 1 ms, and would otherwise leak that state into
   * the next run.
   */
  resetTimersDueUs = -1;
  private readonly root: SeededRandom;
  private hosts = 0;
  private fetchHost: Host | null = null;
  private readonly cleanUps = new Set<() => void>();
  private readings = { atUs: 0, count: 0 };

  constructor(
    readonly live: LiveRun,
    readonly shared: SharedClientState,
    main?: Sandbox,
    stream = "globals",
  ) {
    this.main = main ?? this;
    this.realWork = main?.realWork ?? new RealWork(live);
    this.http = main?.http ?? new ExchangeLog(live);
    this.root = SeededRandom.from(live.scenario.seed).child(stream);
    this.numbers = this.root.child("numbers");
    this.bytes = this.root.child("bytes");
    this.network = this.root.child("network");
  }

  get isOver(): boolean {
    return this.live.isOver;
  }

  /** The number of the run's requests so far, to the store and to the user's servers. */
  get requests(): number {
    return this.live.run.driver.history.size + this.http.exchanges.length;
  }

  /** The sandbox of the calling code, or the main sandbox if that code is not part of this run. */
  get current(): Sandbox {
    const found = routerOf<Sandbox>()?.current();
    return found?.main === this.main ? found : this.main;
  }

  /** How far this sandbox's wall clock is ahead of the true time. Negative if it is behind. */
  get clockOffsetMs(): number {
    return 0;
  }

  /** Returns the virtual time since the run's start. Throws if a busy loop is polling the clock. */
  readClockUs(): number {
    const { now } = this.live.world;
    if (this.readings.atUs !== now) this.readings = { atUs: now, count: 0 };
    this.readings.count++;
    if (this.readings.count <= READINGS_MAX) return now;
    this.readings.count = 0;
    throw new Error(
      "Your code waits for the clock in a loop, but virtual time passes only in an await",
    );
  }

  after(ms: number, callback: () => void, isDeadline = false): Wait {
    return this.live.after(ms, callback, isDeadline);
  }

  /** Runs a callback as soon as this sandbox's code can run. The main sandbox always can. */
  deliver(callback: () => void): void {
    callback();
  }

  /** Like `deliver`, for sending or receiving a message. `fuzz` may draw a fault at that point. */
  deliverMessage(_message: ProcessMessage, callback: () => void): void {
    callback();
  }

  /** Calls `cleanUp` when this sandbox ends. Returns a function that cancels the registration. */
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

  /**
   * Fails the run with the error, unless an earlier error has. Returns false if the run has already
   * passed, in which case the caller must report the error in another way.
   */
  fail(error: unknown): boolean {
    if (!this.isOver) this.failure ??= { error };
    return this.failure !== null;
  }

  /** Handles a call of `process.exit` in this sandbox. Returns the error for that call to throw. */
  exit(code: number, _callListeners?: () => number): Error {
    const error = new Error(
      `Your function has called exit(${code}) outside a process, which would end the test runner. ` +
        "Run that code in cluster.process",
    );
    this.fail(error);
    return error;
  }

  /**
   * Stops virtual time until `work` has settled. Results are delivered in the order of the calls.
   */
  async hold<T>(work: Promise<T>): Promise<T> {
    const ended = Promise.allSettled([work]);
    await this.realWork.hold(this, () => ended);
    return new Promise((resolve) => this.deliver(() => resolve(work)));
  }

  nodeAt(url: string): string | undefined {
    return nodeOf(this.live, url);
  }

  /** True if a new connection from this sandbox to the node would be refused at once. */
  isRefusedBy(node: string): boolean {
    const { world } = this.live;
    return !world.machine(world.indexOf(node)).isUp;
  }

  newClientHost(): Host {
    return new SimulatedHost(this.live, this.shared, this.root.child(`host ${this.hosts++}`));
  }

  /**
   * Sends a request that came from `fetch` or a socket. In the run's history, all such requests of
   * one sandbox belong to one client.
   */
  send(request: NodeRequest): Promise<SimulatedAnswer> {
    this.fetchHost ??= this.newClientHost();
    return this.fetchHost.send(request);
  }
}
