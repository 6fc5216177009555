/**
 * Whole numbers as text, one after another, small ones in one character: the Base64 VLQ of source maps
 * (ECMA-426). Each character has five bits of the number, the lowest first, and says whether another
 * one follows. The lowest bit of the first one is the sign.
 */
const DIGITS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
/** By character code. */
const VALUES: readonly number[] = Array.from(
  { length: 128 },
  (_, code) => DIGITS.indexOf(String.fromCharCode(code)),
);
/** Set in a digit that another one follows. */
const MORE = 32;
/** A call can take only so many arguments. */
const CODES_MAX = 8_192;

export function encodeNumbers(numbers: readonly number[]): string {
  let text = "";
  // A text that grows by single characters is a long chain of pieces, which is slow to read.
  const codes: number[] = [];
  for (const number of numbers) {
    // Shifts would cut numbers to 32 bits. Masks keep the lowest bits of any number.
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

/** Null if the text is none of these, or has a number that is not a safe integer. */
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
