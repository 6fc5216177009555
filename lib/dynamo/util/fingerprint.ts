/**
 * Computes digests of sets of immutable entries, such as those of the membership. Each entry's
 * digest is cached. So a list of thousands with one new entry costs one hash and a pass over the
 * list.
 */
import { type Digest64, digest64, hex } from "./digest.ts";

const known = new WeakMap<object, Digest64>();

/** Returns the digest of the entry's JSON. The entry must be plain data and must never change. */
function fingerprintOf(entry: object): Digest64 {
  const remembered = known.get(entry);
  if (remembered !== undefined) return remembered;
  const made = digest64(JSON.stringify(entry));
  known.set(entry, made);
  return made;
}

/**
 * Returns 16 hex digits that identify the entries of all the lists, in any order. The entries must
 * be distinct, because the digests of two equal entries cancel each other out.
 */
export function fingerprintOfAll(...lists: readonly (readonly object[])[]): string {
  let high = 0;
  let low = 0;
  for (const entries of lists) {
    for (const entry of entries) {
      const digest = fingerprintOf(entry);
      high ^= digest.high;
      low ^= digest.low;
    }
  }
  return hex(high) + hex(low);
}
