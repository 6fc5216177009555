/** Figures of rounds differ widely on a shared machine, so they are summed up by their quartiles. */

export interface Quartiles {
  /** The median. */
  readonly middle: number;
  /** Half of the values are from `low` to `high`. */
  readonly low: number;
  readonly high: number;
}

/** Of the values that are known and finite; null if there is none. By the nearest-rank method. */
export function quartilesOf(values: readonly (number | null)[]): Quartiles | null {
  const sorted = values.filter((value): value is number => Number.isFinite(value)).sort((a, b) =>
    a - b
  );
  if (sorted.length === 0) return null;
  const at = (share: number) => sorted[Math.ceil(share * sorted.length) - 1] as number;
  return { low: at(0.25), middle: at(0.5), high: at(0.75) };
}

/** For example `1.25 (1.20 to 1.31)`. */
export function formatQuartiles(quartiles: Quartiles | null): string {
  if (quartiles === null) return "-";
  const { middle, low, high } = quartiles;
  return `${middle.toFixed(2)} (${low.toFixed(2)} to ${high.toFixed(2)})`;
}
