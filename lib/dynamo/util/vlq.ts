/**
 * Encodes lists of integers as text, in the Base64 VLQ of source maps (ECMA-426). Each character
 * has five bits of data, the lowest bits first, and a flag that says whether the number continues.
 * The lowest bit of a number's first character is the sign, so -15 to 15 take one character.
 */
const DIGITS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
/** The value of each Base64 digit by its character code; -1 for other ASCII characters. */
const VALUES: readonly number[] = Array.from(
  { length: 128 },
  (_, code) => DIGITS.indexOf(String.fromCharCode(code)),
);
/** The bit that is set in a digit if another digit of the same number follows. */
const MORE = 32;
/** The batch size for `String.fromCharCode`, since a call takes a limited number of arguments. */
const CODES_MAX = 8_192;

export function encodeNumbers(numbers: readonly number[]): string {
  let text = "";
  // Appending single characters would make V8 build a long rope of strings, which is slow to read.
  const codes: number[] = [];
  for (const number of numbers) {
    // Divide instead of shifting, because a shift would cut a number to 32 bits. Masks are safe, as
    // they need only the lowest bits.
    const size = Math.abs(number);
    let rest = Math.floor(size / 16);
    let value = (size & 15) * 2 + (number < 0 ? 1 : 0);
    while (rest > 0) {
      codes.push(DIGITS.charCodeAt(value + MORE));
      value = rest & (MORE - 1);
      rest = Math.floor(rest / MORE);
    }
    codes.push(DIGITS.charCodeAt(value));
    if (codes.length >= CODES_MAX) text += String.fromCharCode(...codes.splice(0));
  }
  return text + String.fromCharCode(...codes);
}

/** Decodes a list of integers. Returns null if the text is malformed or has an unsafe integer. */
export function decodeNumbers(text: string): number[] | null {
  const numbers: number[] = [];
  let size = 0;
  let scale = 0;
  let isNegative = false;
  for (let i = 0; i < text.length; i++) {
    const value = VALUES[text.charCodeAt(i)] ?? -1;
    if (value < 0) return null;
    const bits = value & (MORE - 1);
    if (scale === 0) {
      isNegative = (bits & 1) === 1;
      size = bits >> 1;
      scale = 16;
    } else {
      size += bits * scale;
      scale *= MORE;
      if (!Number.isSafeInteger(size)) return null;
    }
    if (value >= MORE) continue;
    numbers.push(isNegative ? 0 - size : size);
    scale = 0;
  }
  return scale === 0 ? numbers : null;
}
