/**
 * Encodes the *counts* of gossip: each node's heartbeat and its disk's number of writes. Usually
 * only these numbers change. If two nodes agree on the rest of every gossip state, they exchange
 * the counts in the order of the node ids, without the ids. Each count is sent as a difference,
 * which often takes only one or two characters.
 */
import { decodeNumbers, encodeNumbers } from "../util/vlq.ts";

/** A flat list of counts: the first node's heartbeat and writes, then the second node's, etc. */
export type Counts = readonly number[];

/** Each node's heartbeat and count of disk writes, as differences encoded by `util/vlq.ts`. */
export type CountsText = string;

/**
 * Encodes the counts as differences from `bases`. Without `bases`, each node's counts are encoded
 * as differences from those of the node before it.
 */
export function textOf(counts: Counts, bases?: Counts): CountsText {
  return encodeNumbers(counts.map((count, i) => count - baseOf(i, counts, bases)));
}

/**
 * Decodes what {@link textOf} wrote for `size` nodes with the same `bases`. Returns null if the
 * text is malformed, has the wrong number of counts, or gives a negative or unsafe integer.
 */
export function countsOf(text: CountsText, size: number, bases?: Counts): Counts | null {
  const numbers = decodeNumbers(text);
  if (numbers?.length !== 2 * size) return null;
  for (let i = 0; i < numbers.length; i++) {
    const count = baseOf(i, numbers, bases) + (numbers[i] as number);
    if (!Number.isSafeInteger(count) || count < 0) return null;
    numbers[i] = count;
  }
  return numbers;
}

function baseOf(i: number, counts: Counts, bases: Counts | undefined): number {
  if (bases !== undefined) return bases[i] as number;
  return i < 2 ? 0 : counts[i - 2] as number;
}
