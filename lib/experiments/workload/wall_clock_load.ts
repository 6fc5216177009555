/**
 * Runs a load in real time. `send` carries out the operations, on a real cluster or on a fake one.
 */
import type { FloatSource } from "../../random/seeded.ts";
import {
  type Arrivals,
  clientStartMs,
  IN_FLIGHT_MAX,
  Load,
  type LoadOptions,
  type LoadRequest,
  Schedule,
} from "./load.ts";
import { drawOperation, type Operation } from "./mixes.ts";
import type { LoadResult, Progress, RequestOutcome, Tally } from "./tally.ts";

export interface WallClockLoadOptions extends LoadOptions {
  readonly random: FloatSource;
  /** Carries one operation out. `value` is empty for a get. A rejection ends the load. */
  readonly send: (
    operation: Operation,
    key: string,
    value: Uint8Array<ArrayBuffer>,
  ) => Promise<RequestOutcome | EndedOperation>;
  /** Called at the beginning, for those who watch the load while it runs. */
  readonly onStart?: (load: Load, begunMs: number) => void;
  /** Called whenever an operation has ended, also for those that are not measured. */
  readonly onEnded?: (request: LoadRequest, ended: EndedOperation, nowMs: number) => void;
  /** Open loop: called at the end for each group of operations that were due but never sent. */
  readonly onUnsent?: (operation: Operation, count: number, waitedMs: number) => void;
  /** Called about ten times a second, and at the end. */
  readonly onProgress?: (progress: Progress) => void;
  /** The real clock unless given. */
  readonly clock?: Clock;
}

/** How an operation ended, with details for those who count them. */
export interface EndedOperation {
  readonly outcome: RequestOutcome;
  /** The kind of a failure, such as `timed-out`; or `absent`, for a read that found no value. */
  readonly code?: string;
  /** For a person. */
  readonly message?: string;
  /** What a read found, if the sender says so. */
  readonly values?: readonly Uint8Array[];
}

export function endedOf(answer: RequestOutcome | EndedOperation): EndedOperation {
  return typeof answer === "string" ? { outcome: answer } : answer;
}

export interface Clock {
  /** Milliseconds since some moment. */
  now(): number;
  sleep(ms: number): Promise<void>;
}

interface LoadRun {
  /** One for each kind of operation, in the order of the mix. */
  readonly operations: readonly LoadResult[];
  readonly tallies: ReadonlyMap<Operation, Tally>;
  /** The time that was measured: see {@link Load.elapsedMs}. */
  readonly elapsedMs: number;
  /** True when it ended before `count` operations. */
  readonly isStopped: boolean;
  /** Open loop: about how many operations were due, but still waiting to be sent at the end. */
  readonly unsent: number;
}

const PROGRESS_MS = 100;
/** Timers fire about this much too late, so an arrival that is due within this time is sent now. */
const TIMER_MS = 1;
/** Arrivals that wait longer at the end of an open loop show that somebody did not keep up. */
const LATE_MS = 100;
/** There may be billions of unsent operations, so they are counted in groups. */
const UNSENT_GROUPS_MAX = 1_000;

const realClock: Clock = {
  now: () => performance.now(),
  sleep: (ms) => new Promise((resolve) => setTimeout(resolve, Math.max(0, ms))),
};

/**
 * Runs a load to its end, or until the signal. Rejects with what `send` rejects with, and with
 * {@link RangeError} for options out of range.
 */
export async function runLoad(options: WallClockLoadOptions): Promise<LoadRun> {
  const run = new Run(options);
  const { arrivals } = options;
  if (arrivals.kind === "open") await run.arrive(arrivals);
  else {
    const { concurrency } = arrivals;
    await Promise.all(
      Array.from(
        { length: concurrency },
        (_, i) => run.client(arrivals, clientStartMs(i, concurrency, options.rampUpMs)),
      ),
    );
  }
  return run.result();
}

class Run {
  private readonly clock: Clock;
  private readonly load: Load;
  private readonly begunMs: number;
  private reportedMs: number;
  private unsent = 0;

  constructor(private readonly options: WallClockLoadOptions) {
    this.clock = options.clock ?? realClock;
    this.begunMs = this.reportedMs = this.clock.now();
    this.load = new Load(options, this.begunMs);
    options.onStart?.(this.load, this.begunMs);
  }

  /** One client of a closed loop. */
  async client({ thinkMs }: Arrivals & { kind: "closed" }, startMs: number): Promise<void> {
    const { clock, load, options: { random } } = this;
    if (startMs > 0) await this.waitUntil(this.begunMs + startMs);
    for (;;) {
      const request = load.next(random, clock.now());
      if (request === null) return;
      await this.perform(request);
      if (thinkMs !== undefined) await clock.sleep(thinkMs(random));
    }
  }

  /** Poisson arrivals, whatever the store does. */
  async arrive(arrivals: Arrivals & { kind: "open" }): Promise<void> {
    const { clock, load, begunMs, options: { random, signal } } = this;
    const { inFlightMax = IN_FLIGHT_MAX } = arrivals;
    const schedule = new Schedule(arrivals, this.options);
    let stoppedMs = Infinity;
    const onStop = () => stoppedMs = clock.now();
    signal?.addEventListener("abort", onStop);
    const inFlight = new Set<Promise<void>>();
    let failure: { readonly error: unknown } | null = null;
    for (const offsetMs of schedule.starts(random)) {
      const startMs = begunMs + offsetMs;
      await this.waitUntil(startMs);
      while (inFlight.size >= inFlightMax) await Promise.race(inFlight);
      const nowMs = clock.now();
      const request = load.next(random, nowMs, Math.min(startMs, nowMs));
      if (request === null) {
        if (nowMs - startMs > LATE_MS) this.countUnsent(startMs, stoppedMs, schedule);
        break;
      }
      const sent: Promise<void> = this.perform(request)
        .catch((error) => void (failure ??= { error }))
        .finally(() => inFlight.delete(sent));
      inFlight.add(sent);
    }
    signal?.removeEventListener("abort", onStop);
    await Promise.all(inFlight);
    if (failure !== null) throw (failure as { readonly error: unknown }).error;
  }

  /** Counts the measured arrivals from `firstMs` to the end of the load, without their randomness. */
  private countUnsent(firstMs: number, stoppedMs: number, schedule: Schedule): void {
    const { mix, random, rampUpMs = 0, durationMs = Infinity, onUnsent } = this.options;
    const nowMs = this.clock.now();
    const endMs = Math.min(nowMs, stoppedMs, this.begunMs + rampUpMs + durationMs);
    const first = schedule.dueBy(firstMs - this.begunMs);
    const due = Math.ceil(schedule.dueBy(endMs - this.begunMs) - first);
    this.unsent = Math.min(this.load.left, Math.max(0, due));
    const size = Math.ceil(this.unsent / UNSENT_GROUPS_MAX);
    for (let i = 0; i < this.unsent; i += size) {
      const waitedMs = nowMs - this.begunMs - schedule.timeOf(first + i);
      onUnsent?.(drawOperation(mix, random), Math.min(size, this.unsent - i), waitedMs);
    }
  }

  /** Ends early when the load is over. */
  private async waitUntil(atMs: number): Promise<void> {
    const { clock, load } = this;
    for (;;) {
      const nowMs = clock.now();
      if (atMs - nowMs < TIMER_MS || load.isOver(nowMs)) return;
      await clock.sleep(Math.min(atMs - nowMs, PROGRESS_MS));
      this.reportIfDue(clock.now());
    }
  }

  private async perform(request: LoadRequest): Promise<void> {
    const { operation, key, value } = request;
    let ended: EndedOperation;
    try {
      ended = endedOf(await this.options.send(operation, key, value));
    } catch (error) {
      this.load.stop();
      throw error;
    }
    const nowMs = this.clock.now();
    this.load.note(request, ended.outcome, nowMs);
    this.options.onEnded?.(request, ended, nowMs);
    this.reportIfDue(nowMs);
  }

  private reportIfDue(nowMs: number): void {
    if (nowMs - this.reportedMs >= PROGRESS_MS) this.report(nowMs);
  }

  private report(nowMs: number): Progress {
    this.reportedMs = nowMs;
    const progress = this.load.progress(nowMs);
    this.options.onProgress?.(progress);
    return progress;
  }

  result(): LoadRun {
    const { attempted, count } = this.report(this.clock.now());
    const { tallies, elapsedMs } = this.load;
    const operations = [...tallies].map(([operation, tally]) => tally.result(operation, elapsedMs));
    return { operations, tallies, elapsedMs, isStopped: attempted < count, unsent: this.unsent };
  }
}
