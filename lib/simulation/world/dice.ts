/**
 * Support for ordered runs (`ordered_queue.ts`). The replicas' random draws are counted and can be
 * changed, so that a search can try other choices. Ids start at high numbers, so that a comparison
 * of two states can recognise them.
 */
import type { Random } from "../../dynamo/types/random.ts";

/**
 * In an ordered run, the ids of calls and of messages start above these numbers, so that they can
 * be told from all other numbers.
 */
export const CALL_IDS_FROM = 2 ** 40;
export const MESSAGE_IDS_FROM = 2 ** 41;

/** Counts the random numbers that replicas draw in a step, and can change one of them. */
export class Dice {
  /** The count of random numbers that the present step has drawn. */
  drawn = 0;
  private changed: { readonly index: number; readonly by: number } | null = null;

  /**
   * Prepares for a new step. If `changed` is given, the step's draw with that index is increased by
   * `by`.
   */
  reset(changed: { readonly index: number; readonly by: number } | null): void {
    this.drawn = 0;
    this.changed = changed;
  }

  /**
   * Counts one draw, and returns the number that the step gets for it: `drawn`, unless this draw is
   * to be changed.
   */
  countDraw(drawn: number): number {
    const index = this.drawn++;
    return this.changed?.index === index ? (drawn + this.changed.by) >>> 0 : drawn;
  }
}

/** A replica's random generator that reports each draw to the {@link Dice}. */
export class CountedRandom implements Random {
  constructor(private readonly random: Random, private readonly dice: Dice, public draws = 0) {}

  uint32(): number {
    this.draws++;
    return this.dice.countDraw(this.random.uint32());
  }

  clone(): CountedRandom {
    return new CountedRandom(this.random.clone(), this.dice, this.draws);
  }
}
