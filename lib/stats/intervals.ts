/**
 * Confidence intervals for figures that are estimated from samples. Unless a function says
 * otherwise, the confidence is 95%.
 */

export interface Estimate {
  readonly measured: number;
  readonly low: number;
  readonly high: number;
}

/** The z value of a two-sided 95% interval. */
const Z_95 = 1.96;
/**
 * The z value of a two-sided 99.9% interval. It is for runs that compare dozens of figures, some of
 * which would fall outside their 95% intervals by chance.
 */
export const Z_999 = 3.29;

/**
 * Returns `count / total` with Wilson's score interval (1927), which is also valid for shares of 0
 * and 1.
 */
export function shareOf(count: number, total: number, z: number = Z_95): Estimate {
  const middle = (count + z * z / 2) / (total + z * z);
  const half = z * Math.sqrt(count * (total - count) / total + z * z / 4) / (total + z * z);
  const low = count === 0 ? 0 : middle - half;
  const high = count === total ? 1 : middle + half;
  return { measured: count / total, low, high };
}

/**
 * Returns the upper end of the confidence interval for an amount that comes in bursts, such as the
 * requests that fail in outages. Runs that happened to see few bursts show both a low amount and a
 * small spread, so Student's half width, `half`, is too short on the upper side. As in Wilson's
 * interval, the end is instead the true amount whose own, larger spread just reaches down to the
 * measured one.
 *
 * The size of a burst is estimated from the spread, but is at least `burstMin`. So if no outage was
 * seen, the interval still allows for almost four.
 */
export function upperEnd(measured: number, half: number, burstMin: number = 0): number {
  // A half width that exceeds the amount comes from having few runs, and is no evidence of larger
  // bursts.
  const bySpread = half < measured ? half ** 2 / measured : half;
  const shift = Math.max(Z_95 ** 2 * burstMin, bySpread) / 2;
  return measured + shift + Math.hypot(half, shift);
}

/**
 * Returns a quantile of the samples with its confidence interval, or NaN without samples. The
 * number of samples below a quantile is binomial, so the interval's ends are the samples at two
 * ranks.
 */
export function quantileOf(samples: readonly number[], share: number, z: number = Z_95): Estimate {
  const sorted = Float64Array.from(samples).sort();
  const length = sorted.length;
  const half = z * Math.sqrt(length * share * (1 - share));
  const at = (rank: number) => sorted[Math.min(length, Math.max(1, Math.ceil(rank))) - 1] ?? NaN;
  const rank = length * share;
  return { measured: at(rank), low: at(rank - half), high: at(rank + half) };
}

/** Returns the mean of the samples with its confidence interval, or NaN without samples. */
function meanOf(samples: readonly number[], z: number): Estimate {
  const measured = samples.reduce((sum, each) => sum + each, 0) / samples.length;
  const squares = samples.reduce((sum, each) => sum + (each - measured) ** 2, 0);
  const half = z * Math.sqrt(squares) / samples.length;
  return { measured, low: Math.max(0, measured - half), high: measured + half };
}

/**
 * Returns the mean and the 99th percentile of latencies, each with its interval. The median is not
 * used, because it jumps where half of the requests are forwarded.
 */
export function latencyOfSamples(
  samplesMs: readonly number[],
  z: number,
): [mean: Estimate, p99: Estimate] {
  return [meanOf(samplesMs, z), quantileOf(samplesMs, 0.99, z)];
}

/** The number of consecutive batches into which a run's samples are cut. */
const BATCHES = 10;
/** Student's t at 99.9% for the nine degrees of freedom that ten batches have. */
const T_999 = 4.78;

/**
 * Returns the mean and the 99th percentile of one run's latencies, with 99.9% intervals. The
 * samples must be in the order of time. Requests that wait in one long queue are slow together, so
 * each interval is widened to cover how much consecutive batches of the run differ (the method of
 * batch means).
 */
export function latencyOfRun(samplesMs: readonly number[]): [mean: Estimate, p99: Estimate] {
  const size = samplesMs.length / BATCHES;
  const batches = Array.from(
    { length: BATCHES },
    (_, i) => latencyOfSamples(samplesMs.slice(i * size, (i + 1) * size), Z_999),
  );
  const widened = ({ measured, low, high }: Estimate, figure: number): Estimate => {
    const spread = meanOf(batches.map((batch) => batch[figure]?.measured ?? NaN), T_999);
    const half = spread.high - spread.measured || 0;
    return {
      measured,
      low: Math.max(0, Math.min(low, measured - half, spread.measured - half || low)),
      high: Math.max(high, measured + half),
    };
  };
  const [mean, p99] = latencyOfSamples(samplesMs, Z_999);
  return [widened(mean, 0), widened(p99, 1)];
}
