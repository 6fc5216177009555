/**
 * Runs a load test in real time and collects what its report shows: first every key is written once,
 * then the load is measured, and in the end its siblings are merged.
 */
import type { Load, LoadRequest } from "../experiments/workload/load.ts";
import { isRead, type Operation } from "../experiments/workload/mixes.ts";
import type { LoadFigures, LoadResult } from "../experiments/workload/tally.ts";
import { endedOf, type EndedOperation, runLoad } from "../experiments/workload/wall_clock_load.ts";
import { fill, type FillOptions, hasFoundValue, mergeSiblings } from "./load_data.ts";
import { LoadTally } from "./load_tally.ts";
import { measuredLoad } from "./settings.ts";
import { checkThreshold, type Threshold, type ThresholdResult } from "./thresholds.ts";
import { type LoadPoint, Timeline } from "./timeline.ts";
import { WrittenKeys } from "./written_keys.ts";

interface ErrorKind {
  /** The error's code, such as `timed-out`, `quorum-not-met` or `http-500`. */
  readonly code: string;
  readonly count: number;
  /** The message of the first error with this code. */
  readonly example: string;
}

/** The results of a load test, while it runs or at its end. Only `points` includes the ramp-up. */
export interface LoadFindings {
  /** The figures of all kinds of operations together. */
  readonly all: LoadFigures;
  readonly operations: readonly LoadResult[];
  readonly errors: readonly ErrorKind[];
  /** The number of gets that succeeded but found no value. */
  readonly absent: number;
  /**
   * The number of reads that succeeded but found no value of the load, although a write of their
   * key had been acknowledged.
   */
  readonly missed: number;
  /**
   * In an open loop, the number of operations that were due but still unsent at the end. They count
   * as errors.
   */
  readonly unsent: number;
  readonly points: readonly LoadPoint[];
  readonly thresholds: readonly ThresholdResult[];
}

interface LoadTestOptions extends FillOptions {
  readonly thresholds?: readonly Threshold[];
  /** Called when the fill is done and the load begins. */
  readonly onBegin?: () => void;
  /** Called when the measurement is over, before siblings are merged. */
  readonly onEnd?: () => void;
  /** Called once a second with the results so far, even if no operation has ended. */
  readonly onSecond?: (findings: LoadFindings) => void;
}

/** The most error codes that are counted separately. Further codes are counted as `other`. */
const ERROR_KINDS_MAX = 20;
const SECOND_MS = 1_000;
const UNSENT = "due but never sent: the store, or the load generator, did not keep up";

/**
 * The outcome of an operation. For a successful read of a key that was written, `isMissed` says
 * whether the read failed to find the value.
 */
interface Checked extends EndedOperation {
  readonly isMissed?: boolean;
}

/**
 * Runs a load test from the fill to the merge. Rejects with `FillError` if the fill fails, and with
 * {@link RangeError} for settings out of range.
 */
export async function runLoadTest(options: LoadTestOptions): Promise<LoadFindings> {
  const { settings, send, signal, onSecond } = options;
  const load = measuredLoad(settings);
  const written = settings.fill ? await fill(options) : new WrittenKeys();
  // The keys to merge at the end. An indeterminate write may leave a sibling too, so its key is
  // included.
  const changed = new WrittenKeys();
  let collector: Collector | undefined;
  const timer = setInterval(() => {
    if (collector !== undefined) onSecond?.(collector.findings());
  }, SECOND_MS);
  const { unsent } = await runLoad({
    ...load,
    send: async (operation, key, value): Promise<Checked> => {
      // Decide this before sending, because a read need not see a write that is acknowledged after
      // the read has begun.
      const mustFind = isRead(operation) && written.has(key);
      const ended = endedOf(await send(operation, key, value));
      if (operation !== "get" && ended.outcome !== "failed") changed.add(key);
      if (ended.outcome !== "ok") return ended;
      if (operation !== "get") written.add(key);
      return mustFind ? { ...ended, isMissed: !hasFoundValue(ended, settings.valueBytes) } : ended;
    },
    onStart: (load, begunMs) => {
      collector = new Collector(load, begunMs, options.thresholds);
      options.onBegin?.();
    },
    onEnded: (request, ended, nowMs) => collector?.count(request, ended, nowMs),
    onUnsent: (operation, count, waitedMs) => collector?.countUnsent(operation, count, waitedMs),
    ...(signal === undefined ? {} : { signal }),
  }).finally(() => clearInterval(timer));
  const findings = (collector as Collector).findings(unsent);
  options.onEnd?.();
  if (send.siblings !== undefined) await mergeSiblings(changed, send.siblings, signal);
  return findings;
}

/**
 * Collects the outcomes of a load's operations: by kind of operation, by second, and by error code.
 */
class Collector {
  private readonly tallies: ReadonlyMap<Operation, LoadTally>;
  private readonly timeline: Timeline;
  private readonly errors = new Map<string, { count: number; readonly example: string }>();
  private absent = 0;

  constructor(
    private readonly load: Load,
    private readonly begunMs: number,
    private readonly thresholds: readonly Threshold[] = [],
  ) {
    const operations = [...load.tallies.keys()];
    this.tallies = new Map(operations.map((operation) => [operation, new LoadTally()]));
    this.timeline = new Timeline(operations);
  }

  count({ operation, startMs, isMeasured }: LoadRequest, ended: Checked, nowMs: number): void {
    const { outcome, code = outcome, message = "", isMissed } = ended;
    const atMs = nowMs - this.begunMs;
    if (outcome === "ok") this.timeline.succeeded(operation, nowMs - startMs, atMs);
    else {
      const isKnown = this.errors.has(code) || this.errors.size < ERROR_KINDS_MAX;
      const kind = isKnown ? code : "other";
      this.timeline.failed(kind, atMs);
      this.timeline.waited(operation, nowMs - startMs, atMs);
      if (isMeasured) this.countErrors(kind, 1, message);
    }
    if (!isMeasured) return;
    const tally = this.tallies.get(operation) as LoadTally;
    tally.count(outcome, nowMs - startMs);
    if (operation === "get" && outcome === "ok" && code === "absent") this.absent++;
    if (isMissed !== undefined) tally.readsOfWritten++;
    if (isMissed === true) tally.missed++;
  }

  countUnsent(operation: Operation, count: number, waitedMs: number): void {
    this.tallies.get(operation)?.countUnsent(count, waitedMs);
    this.timeline.failed("unsent", performance.now() - this.begunMs, count);
    this.countErrors("unsent", count, UNSENT);
  }

  private countErrors(kind: string, count: number, example: string): void {
    const counted = this.errors.get(kind) ?? { count: 0, example };
    counted.count += count;
    this.errors.set(kind, counted);
  }

  /**
   * Returns the results so far. Passing `unsent` means that the load has ended, and yields the
   * final results.
   */
  findings(unsent?: number): LoadFindings {
    const { load, tallies, absent, errors } = this;
    const nowMs = performance.now();
    const elapsedMs = unsent === undefined ? load.progress(nowMs).elapsedMs : load.elapsedMs;
    const all = LoadTally.sum(tallies.values());
    const bucketMs = all.latency.bucketWidthMs();
    return {
      all: all.figures(elapsedMs),
      operations: [...tallies].map(([operation, tally]) =>
        tally.result(operation, elapsedMs, bucketMs)
      ),
      errors: [...errors].map(([code, kind]) => ({ code, ...kind }))
        .toSorted((a, b) => b.count - a.count),
      absent,
      missed: all.missed,
      unsent: unsent ?? 0,
      points: this.timeline.pointsUntil(nowMs - this.begunMs, unsent !== undefined),
      thresholds: this.thresholds.map((each) => checkThreshold(each, tallies, elapsedMs)),
    };
  }
}
