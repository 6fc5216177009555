/**
 * Latencies of many operations in little memory: an HDR histogram (Gil Tene's) of whole
 * microseconds with three significant digits, so every percentile is accurate to 0.1%. Mean and
 * standard deviation are exact.
 */
import { Int32Histogram } from "hdr-histogram-js";

/** Counts of latencies in [fromMs, toMs). */
export interface Bucket {
  readonly fromMs: number;
  readonly toMs: number;
  readonly count: number;
}

/** All figures are null when nothing was recorded: 0 would be the best possible result. */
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
  /** Pairs of a latency in microseconds and its count. */
  readonly counts: readonly (readonly [number, number])[];
}

/** Longer latencies are recorded as this one: an hour. */
export const RECORDED_MS_MAX = 3_600_000;
export const BUCKETS_MAX = 60;

export class LatencyRecorder {
  private readonly histogram;
  private mean = 0;
  /** Sum of squared distances from the mean (Welford 1962), which does not lose precision. */
  private squares = 0;
  private least = Infinity;
  private most = 0;
  private recorded = 0;

  /** With two significant digits, percentiles are accurate to 1% and take an eighth of the memory. */
  constructor(digits: 2 | 3 = 3) {
    this.histogram = new Int32Histogram(1, RECORDED_MS_MAX * 1_000, digits);
  }

  get count(): number {
    return this.recorded;
  }

  get meanMs(): number | null {
    return this.recorded === 0 ? null : this.mean;
  }

  /** The standard deviation. */
  get sdMs(): number | null {
    return this.recorded === 0 ? null : Math.sqrt(this.squares / this.recorded);
  }

  get minMs(): number | null {
    return this.recorded === 0 ? null : this.least;
  }

  get maxMs(): number | null {
    return this.recorded === 0 ? null : this.most;
  }

  /** Throws {@link RangeError} when the latency is negative or not a number. */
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

  /** The latency that `percent` of all do not exceed; null when there are none. */
  percentileMs(percent: number): number | null {
    if (!(percent >= 0 && percent <= 100)) {
      throw new RangeError(`Cannot take percentile ${percent}: it must be from 0 to 100`);
    }
    if (this.recorded === 0) return null;
    // The histogram returns the upper end of a bucket, which may exceed the longest latency.
    return Math.min(this.histogram.getValueAtPercentile(percent) / 1_000, this.most);
  }

  /** The longest latencies, at most `most` of them, the longest first. */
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
   * At most `most` + 1 buckets for a plot. They have an equal, round width and reach from 0 to the
   * 99.9th percentile. One more holds the rest, so that a single outlier does not flatten the plot.
   * Pass `widthMs` to compare several recorders in one plot.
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

  /** The smallest of 1, 2 or 5 times a power of ten µs that needs at most `most` buckets. */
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
    // An empty recorder becomes an exact copy.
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

/** The smallest of 1, 2 or 5 times a power of ten that is at least `needed`. */
export function roundStep(needed: number): number {
  const power = 10 ** Math.floor(Math.log10(needed));
  const step = [1, 2, 5, 10].find((candidate) => candidate * power >= needed * (1 - 1e-9)) ?? 10;
  return rounded(step * power);
}

/** Removes the error of binary fractions: 0.1 * 3 becomes 0.3. */
function rounded(ms: number): number {
  return Number(ms.toPrecision(10));
}
