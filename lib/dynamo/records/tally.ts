/** The running totals of the census: live keys, deleted keys, and the ages of their tombstones. */
import type { Micros } from "../types/ids.ts";
import type { Siblings } from "../versions/versions.ts";

/** The keys on a node's disk. A record that is damaged, or was given up, is in neither count. */
export interface KeyCounts {
  /** The keys that have a value. */
  readonly live: number;
  /** The keys that have only tombstones. */
  readonly deleted: number;
  /** When the longest deleted of those keys was deleted, rounded up to a second; null if none is. */
  readonly oldestDeleteAt: Micros | null;
}

const MICROS_PER_SECOND = 1_000_000;

/** What a record adds to the totals. A number is the second in which the key was deleted. */
export type KeyState = "none" | "live" | number;

export function stateOf(siblings: Siblings): KeyState {
  if (siblings.length === 0) return "none";
  if (siblings.some(({ value }) => value !== null)) return "live";
  // As in reaping, the newest of a key's tombstones decides when its grace time ends.
  return Math.ceil(Math.max(...siblings.map(({ stampUs }) => stampUs)) / MICROS_PER_SECOND);
}

export class Tally {
  private live = 0;
  private deleted = 0;
  /** The number of deleted keys for each second in which any of them was deleted. */
  private readonly deletedIn = new Map<number, number>();
  /** The lowest key of `deletedIn`; null if it has to be searched again. */
  private firstSecond: number | null = Infinity;

  get counts(): KeyCounts {
    const { live, deleted, deletedIn } = this;
    this.firstSecond ??= [...deletedIn.keys()].reduce((a, b) => Math.min(a, b), Infinity);
    const oldestDeleteAt = deleted === 0 ? null : this.firstSecond * MICROS_PER_SECOND;
    return { live, deleted, oldestDeleteAt };
  }

  /** Adds a key to the totals, or with -1 takes it out. */
  add(state: KeyState, sign: 1 | -1): void {
    if (state === "live") this.live += sign;
    else if (state !== "none") this.addDeleted(state, sign);
  }

  private addDeleted(second: number, sign: 1 | -1): void {
    this.deleted += sign;
    const keys = (this.deletedIn.get(second) ?? 0) + sign;
    if (keys === 0) {
      this.deletedIn.delete(second);
      if (second === this.firstSecond) this.firstSecond = null;
    } else {
      this.deletedIn.set(second, keys);
      if (this.firstSecond !== null) this.firstSecond = Math.min(this.firstSecond, second);
    }
  }
}
