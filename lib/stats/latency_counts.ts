/**
 * Counts latencies in fixed buckets. Such counts can be added and subtracted: those of several
 * nodes give the percentiles of the whole cluster, and two polls of one node give those of the time
 * in between. Percentiles themselves can be neither added nor averaged.
 *
 * A bucket is at most 5% wide. Its bounds are round decimal numbers, so that each of Prometheus'
 * usual buckets (1, 2.5, 5, 10, …) is a union of whole buckets.
 */

/**
 * The start of each decade of buckets, in ms. Together they cover 10 µs to 10 s, and one further
 * bucket holds all slower requests.
 */
const DECADES = [0.01, 0.1, 1, 10, 100, 1_000];
/**
 * The width of the buckets in each part of a decade. `from` and `step` are in hundredths of the
 * decade's start.
 */
const STEPS = [
  { from: 100, step: 5 },
  { from: 250, step: 10 },
  { from: 500, step: 25 },
  { from: 1_000, step: 0 },
];

/**
 * The upper bound of each bucket, ascending. The last bucket has no upper bound, and no entry here.
 */
export const BOUNDS_MS: readonly number[] = DECADES.flatMap((decade, i) => {
  const hundredths = STEPS.flatMap(({ from, step }, j) => {
    const end = STEPS[j + 1]?.from ?? from;
    return Array.from({ length: step === 0 ? 0 : (end - from) / step }, (_, k) => from + k * step);
  });
  const all = i === DECADES.length - 1 ? [...hundredths, 1_000] : hundredths;
  return all.map((each) => Number((each / 100 * decade).toPrecision(6)));
});

/** The number of latencies in each bucket. */
export type LatencyCounts = Uint32Array;

export function latencyCounts(): LatencyCounts {
  return new Uint32Array(BOUNDS_MS.length + 1);
}

/** Returns the index of a latency's bucket: the first whose upper bound is at least `ms`. */
export function bucketOf(ms: number): number {
  let low = 0;
  let high = BOUNDS_MS.length;
  while (low < high) {
    const middle = low + high >>> 1;
    if (ms <= (BOUNDS_MS[middle] as number)) high = middle;
    else low = middle + 1;
  }
  return low;
}

export function totalOf(counts: LatencyCounts): number {
  return counts.reduce((sum, count) => sum + count, 0);
}

/**
 * Returns the latency that a share `p` of all latencies do not exceed, accurate to a few percent.
 * Returns null if nothing was counted.
 */
export function quantileMs(counts: LatencyCounts, p: number): number | null {
  const total = totalOf(counts);
  if (total === 0) return null;
  const wanted = p * total;
  let below = 0;
  let bucket = 0;
  while (below + (counts[bucket] as number) < wanted) below += counts[bucket++] as number;
  const from = BOUNDS_MS[bucket - 1] ?? 0;
  const to = BOUNDS_MS[bucket] ?? from;
  return from + (to - from) * (wanted - below) / Math.max(1, counts[bucket] as number);
}

/**
 * Bucket counts together with the sum of all durations in seconds, as a Prometheus histogram needs
 * them.
 */
export interface Durations {
  readonly counts: LatencyCounts;
  sumS: number;
}

export function addDuration(durations: Durations, tookMs: number): void {
  const bucket = bucketOf(tookMs);
  durations.counts[bucket] = (durations.counts[bucket] as number) + 1;
  durations.sumS += tookMs / 1_000;
}
