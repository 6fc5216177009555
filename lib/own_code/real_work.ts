/**
 * What takes real time in a run, as reading a file does. Virtual time waits for the work that
 * `dynamo-simulator/globals` knows, or it would run ahead to the next timeout. All other work races with it.
 */
import { formatCount } from "../text/format.ts";
import type { LiveRun } from "./live_run.ts";

/** The code that waits for a result. */
interface Waiter {
  after(ms: number, act: () => void): unknown;
}

interface Held {
  readonly waiter: Waiter;
  /** Starts the work unless it has started, and resolves when it has ended in any way. */
  readonly finish: () => Promise<unknown>;
  readonly deliver: () => void;
}

/** Beyond so many results in a row, each takes time. Or a loop that polls a file would stop the clock. */
const STREAK = { max: 10_000, thenMs: 1 };

export class RealWork {
  /** Whether the run has woken the program, which has not come to rest since. */
  isInTurn = false;
  /** Counts how often virtual time has passed while the program waited. */
  moment = 0;
  /** Whatever a real socket delivers is a race, and its own warning says so. */
  hasRealSockets = false;
  /** The text that tells of the run's first race. */
  race: string | null = null;
  private readonly queue: Held[] = [];
  private streak = 0;
  private slowedUntilUs = -1;

  constructor(private readonly live: LiveRun) {}

  get isHolding(): boolean {
    return this.queue.length > 0;
  }

  /**
   * Work begins when all earlier work has ended, and each result has a turn of its own. So the order of
   * the calls decides which of two `mkdir`s wins, and not the speed of the machine.
   */
  hold<T>(waiter: Waiter, start: () => Promise<T>): Promise<T> {
    let work = this.isHolding ? undefined : start();
    const started = (): Promise<T> => work ??= new Promise((resolve) => resolve(start()));
    const finish = (): Promise<unknown> => Promise.allSettled([started()]);
    // A failure must not count as unhandled until it is delivered.
    if (work !== undefined) finish();
    return new Promise((resolve) => {
      this.queue.push({ waiter, finish, deliver: () => resolve(started()) });
    });
  }

  /** Adds one turn before time passes. Work that is held from here on begins only after the present turn. */
  holdForTurn(waiter: Waiter): void {
    this.hold(waiter, () => Promise.resolve());
  }

  /** Waits for the oldest work, and returns what delivers its result. */
  async next(): Promise<() => void> {
    const { waiter, finish, deliver } = this.queue[0] as Held;
    await finish();
    return () => {
      this.queue.shift();
      if (++this.streak <= STREAK.max) return deliver();
      this.slowedUntilUs = this.live.world.now + STREAK.thenMs * 1_000;
      waiter.after(STREAK.thenMs, deliver);
      this.live.warnings.add(
        "streak",
        `Seed ${this.live.scenario.seed} has waited ${
          formatCount(STREAK.max)
        } times in a row for ` +
          `files or other real work, so each further wait takes ${STREAK.thenMs} ms of virtual time. ` +
          "If that is a loop that polls, let it sleep",
      );
    };
  }

  onTimePassed(): void {
    this.moment++;
    if (this.live.world.now > this.slowedUntilUs) this.streak = 0;
  }

  /** `place`: the file and line at which the code has shown that it was woken. */
  noteRace(place: string | undefined): void {
    const { scenario: { seed }, warnings } = this.live;
    const code = place === undefined ? "your code" : `the code at ${place}`;
    this.race =
      `Seed ${seed} has raced with real work: virtual time went on while ${code} waited for ` +
      "something outside the run, such as a socket, a child process, a worker, a native add-on or import(). A " +
      "timeout can overtake such work. Do it before the run, use its synchronous form, or mock it";
    if (!this.hasRealSockets) warnings.add("race", this.race);
  }
}
