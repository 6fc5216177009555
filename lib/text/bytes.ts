/** Converts bytes to text, using only APIs that Node.js 20 and every browser have. */

/**
 * The number of bytes that are passed to `String.fromCharCode` at once. That many arguments fit on
 * the stack of every runtime.
 */
const CHUNK_BYTES = 8_192;

/** Returns a string with one character for each byte, which is the form that `btoa` accepts. */
export function charactersOf(bytes: Uint8Array): string {
  let characters = "";
  for (let at = 0; at < bytes.length; at += CHUNK_BYTES) {
    characters += String.fromCharCode(...bytes.subarray(at, at + CHUNK_BYTES));
  }
  return characters;
}

/** Decodes the bytes as UTF-8. Returns null if they are not valid UTF-8. */
export function textIn(bytes: Uint8Array): string | null {
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return null;
  }
}

/** Concatenates the pieces into a new array, whose buffer holds nothing else. */
export function joinedBytes(pieces: readonly Uint8Array[]): Uint8Array<ArrayBuffer> {
  const whole = new Uint8Array(pieces.reduce((sum, piece) => sum + piece.length, 0));
  let at = 0;
  for (const piece of pieces) {
    whole.set(piece, at);
    at += piece.length;
  }
  return whole;
}
