/**
 * Digests of entries that never change, each computed once: a list of thousands in which one entry
 * is new costs one digest and a pass over the known ones.
 */
import { type Digest64, digest64, hex } from "./digest.ts";

const known = new WeakMap<object, Digest64>();

/** The digest of the entry as JSON. The entry must be plain data that nobody changes. */
function fingerprintOf(entry: object): Digest64 {
  const remembered = known.get(entry);
  if (remembered !== undefined) return remembered;
  const made = digest64(JSON.stringify(entry));
  known.set(entry, made);
  return made;
}

/** The digest of all entries of these lists, which are all different, in any order: 16 hex digits. */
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
