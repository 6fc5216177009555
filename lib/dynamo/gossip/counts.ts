/**
 * What changes all the time in the states that nodes know of each other: heartbeats and writes. They
 * travel without names, in the order of the states, where both sides know the same lives. And they
 * travel as differences, which are small: one or two characters each.
 */
import { decodeNumbers, encodeNumbers } from "../util/vlq.ts";

/** The heartbeat and the writes of the first node, then those of the second, and so on. */
export type Counts = readonly number[];

/** Two numbers for each node (`vlq.ts`): by how much its heartbeat and its writes differ. */
export type CountsText = string;

/** The differences from `bases`; without them, of each node from the one before it. */
export function textOf(counts: Counts, bases?: Counts): CountsText {
  return encodeNumbers(counts.map((count, i) => count - baseOf(i, counts, bases)));
}

/**
 * Reads what {@link textOf} has written of `size` nodes, from the same bases; null if it cannot have
 * written it.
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
