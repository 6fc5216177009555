/**
 * One seed, many independent generators.
 *
 * The seed alone must repeat a run. So every subsystem draws from its own child generator. A
 * child's state is a hash of the path of names that leads to it, and does not depend on what its
 * parent or its siblings have drawn. One more draw in the network therefore never changes the
 * workload. (After TigerBeetle's `vopr.zig`. The generator is Blackman and Vigna's xoroshiro128+.)
 */
import { xoroshiro128plusFromState } from "pure-rand/generator/xoroshiro128plus";
import { md5Of } from "../dynamo/ring/position.ts";
import type { Random } from "../dynamo/types/random.ts";

/** A source of random numbers that are uniform in [0, 1). */
export interface FloatSource {
  float(): number;
}

type Generator = ReturnType<typeof xoroshiro128plusFromState>;

export class SeededRandom implements Random, FloatSource {
  // The path's digest and the generator are computed on first use, because most generators of a
  // run, such as those of spare nodes, are never used.
  private knownPath: string | undefined;
  private begun: Generator | undefined;

  private constructor(
    private readonly parent: SeededRandom | null,
    private readonly name: string,
  ) {}

  /** Identifies this generator: the digest of its path from the seed, 32 hex digits. */
  private get path(): string {
    // The parent's digest has a fixed length, so different paths give different texts.
    const { parent, name } = this;
    return this.knownPath ??= md5Of(parent === null ? `seed:${name}` : `${parent.path}/${name}`);
  }

  private get generator(): Generator {
    return this.begun ??= xoroshiro128plusFromState(stateOf(this.path));
  }

  /**
   * Returns the root generator for a seed. A number and its decimal text give the same generator,
   * so a seed may come from a program or from a command line. Throws {@link RangeError} if a number
   * is not finite.
   */
  static from(seed: number | string): SeededRandom {
    if (typeof seed === "number" && !Number.isFinite(seed)) {
      throw new RangeError(`the seed must be a finite number or text: it is ${seed}`);
    }
    return new SeededRandom(null, `${seed}`);
  }

  /**
   * Returns the child generator with this name. Its numbers depend only on the seed and the names,
   * not on what any generator has drawn.
   */
  child(name: string): SeededRandom {
    return new SeededRandom(this, name);
  }

  uint32(): number {
    return this.generator.next() >>> 0;
  }

  /** Returns a number that is uniform in [0, 1), with 53 random bits. */
  float(): number {
    // Only the high bits of each draw are used, because the lowest bits of xoroshiro128+ are a
    // linear sequence.
    const high = this.generator.next() >>> 5;
    const low = this.generator.next() >>> 6;
    return (high * 0x4000000 + low) / 0x20000000000000;
  }

  clone(): SeededRandom {
    const copy = new SeededRandom(this.parent, this.name);
    copy.begun = xoroshiro128plusFromState(this.generator.getState());
    return copy;
  }
}

/**
 * Turns a digest into the generator's four words of state. It avoids the all-zero state, which
 * would produce zeros for ever.
 */
function stateOf(digest: string): number[] {
  const words = [0, 8, 16, 24].map((at) => parseInt(digest.slice(at, at + 8), 16) | 0);
  return words.every((word) => word === 0) ? [1, 0, 0, 0] : words;
}
