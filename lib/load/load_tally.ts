/**
 * The results of a load test's operations of one kind. Unlike in an experiment, the latencies include
 * errors: a request that timed out, or was never sent, has waited longest of all. But a store that
 * refuses at once must not look fast. So each figure is the higher of two: that of all operations, and
 * that of the successful ones.
 */
import { type LoadFigures, type RequestOutcome, Tally } from "../experiments/workload/tally.ts";
import { LatencyRecorder, type LatencySummary, RECORDED_MS_MAX } from "../stats/histogram.ts";

/** Null if nothing succeeded. */
export function higherOf(ofSuccesses: number | null, ofAll: number | null): number | null {
  return ofSuccesses === null ? null : Math.max(ofSuccesses, ofAll ?? 0);
}

export class LoadTally extends Tally {
  /** Answered reads of keys whose write had been acknowledged. */
  readsOfWritten = 0;
  /** Those of them that did not find what the load had written. */
  missed = 0;
  private readonly latencyOfAll = new LatencyRecorder();

  static sum(tallies: Iterable<LoadTally>): LoadTally {
    const total = new LoadTally();
    for (const tally of tallies) {
      total.add(tally);
      total.latencyOfAll.add(tally.latencyOfAll);
      total.readsOfWritten += tally.readsOfWritten;
      total.missed += tally.missed;
    }
    return total;
  }

  override count(outcome: RequestOutcome, latencyMs: number): void {
    super.count(outcome, latencyMs);
    this.latencyOfAll.record(Math.max(0, latencyMs));
  }

  /** Counts operations that have waited equally long and were never sent. */
  countUnsent(count: number, waitedMs: number): void {
    const ms = Math.min(waitedMs, RECORDED_MS_MAX);
    this.failed += count;
    const counts = [[Math.round(ms * 1_000), count]] as const;
    this.latencyOfAll.add({ count, meanMs: ms, squaresMs2: 0, minMs: ms, maxMs: ms, counts });
  }

  latencyMs(figure: (latency: LatencyRecorder) => number | null): number | null {
    return higherOf(figure(this.latency), figure(this.latencyOfAll));
  }

  /** The histogram has only the successful operations. */
  override figures(elapsedMs: number, bucketMs?: number): LoadFigures {
    const figures = { ...super.figures(elapsedMs, bucketMs) };
    const ofAll = this.latencyOfAll.summary();
    for (const name of Object.keys(ofAll) as (keyof LatencySummary)[]) {
      figures[name] = higherOf(figures[name], ofAll[name]);
    }
    return figures;
  }
}
