/**
 * Returns the last index below `length` at which the condition holds, or -1 if there is none. The
 * search is binary, so the condition must hold up to some index and at no index after it.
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

/**
 * Returns the index of the first item that passes, or `items.length` if none does. The search is
 * binary, so every item after a passing item must pass too.
 */
export function firstWhere<T>(items: readonly T[], passes: (item: T) => boolean): number {
  return 1 + lastIndexWhere(items.length, (index) => !passes(items[index] as T));
}
