/** Checks whole numbers in input: as text in flags and queries, and as arguments of functions. */

/**
 * Parses `text` as decimal digits. Returns undefined if it is anything else, or if the number is
 * outside the inclusive bounds. Unlike `Number`, this refuses empty text, spaces, signs, exponents
 * and hexadecimal digits.
 */
export function wholeNumberIn(text: string, least: number, most: number): number | undefined {
  const value = /^\d+$/.test(text) ? Number(text) : NaN;
  return Number.isSafeInteger(value) && value >= least && value <= most ? value : undefined;
}

/** Throws a `RangeError` unless `value` is a whole number within the bounds. */
export function requireWhole(name: string, value: number, least: number, most: number): void {
  if (!Number.isInteger(value) || value < least || value > most) {
    throw new RangeError(`${name} must be a whole number from ${least} to ${most}: it is ${value}`);
  }
}
