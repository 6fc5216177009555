/**
 * A 64-bit digest of text, as two 32-bit halves. The hash is fast, and the same on every JavaScript
 * engine. It is not cryptographic, since a forger would need the cluster's secret anyway. It has
 * two lanes of multiplications and xor-shifts, and ends with MurmurHash3's finalizer.
 */
export interface Digest64 {
  readonly high: number;
  readonly low: number;
}

/** Returns the text's digest. For one text, different 32-bit `start`s give different digests. */
export function digest64(text: string, start = 0): Digest64 {
  return digestOfParts([text], start);
}

/** Returns the digest of the concatenated parts, without building the concatenation. */
export function digestOfParts(parts: readonly string[], start: number): Digest64 {
  let length = 0;
  for (const part of parts) length += part.length;
  let high = 0x9747b28c ^ length;
  let low = 0x1b873593 ^ length ^ start;
  for (const part of parts) {
    for (let i = 0; i < part.length; i++) {
      const unit = part.charCodeAt(i);
      high = Math.imul(high ^ unit, 0xcc9e2d51);
      high ^= high >>> 15;
      low = Math.imul(low ^ unit, 0x85ebca6b);
      low ^= low >>> 13;
    }
  }
  return { high: finish(high ^ low), low: finish(low ^ Math.imul(high, 0x27d4eb2f)) };
}

/** Formats a 32-bit number as 8 hex digits. */
export function hex(word: number): string {
  return (word >>> 0).toString(16).padStart(8, "0");
}

function finish(lane: number): number {
  let h = lane ^ (lane >>> 16);
  h = Math.imul(h, 0x85ebca6b);
  h ^= h >>> 13;
  h = Math.imul(h, 0xc2b2ae35);
  return (h ^ (h >>> 16)) >>> 0;
}
