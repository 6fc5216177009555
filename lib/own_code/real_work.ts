/**
 * *Real work* is anything in a run that takes real time, such as reading a file.
 *
 * Virtual time would jump ahead to the next timeout while such work is under way. So the run
 * *holds* virtual time for the kinds of work that `dynamo-simulator/globals` wraps. Any other real
 * work *races* with virtual time, and the user is warned.
 */
import { formatCount } from "../text/format.ts";
import type { LiveRun } from "./live_run.ts";

/** The sandbox of the code that waits for the result of real work. */
interface Waiter {
  after(ms: number, callback: () => void): unknown;
}

interface QueuedWork {
  readonly waiter: Waiter;
  /** Starts the work if it has not started yet, and resolves when it has succeeded or failed. */
  readonly finish: () => Promise<unknown>;
  readonly deliver: () => void;
}

/**
 * After `max` results of real work with no virtual time between them, each further result takes
 * `thenMs`. Otherwise a loop that polls a file would stop the virtual clock for ever.
 */
const STREAK = { max: 10_000, thenMs: 1 };

export class RealWork {
  /** True during a turn: the run has woken the program, and its microtasks have not finished. */
  isInTurn = false;
  /**
   * Numbers the current instant of virtual time. It goes up each time the virtual clock advances.
   */
  moment = 0;
  /** True if the run uses real sockets. Their own warning then replaces the warning about races. */
  hasRealSockets = false;
  /** The message that describes the run's first race with real work, or null if there was none. */
  race: string | null = null;
  private readonly queue: QueuedWork[] = [];
  private streak = 0;
  private slowedUntilUs = -1;

  constructor(private readonly live: LiveRun) {}

  get isHolding(): boolean {
    return this.queue.length > 0;
  }

  /**
   * Queues real work, and holds virtual time until it has finished. Each piece of work starts after
   * all earlier ones have finished, and its result is delivered in a turn of its own. So the order
   * of the calls, not the machine's speed, decides which of two `mkdir` calls wins.
   */
  hold<T>(waiter: Waiter, start: () => Promise<T>): Promise<T> {
    let work = this.isHolding ? undefined : start();
    const started = (): Promise<T> => work ??= new Promise((resolve) => resolve(start()));
    const finish = (): Promise<unknown> => Promise.allSettled([started()]);
    // Attach a handler at once, so that a failure is not reported as unhandled before delivery.
    if (work !== undefined) finish();
    return new Promise((resolve) => {
      this.queue.push({ waiter, finish, deliver: () => resolve(started()) });
    });
  }

  /**
   * Queues empty work, which gives the program one more turn before virtual time passes. Work that
   * is queued after this call starts only when the current turn is over.
   */
  holdForTurn(waiter: Waiter): void {
    this.hold(waiter, () => Promise.resolve());
  }

  /**
   * Waits for the oldest queued work to finish, and returns a function that delivers its result.
   */
  async next(): Promise<() => void> {
    const { waiter, finish, deliver } = this.queue[0] as QueuedWork;
    await finish();
    return () => {
      this.queue.shift();
      this.streak++;
      if (this.streak <= STREAK.max) return deliver();
      this.slowedUntilUs = this.live.world.now + STREAK.thenMs * 1_000;
      waiter.after(STREAK.thenMs, deliver);
      const times = formatCount(STREAK.max);
      this.live.warnings.add(
        "polling",
        `Seed ${this.live.scenario.seed} has waited ${times} times in a row for ` +
          `files or other real work, so each further wait takes ${STREAK.thenMs} ms of virtual time. ` +
          "If that is a loop that polls, let it sleep",
      );
    };
  }

  onTimePassed(): void {
    this.moment++;
    if (this.live.world.now > this.slowedUntilUs) this.streak = 0;
  }

  /**
   * Records a race, and warns. `place` is the file and line at which the woken code was noticed.
   */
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
