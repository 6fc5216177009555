import { digest64 } from "../util/digest.ts";

/**
 * The core's only source of randomness. A replica repeats a run if it is given the same start, the
 * same events, and a generator in the same state as before (`lib/random/seeded.ts`).
 */
export interface Random {
  /** Returns the next 32 uniform bits, as an integer in 0 … 2^32 - 1. */
  uint32(): number;
  /** Returns an independent generator in the same state, for a fork of a simulation. */
  clone(): Random;
}

/** Returns a generator that is seeded by the text alone, so every node draws the same numbers. */
export function randomFrom(text: string, drawn: number = 0): Random {
  return { uint32: () => digest64(text, drawn++).high, clone: () => randomFrom(text, drawn) };
}

/** Returns a uniform integer in 0 … bound - 1, without modulo bias. `bound` is in 1 … 2^32. */
export function below(random: Random, bound: number): number {
  const limit = 2 ** 32 - (2 ** 32 % bound);
  let drawn = random.uint32();
  while (drawn >= limit) drawn = random.uint32();
  return drawn % bound;
}

/** Returns a uniformly random element of the list. Throws if the list is empty. */
export function pick<T>(random: Random, items: readonly T[]): T {
  const item = items[below(random, items.length)];
  if (item === undefined) throw new Error("Cannot pick from a list without elements");
  return item;
}

/** Returns a new array with the items in a uniformly random order (Fisher and Yates). */
export function shuffled<T>(random: Random, items: readonly T[]): T[] {
  const result = [...items];
  for (let last = result.length - 1; last > 0; last--) {
    const other = below(random, last + 1);
    [result[last], result[other]] = [result[other] as T, result[last] as T];
  }
  return result;
}
