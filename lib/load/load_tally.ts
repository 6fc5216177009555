/**
 * The results of one kind of operation in a load test. Unlike in an experiment, the latencies
 * include errors, because a request that timed out or was never sent has waited longest of all. But
 * a store that refuses at once must not look fast. So each latency figure is computed twice, over
 * all operations and over the successful ones, and the higher value is reported.
 */
import { type LoadFigures, type RequestOutcome, Tally } from "../experiments/workload/tally.ts";
import { LatencyRecorder, type LatencySummary, RECORDED_MS_MAX } from "../stats/histogram.ts";

/**
 * Returns the higher of a latency figure over the successful operations and over all of them.
 * Returns null if nothing succeeded.
 */
export function higherOf(overSuccesses: number | null, overAll: number | null): number | null {
  return overSuccesses === null ? null : Math.max(overSuccesses, overAll ?? 0);
}

export class LoadTally extends Tally {
  /** The number of successful reads of keys for which a write had been acknowledged. */
  readsOfWritten = 0;
  /**
   * The number of reads among `readsOfWritten` that did not find a value that the load had written.
   */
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

  /**
   * Records `count` operations that were due `waitedMs` ago and were never sent. They count as
   * failed.
   */
  countUnsent(count: number, waitedMs: number): void {
    const ms = Math.min(waitedMs, RECORDED_MS_MAX);
    this.failed += count;
    const counts = [[Math.round(ms * 1_000), count]] as const;
    this.latencyOfAll.add({ count, meanMs: ms, squaresMs2: 0, minMs: ms, maxMs: ms, counts });
  }

  latencyMs(figure: (latency: LatencyRecorder) => number | null): number | null {
    return higherOf(figure(this.latency), figure(this.latencyOfAll));
  }

  /**
   * Returns the summary, in which latencies include errors where that raises them. The histogram
   * covers only the successful operations.
   */
  override figures(elapsedMs: number, bucketMs?: number): LoadFigures {
    const figures = { ...super.figures(elapsedMs, bucketMs) };
    const overAll = this.latencyOfAll.summary();
    for (const name of Object.keys(overAll) as (keyof LatencySummary)[]) {
      figures[name] = higherOf(figures[name], overAll[name]);
    }
    return figures;
  }
}
