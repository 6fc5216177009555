/** The random choices from which questions are drawn. */
import { pick } from "../../lib/dynamo/types/random.ts";
import type { SeededRandom } from "../../lib/random/seeded.ts";

/** A JSON object, as a user would write it in a file. */
export type Json = Readonly<Record<string, unknown>>;

export class Dice {
  constructor(readonly random: SeededRandom) {}

  chance(probability: number): boolean {
    return this.random.float() < probability;
  }

  /** Returns a whole number from `min` to `max`, inclusive. */
  integer(min: number, max: number): number {
    return min + Math.floor(this.random.float() * (max - min + 1));
  }

  oneOf<T>(...values: readonly T[]): T {
    return pick(this.random, values);
  }

  /**
   * Returns an object that has each of `fields` with this probability, set to one of the values
   * listed for it.
   */
  someOf(probability: number, fields: Readonly<Record<string, readonly unknown[]>>): Json {
    const taken = Object.entries(fields).filter(() => this.chance(probability));
    return Object.fromEntries(taken.map(([name, values]) => [name, this.oneOf(...values)]));
  }

  /** Returns a latency spec without a heavy tail, whose mean is `ms`. */
  lightDelay(ms: number): string {
    return this.oneOf(`${ms}`, `uniform(${ms / 2},${ms * 1.5})`, `exp(${1 / ms})`);
  }

  /** Returns a latency spec of any shape, whose mean is near `ms`. */
  delay(ms: number): string {
    if (this.chance(0.7)) return this.lightDelay(ms);
    return this.oneOf(
      `normal(${ms},${ms / 2})`,
      `pareto(${ms / 2},${this.oneOf(1.5, 3)})`,
      `mix(0.9*${ms / 2}+0.1*exp(${0.2 / ms}))`,
    );
  }
}
