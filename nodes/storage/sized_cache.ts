/**
 * An LRU cache with a limit in bytes. A plain `Map` would be too slow: to find its oldest entry, V8
 * walks over the holes that all removed entries have left.
 */
import { LRUCache } from "lru-cache";

export type SizedCache<Key extends string | number, Value extends object> = LRUCache<Key, Value>;

/**
 * Creates a cache, whose `set` must be given each entry's `size`. The library refuses a limit of 0,
 * so that becomes 1 byte, in which no record fits.
 */
export function sizedCache<Key extends string | number, Value extends object>(
  bytesMax: number,
): SizedCache<Key, Value> {
  return new LRUCache({ maxSize: Math.max(1, Math.floor(bytesMax)) });
}
