/** Time, chance and the network of one run, as `dynamo-simulator/globals` gives them to an application. */
import type { AmbientRun } from "../client/ambient.ts";
import type { NodeRequest } from "../client/http.ts";
import { SeededRandom } from "../random/seeded.ts";
import type { LiveRun, Wait } from "./live_run.ts";
import { type Answer, type Exchanged, SimulatedHost } from "./simulated_host.ts";

/** No time passes while code runs, so a loop that waits for the clock would never end. */
const READINGS_MAX = 5_000_000;

export class Surroundings implements AmbientRun {
  /** Apart, so that a library's pool of random bytes does not shift `Math.random`. */
  readonly numbers: SeededRandom;
  readonly bytes: SeededRandom;
  /** The first error of the program, be it in background work. */
  failure: { readonly error: unknown } | null = null;
  /** Resolves when the real work has ended that virtual time waits for; null if there is none. */
  held: Promise<unknown> | null = null;
  /** Even a run that has failed lasts until then, µs: a library resets its state with a timer of 1 ms. */
  tidiedAtUs = -1;
  private readonly root: SeededRandom;
  private hosts = 0;
  private fetchHost: SimulatedHost | null = null;
  private readings = { atUs: 0, count: 0 };

  constructor(private readonly live: LiveRun, private readonly exchanged: Exchanged) {
    this.root = SeededRandom.from(live.scenario.seed).child("globals");
    this.numbers = this.root.child("numbers");
    this.bytes = this.root.child("bytes");
  }

  get isOver(): boolean {
    return this.live.isOver;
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

  after(ms: number, act: () => void): Wait {
    return this.live.after(ms, act);
  }

  /** False if the run has passed already, so that the error must be reported in another way. */
  fail(error: unknown): boolean {
    if (!this.isOver) this.failure ??= { error };
    return this.failure !== null;
  }

  /** Virtual time stands still until the work has ended. Results come in the order of the calls. */
  hold<T>(work: Promise<T>): Promise<T> {
    const held = this.held = Promise.allSettled([this.held, work]);
    return held.then(() => {
      if (this.held === held) this.held = null;
      return work;
    });
  }

  newClientHost(): SimulatedHost {
    return new SimulatedHost(this.live, this.exchanged, this.root.child(`host ${this.hosts++}`));
  }

  /** All calls of `fetch` count as one client. */
  send(request: NodeRequest): Promise<Answer> {
    return (this.fetchHost ??= this.newClientHost()).send(request);
  }
}
