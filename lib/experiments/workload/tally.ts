/**
 * The results of the operations of one kind: the outcomes, and the latencies of successful ones.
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
  /** Operations to measure in all. */
  readonly count: number;
  readonly elapsedMs: number;
}

/** The rate and the histogram are those of successful operations, and so are a `Tally`'s latencies. */
export interface LoadFigures extends Counts, LatencySummary {
  readonly elapsedMs: number;
  readonly opsPerSecond: number;
  readonly histogram: readonly Bucket[];
}

export interface LoadResult extends LoadFigures {
  readonly operation: Operation;
}

/** A tally as plain data. A point has thousands of them, so the latencies' counts are packed. */
export interface TallySnapshot extends Omit<Counts, "attempted"> {
  readonly latency: Omit<RecorderSnapshot, "counts">;
  readonly us: Uint32Array;
  readonly times: Uint32Array;
}

export class Tally implements Counts {
  ok = 0;
  failed = 0;
  indeterminate = 0;
  /** Of successful operations. */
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

  /** `bucketMs` is the width of the histogram's buckets, to draw several in one plot. */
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
