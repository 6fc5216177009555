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
  /** Performs one operation. `value` is empty for a get. If the promise rejects, the load ends. */
  readonly send: (
    operation: Operation,
    key: string,
    value: Uint8Array<ArrayBuffer>,
  ) => Promise<RequestOutcome | EndedOperation>;
  /** Called when the load begins, so that the caller can watch the `Load` while it runs. */
  readonly onStart?: (load: Load, begunMs: number) => void;
  /** Called whenever an operation has ended, including the operations that are not measured. */
  readonly onEnded?: (request: LoadRequest, ended: EndedOperation, nowMs: number) => void;
  /**
   * Called at the end of an open loop, once for each group of operations that were due but never
   * sent.
   */
  readonly onUnsent?: (operation: Operation, count: number, waitedMs: number) => void;
  /** Called with the progress about ten times a second, and once more at the end. */
  readonly onProgress?: (progress: Progress) => void;
  /** The clock to use, for tests. The default is the real clock. */
  readonly clock?: Clock;
}

/** The outcome of an operation, with details for reports. */
export interface EndedOperation {
  readonly outcome: RequestOutcome;
  /** The kind of a failure, such as `timed-out`; or `absent`, for a read that found no value. */
  readonly code?: string;
  /** A description of the failure, for a person to read. */
  readonly message?: string;
  /** The values that a read found. Absent if the sender does not report them. */
  readonly values?: readonly Uint8Array[];
}

export function endedOf(answer: RequestOutcome | EndedOperation): EndedOperation {
  return typeof answer === "string" ? { outcome: answer } : answer;
}

export interface Clock {
  /** Returns the time in milliseconds since an arbitrary, fixed moment. */
  now(): number;
  sleep(ms: number): Promise<void>;
}

interface LoadRun {
  /** One result for each kind of operation, in the order of the mix. */
  readonly operations: readonly LoadResult[];
  readonly tallies: ReadonlyMap<Operation, Tally>;
  /** The time that was measured: see {@link Load.elapsedMs}. */
  readonly elapsedMs: number;
  /** True if the load ended before it had measured `count` operations. */
  readonly isStopped: boolean;
  /**
   * In an open loop, the approximate number of operations that were due but still unsent when the
   * load ended.
   */
  readonly unsent: number;
}

const PROGRESS_MS = 100;
/**
 * The usual lateness of a timer. An operation that is due within this time is sent at once, without
 * waiting.
 */
const TIMER_MS = 1;
/**
 * If the next arrival is overdue by more than this when an open loop ends, the cluster or the load
 * generator did not keep up, and the backlog is counted as unsent.
 */
const LATE_MS = 100;
/**
 * The most calls of `onUnsent`. There may be billions of unsent operations, so they are reported in
 * groups.
 */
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
    this.begunMs = this.clock.now();
    this.reportedMs = this.begunMs;
    this.load = new Load(options, this.begunMs);
    options.onStart?.(this.load, this.begunMs);
  }

  /**
   * Runs one client of a closed loop: it sends a request, waits for the answer, pauses, and
   * repeats.
   */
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

  /**
   * Runs an open loop: it starts operations at the times of a Poisson process, however slowly the
   * store answers.
   */
  async arrive(arrivals: Arrivals & { kind: "open" }): Promise<void> {
    const { clock, load, begunMs, options: { random, signal } } = this;
    const { inFlightMax = IN_FLIGHT_MAX } = arrivals;
    const schedule = new Schedule(arrivals, this.options);
    let stoppedMs = Infinity;
    const onStop = (): void => {
      stoppedMs = clock.now();
    };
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
        .catch((error) => {
          failure ??= { error };
        })
        .finally(() => inFlight.delete(sent));
      inFlight.add(sent);
    }
    signal?.removeEventListener("abort", onStop);
    await Promise.all(inFlight);
    if (failure !== null) throw (failure as { readonly error: unknown }).error;
  }

  /**
   * Counts the measured operations that were due from `firstMs` to the end of the load, and reports
   * them as unsent. It uses their expected number and times, instead of drawing each arrival.
   */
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

  /** Waits until `atMs`, and reports progress meanwhile. Returns early if the load is over. */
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
