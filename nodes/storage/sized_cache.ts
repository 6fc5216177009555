/**
 * Caches with a limit in bytes. A `Map` alone will not do: to find its oldest entry, V8 walks over the
 * holes that all removed ones have left.
 */
import { LRUCache } from "lru-cache";

export type SizedCache<Key extends string | number, Value extends object> = LRUCache<Key, Value>;

/** Each `set` has to name the entry's `size`. With a limit of 0, which the library refuses, no record fits. */
export function sizedCache<Key extends string | number, Value extends object>(
  bytesMax: number,
): SizedCache<Key, Value> {
  return new LRUCache({ maxSize: Math.max(1, Math.floor(bytesMax)) });
}
