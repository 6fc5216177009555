/**
 * Binary search: the last of `length` indexes for which the condition holds, -1 where it holds for
 * none. It must hold for the first ones and for none behind them.
 */
export function lastIndexWhere(length: number, holds: (index: number) => boolean): number {
  let low = 0;
  let high = length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (holds(middle)) low = middle + 1;
    else high = middle;
  }
  return low - 1;
}

/** The index of the first item that passes, or the length if none does. All later items must pass too. */
export function firstWhere<T>(items: readonly T[], passes: (item: T) => boolean): number {
  return 1 + lastIndexWhere(items.length, (index) => !passes(items[index] as T));
}
