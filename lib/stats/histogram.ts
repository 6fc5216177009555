/**
 * Records the latencies of many operations in little memory. It uses Gil Tene's HDR histogram of
 * whole microseconds with three significant digits, so every percentile is accurate to 0.1%. The
 * mean and the standard deviation are exact.
 */
import { Int32Histogram } from "hdr-histogram-js";

/** One bucket of a histogram: the number of latencies in [fromMs, toMs). */
export interface Bucket {
  readonly fromMs: number;
  readonly toMs: number;
  readonly count: number;
}

/**
 * The usual statistics of recorded latencies. All are null if nothing was recorded, because 0 would
 * look like the best possible result.
 */
export interface LatencySummary {
  readonly meanMs: number | null;
  readonly sdMs: number | null;
  readonly p50Ms: number | null;
  readonly p90Ms: number | null;
  readonly p95Ms: number | null;
  readonly p99Ms: number | null;
  readonly p999Ms: number | null;
  readonly maxMs: number | null;
}

/** A recorder as plain data, to pass between workers and processes. */
export interface RecorderSnapshot {
  readonly count: number;
  readonly meanMs: number;
  readonly squaresMs2: number;
  readonly minMs: number;
  readonly maxMs: number;
  /** Pairs of a latency in microseconds and the number of times that it was recorded. */
  readonly counts: readonly (readonly [number, number])[];
}

/** The longest latency that can be recorded: an hour. Longer ones are recorded as this value. */
export const RECORDED_MS_MAX = 3_600_000;
export const BUCKETS_MAX = 60;

export class LatencyRecorder {
  private readonly histogram;
  private mean = 0;
  /**
   * The sum of squared distances from the mean. It is updated by Welford's method (1962), which
   * does not lose precision.
   */
  private squares = 0;
  private least = Infinity;
  private most = 0;
  private recorded = 0;

  /**
   * `digits` is the number of significant digits to keep. With two instead of three, percentiles
   * are accurate to 1%, and take an eighth of the memory.
   */
  constructor(digits: 2 | 3 = 3) {
    this.histogram = new Int32Histogram(1, RECORDED_MS_MAX * 1_000, digits);
  }

  get count(): number {
    return this.recorded;
  }

  get meanMs(): number | null {
    return this.recorded === 0 ? null : this.mean;
  }

  /** The standard deviation of the latencies, or null if none were recorded. */
  get sdMs(): number | null {
    return this.recorded === 0 ? null : Math.sqrt(this.squares / this.recorded);
  }

  get minMs(): number | null {
    return this.recorded === 0 ? null : this.least;
  }

  get maxMs(): number | null {
    return this.recorded === 0 ? null : this.most;
  }

  /** Records one latency. Throws {@link RangeError} if it is negative or NaN. */
  record(ms: number): void {
    if (!(ms >= 0)) {
      throw new RangeError(`Cannot record a latency of ${ms} ms: it must be 0 or more`);
    }
    const kept = Math.min(ms, RECORDED_MS_MAX);
    this.histogram.recordValue(Math.round(kept * 1_000));
    this.recorded++;
    const distance = kept - this.mean;
    this.mean += distance / this.recorded;
    this.squares += distance * (kept - this.mean);
    this.least = Math.min(this.least, kept);
    this.most = Math.max(this.most, kept);
  }

  /**
   * Returns the latency that `percent` of all latencies do not exceed, or null if none were
   * recorded.
   */
  percentileMs(percent: number): number | null {
    if (!(percent >= 0 && percent <= 100)) {
      throw new RangeError(`Cannot take percentile ${percent}: it must be from 0 to 100`);
    }
    if (this.recorded === 0) return null;
    // The histogram returns the upper end of a bucket, which may exceed the longest latency.
    return Math.min(this.histogram.getValueAtPercentile(percent) / 1_000, this.most);
  }

  /** Returns up to `most` of the longest latencies, the longest first. */
  slowestMs(most: number): number[] {
    return this.counts().slice(-most).reverse()
      .flatMap(([us, count]) => new Array<number>(Math.min(count, most)).fill(us / 1_000))
      .slice(0, most);
  }

  summary(): LatencySummary {
    return {
      meanMs: this.meanMs,
      sdMs: this.sdMs,
      p50Ms: this.percentileMs(50),
      p90Ms: this.percentileMs(90),
      p95Ms: this.percentileMs(95),
      p99Ms: this.percentileMs(99),
      p999Ms: this.percentileMs(99.9),
      maxMs: this.maxMs,
    };
  }

  /**
   * Returns the buckets of a histogram for a plot. Up to `most` buckets of an equal, round width
   * reach from 0 to the 99.9th percentile. One more holds all longer latencies, so that a single
   * outlier does not flatten the plot. Pass `widthMs` to compare several recorders in one plot.
   */
  buckets(most = BUCKETS_MAX, widthMs = this.bucketWidthMs(most)): Bucket[] {
    const counts: number[] = new Array(most).fill(0);
    let beyond = 0;
    for (const [us, count] of this.counts()) {
      const index = Math.floor(us / 1_000 / widthMs + 1e-9);
      if (index < most) counts[index] = (counts[index] ?? 0) + count;
      else beyond += count;
    }
    while (beyond === 0 && counts.at(-1) === 0) counts.pop();
    const buckets = counts.map((count, i) => ({
      fromMs: rounded(i * widthMs),
      toMs: rounded((i + 1) * widthMs),
      count,
    }));
    const end = rounded(most * widthMs);
    if (beyond > 0) buckets.push({ fromMs: end, toMs: Math.max(end, this.most), count: beyond });
    return buckets;
  }

  /**
   * Returns the smallest round bucket width (1, 2 or 5 times a power of ten µs) with which `most`
   * buckets reach the 99.9th percentile.
   */
  bucketWidthMs(most = BUCKETS_MAX): number {
    const needed = Math.max((this.percentileMs(99.9) ?? 0) * (1 + 1e-9) / most, 0.001);
    return roundStep(needed);
  }

  /** Adds what another recorder has recorded. */
  add(other: LatencyRecorder | RecorderSnapshot): void {
    const { count, meanMs, squaresMs2, minMs, maxMs, counts } = other instanceof LatencyRecorder
      ? other.snapshot()
      : other;
    if (count === 0) return;
    for (const [us, times] of counts) this.histogram.recordValueWithCount(us, times);
    const total = this.recorded + count;
    const distance = meanMs - this.mean;
    this.squares += squaresMs2 + distance * distance * this.recorded * count / total;
    // If this recorder was empty, take the other's mean exactly, without rounding errors.
    this.mean += count === total ? distance : distance * count / total;
    this.recorded = total;
    this.least = Math.min(this.least, minMs);
    this.most = Math.max(this.most, maxMs);
  }

  snapshot(): RecorderSnapshot {
    return {
      count: this.recorded,
      meanMs: this.mean,
      squaresMs2: this.squares,
      minMs: this.minMs ?? 0,
      maxMs: this.most,
      counts: this.counts(),
    };
  }

  private counts(): [number, number][] {
    const found: [number, number][] = [];
    const top = this.histogram.countsArrayIndex(this.histogram.maxValue);
    for (let i = 0; i <= top; i++) {
      const count = this.histogram.getCountAtIndex(i);
      if (count > 0) found.push([this.histogram.valueFromIndex(i), count]);
    }
    return found;
  }
}

/**
 * Returns the smallest number of the form 1, 2 or 5 times a power of ten that is at least `needed`.
 */
export function roundStep(needed: number): number {
  const power = 10 ** Math.floor(Math.log10(needed));
  const step = [1, 2, 5, 10].find((candidate) => candidate * power >= needed * (1 - 1e-9)) ?? 10;
  return rounded(step * power);
}

/** Removes floating-point noise, so that 0.1 * 3 becomes 0.3. */
function rounded(ms: number): number {
  return Number(ms.toPrecision(10));
}
