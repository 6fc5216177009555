/**
 * Chooses keys as YCSB's CoreWorkload does, whose distributions each treat inserted keys differently:
 *
 * - uniform and hotspot choose only among the keys that were there at the start;
 * - zipfian spreads its ranks over a fixed range with room for inserts, so popular keys stay popular;
 * - latest counts back from the newest key.
 *
 * A new key can be chosen once its insert and all earlier ones have ended. YCSB calls such an insert
 * acknowledged, even if it has failed.
 */
import {
  hashedRanks,
  KEY_PREFIX,
  type KeyChooser,
  keyChooser,
  type KeyOptions,
  type KeyPattern,
  ZIPFIAN_THETA,
  ZipfRanks,
} from "./keys.ts";
import type { FloatSource } from "./seeded.ts";

/** YCSB's zipfian range has room for this many times the inserts that it expects. */
export const INSERT_ROOM = 2;
/**
 * The largest `insertRoom`, as a multiple of the expected inserts. A draw is repeated until it hits
 * an existing key, so a nearly empty range would be slow.
 */
export const INSERT_ROOM_MAX = 1_000;

interface YcsbOptions extends KeyOptions {
  /** The number of inserted keys that the zipfian range has room for. */
  readonly newKeys: number;
}

export class YcsbKeys implements KeyChooser {
  /** The number of keys that can be chosen: those numbered from 0 to `count` - 1. */
  count: number;
  private named: number;
  private inserting = new Set<string>();
  private readonly draw: (random: FloatSource) => string;

  constructor(
    private readonly pattern: KeyPattern,
    private readonly initialCount: number,
    private readonly options: YcsbOptions,
  ) {
    this.count = initialCount;
    this.named = initialCount;
    // If the exponent is YCSB's own, YCSB's approximation of Zipf's law is used instead of the
    // exact law.
    const skew = options.skew === ZIPFIAN_THETA ? undefined : options.skew;
    if (pattern === "scrambled-zipfian") this.draw = this.zipfian(skew);
    else if (pattern === "latest") this.draw = this.latest(skew);
    else {
      const initialKeys = keyChooser(pattern, initialCount, options);
      this.draw = (random) => initialKeys.next(random);
    }
  }

  clone(): YcsbKeys {
    const copy = new YcsbKeys(this.pattern, this.initialCount, this.options);
    copy.count = this.count;
    copy.named = this.named;
    copy.inserting = new Set(this.inserting);
    return copy;
  }

  next(random: FloatSource): string {
    return this.draw(random);
  }

  insert(): string {
    const key = this.name(this.named++);
    this.inserting.add(key);
    return key;
  }

  /**
   * Notes that an operation on this key has ended. It may be called for any operation, because no
   * other operation uses a key while that key is being inserted.
   */
  ended(key: string): void {
    if (!this.inserting.delete(key)) return;
    while (this.count < this.named && !this.inserting.has(this.name(this.count))) this.count++;
  }

  private zipfian(skew: number | undefined): KeyChooser["next"] {
    // YCSB's range includes its upper bound. The extra key matters, because it changes the key to
    // which each rank is hashed.
    const draw = hashedRanks(this.initialCount + this.options.newKeys + 1, skew);
    return (random) => {
      for (;;) {
        const number = draw(random);
        if (number < this.count) return this.name(number);
        // With an exponent above 1, retrying could draw the same few missing keys for ever, so the
        // draw is mapped to an existing key.
        if ((skew ?? 0) > 1) return this.name(number % this.initialCount);
      }
    };
  }

  private latest(skew: number | undefined): KeyChooser["next"] {
    // YCSB uses one rank fewer than there are keys, and fits its formula only to the initial
    // number. The formula needs at least three ranks.
    const ranks = new ZipfRanks(skew, Math.max(3, this.initialCount - 1));
    return (random) => {
      const newest = this.count - 1;
      return this.name(newest - ranks.draw(random, Math.max(1, newest)));
    };
  }

  private name(number: number): string {
    return `${this.options.prefix ?? KEY_PREFIX}${number}`;
  }
}
