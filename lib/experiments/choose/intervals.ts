/** Figures from samples, each with its 95% confidence interval. */

export interface Estimate {
  readonly measured: number;
  readonly low: number;
  readonly high: number;
}

const Z = 1.96;

/** The share of `count` in `total`, with Wilson's score interval (1927), which holds at 0 and 1 too. */
export function shareOf(count: number, total: number): Estimate {
  const middle = (count + Z * Z / 2) / (total + Z * Z);
  const half = Z * Math.sqrt(count * (total - count) / total + Z * Z / 4) / (total + Z * Z);
  const [low, high] = [count === 0 ? 0 : middle - half, count === total ? 1 : middle + half];
  return { measured: count / total, low, high };
}

/** The number of samples below a quantile is binomial, so two of them enclose it. NaN without any. */
export function quantileOf(samples: readonly number[], share: number): Estimate {
  const sorted = Float64Array.from(samples).sort();
  const { length } = sorted;
  const half = Z * Math.sqrt(length * share * (1 - share));
  const at = (rank: number) => sorted[Math.min(length, Math.max(1, Math.ceil(rank))) - 1] ?? NaN;
  const rank = length * share;
  return { measured: at(rank), low: at(rank - half), high: at(rank + half) };
}

/** NaN without samples. */
function meanOf(samples: readonly number[]): Estimate {
  const measured = samples.reduce((sum, each) => sum + each, 0) / samples.length;
  const squares = samples.reduce((sum, each) => sum + (each - measured) ** 2, 0);
  const half = Z * Math.sqrt(squares) / samples.length;
  return { measured, low: Math.max(0, measured - half), high: measured + half };
}

/** The median would do worse than the mean: it jumps where half of the requests are forwarded. */
export function latencyOfSamples(samplesMs: readonly number[]): [mean: Estimate, p99: Estimate] {
  return [meanOf(samplesMs), quantileOf(samplesMs, 0.99)];
}
