/**
 * A *tally* holds the results of one kind of operation: how many ended in each way, and the
 * latencies of the successful ones.
 */
import {
  type Bucket,
  BUCKETS_MAX,
  LatencyRecorder,
  type LatencySummary,
  type RecorderSnapshot,
} from "../../stats/histogram.ts";
import type { Operation } from "./mixes.ts";

/**
 * How an operation ended. A failed one certainly had no effect. An indeterminate one may still take
 * effect later: a write that reached some replicas, or an answer that never came.
 */
export type RequestOutcome = "ok" | "failed" | "indeterminate";

interface Counts {
  readonly attempted: number;
  readonly ok: number;
  readonly failed: number;
  readonly indeterminate: number;
}

export interface Progress extends Counts {
  /** The total number of operations that the load will measure. */
  readonly count: number;
  readonly elapsedMs: number;
}

/**
 * The summary of a tally. The rate, the latencies and the histogram cover only successful
 * operations.
 */
export interface LoadFigures extends Counts, LatencySummary {
  readonly elapsedMs: number;
  readonly opsPerSecond: number;
  readonly histogram: readonly Bucket[];
}

export interface LoadResult extends LoadFigures {
  readonly operation: Operation;
}

/**
 * A tally as plain data, which a worker can post. One point may have thousands of tallies, so the
 * latencies are packed into two arrays: the latency `us[i]` occurred `times[i]` times.
 */
export interface TallySnapshot extends Omit<Counts, "attempted"> {
  readonly latency: Omit<RecorderSnapshot, "counts">;
  readonly us: Uint32Array;
  readonly times: Uint32Array;
}

export class Tally implements Counts {
  ok = 0;
  failed = 0;
  indeterminate = 0;
  /** The latencies of the successful operations. */
  readonly latency = new LatencyRecorder();

  static from({ latency, us, times, ...outcomes }: TallySnapshot): Tally {
    const tally: Tally = Object.assign(new Tally(), outcomes);
    tally.latency.add({ ...latency, counts: Array.from(us, (each, i) => [each, times[i] ?? 0]) });
    return tally;
  }

  snapshot(): TallySnapshot {
    const { ok, failed, indeterminate } = this;
    const { counts, ...latency } = this.latency.snapshot();
    const us = Uint32Array.from(counts, ([each]) => each);
    const times = Uint32Array.from(counts, ([, each]) => each);
    return { ok, failed, indeterminate, latency, us, times };
  }

  get attempted(): number {
    return this.ok + this.failed + this.indeterminate;
  }

  count(outcome: RequestOutcome, latencyMs: number): void {
    this[outcome]++;
    if (outcome === "ok") this.latency.record(Math.max(0, latencyMs));
  }

  /** Adds what another tally has counted. */
  add(other: Tally): void {
    this.ok += other.ok;
    this.failed += other.failed;
    this.indeterminate += other.indeterminate;
    this.latency.add(other.latency);
  }

  result(operation: Operation, elapsedMs: number, bucketMs?: number): LoadResult {
    return { operation, ...this.figures(elapsedMs, bucketMs) };
  }

  /**
   * Returns the summary of this tally. `bucketMs` fixes the width of the histogram's buckets, so
   * that several histograms can be drawn in one plot.
   */
  figures(elapsedMs: number, bucketMs?: number): LoadFigures {
    const { attempted, ok, failed, indeterminate, latency } = this;
    return {
      attempted,
      ok,
      failed,
      indeterminate,
      elapsedMs,
      opsPerSecond: elapsedMs > 0 ? ok / elapsedMs * 1_000 : 0,
      ...latency.summary(),
      histogram: latency.buckets(BUCKETS_MAX, bucketMs),
    };
  }
}
