/** Converts bytes to text, and joins them. */

/** Returns a string with one character for each byte, which is the form that `btoa` accepts. */
export function charactersOf(bytes: Uint8Array): string {
  return atob(bytes.toBase64());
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
