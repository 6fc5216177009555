/**
 * Summarises the rounds of a benchmark by their quartiles, as single rounds differ widely on a
 * shared machine.
 */

export interface Quartiles {
  /** The median. */
  readonly middle: number;
  /** The first quartile. Half of the values lie between `low` and `high`. */
  readonly low: number;
  readonly high: number;
}

/**
 * Returns the quartiles of the finite values by the nearest-rank method, or null if no value is
 * finite.
 */
export function quartilesOf(values: readonly (number | null)[]): Quartiles | null {
  const sorted = values.filter((value): value is number => Number.isFinite(value)).sort((a, b) =>
    a - b
  );
  if (sorted.length === 0) return null;
  const at = (share: number) => sorted[Math.ceil(share * sorted.length) - 1] as number;
  return { low: at(0.25), middle: at(0.5), high: at(0.75) };
}

/** Formats quartiles as the median followed by the range, such as `1.25 (1.20 to 1.31)`. */
export function formatQuartiles(quartiles: Quartiles | null): string {
  if (quartiles === null) return "-";
  const { middle, low, high } = quartiles;
  return `${middle.toFixed(2)} (${low.toFixed(2)} to ${high.toFixed(2)})`;
}
