/**
 * The keys that the front page stores besides the cart, so that its rings and Merkle trees are not
 * empty.
 */
import { turnOf } from "../../components/ring/ring_geometry.ts";
import { positionOf } from "../../lib/dynamo/ring/position.ts";
import type { StoredKeys } from "../../lib/simulation/scenario/stored_keys.ts";

/**
 * The keys that are on the disks from the start. With up to nine nodes of one token each, the
 * cart's range has over five times as many keys as a tree comparison sends hashes. They begin at
 * k10, as background traffic uses k0 to k3.
 */
export const STORED: StoredKeys = { keys: 350, first: 10 };

/** The width of a key's circle on the ring, in turns. */
const GAP = 0.023;

/**
 * Returns, in clockwise order, the keys that can be drawn without overlapping each other or
 * `first`.
 */
export function spacedKeys(first: string, keys: readonly string[]): string[] {
  const placed = (key: string) => ({ key, turn: turnOf(positionOf(key)) });
  const chosen = [placed(first)];
  for (const each of keys.map(placed).toSorted((a, b) => a.turn - b.turn)) {
    const isClear = chosen.every(({ turn }) => (turn - each.turn + 1 + GAP) % 1 > 2 * GAP);
    if (isClear) chosen.push(each);
  }
  return chosen.slice(1).map(({ key }) => key);
}

/**
 * The keys that clients write in a link with `stock` but without `stored`. They are a subset of
 * {@link STORED}.
 */
export const STOCK: readonly string[] = spacedKeys(
  "cart",
  Array.from({ length: 90 }, (_, i) => `k${10 + i}`),
);
