/** Checks whole numbers in input: as text in flags and queries, and as arguments of functions. */

/**
 * Parses `text` as decimal digits. Returns undefined if it is anything else, or if the number is
 * outside the inclusive bounds. Unlike `Number`, this refuses empty text, spaces, signs, exponents
 * and hexadecimal digits.
 */
export function wholeNumberIn(text: string, min: number, max: number): number | undefined {
  const value = /^\d+$/.test(text) ? Number(text) : NaN;
  return Number.isSafeInteger(value) && value >= min && value <= max ? value : undefined;
}

/** Throws a `RangeError` unless `value` is a whole number within the bounds. */
export function requireWhole(name: string, value: number, min: number, max: number): void {
  if (!Number.isInteger(value) || value < min || value > max) {
    throw new RangeError(`${name} must be a whole number from ${min} to ${max}: it is ${value}`);
  }
}
