/**
 * Tracks the damaged records of a disk. A damaged record may still be in the store's cache. Loads
 * then find it until the process ends, and only a scan that reads the disk itself sees the damage.
 */
import { digitAt, type Position, positionOf } from "../../dynamo/ring/position.ts";

/** The damage that a fault does: the number of records, and whether the cache still has them. */
export interface Corruption {
  readonly records: number;
  readonly cached?: boolean;
}

export class DiskDamage {
  private readonly unreadable = new Set<string>();
  private readonly cached = new Set<string>();

  get size(): number {
    return this.unreadable.size + this.cached.size;
  }

  isReadable(key: string): boolean {
    return this.unreadable.size === 0 || !this.unreadable.has(key);
  }

  /** True if the record is damaged on the disk, but can still be read from the cache. */
  isCached(key: string): boolean {
    return this.cached.has(key) && this.isReadable(key);
  }

  add(key: string, isCached: boolean): void {
    (isCached ? this.cached : this.unreadable).add(key);
  }

  /** Forgets the damage of a record that has been rewritten or removed. */
  forget(key: string): void {
    if (this.size === 0) return;
    this.unreadable.delete(key);
    this.cached.delete(key);
  }

  /**
   * Makes all damaged records unreadable, because the cache that had them has ended with its
   * process.
   */
  dropCache(): void {
    for (const key of this.cached) this.unreadable.add(key);
    this.cached.clear();
  }

  clear(): void {
    this.unreadable.clear();
    this.cached.clear();
  }

  copyFrom(other: DiskDamage): void {
    for (const key of other.unreadable) this.unreadable.add(key);
    for (const key of other.cached) this.cached.add(key);
  }
}

/**
 * True if damage to this key's record also makes the key itself unreadable. That holds for half of
 * all keys.
 */
export function isLostWithRecord(key: string): boolean {
  return digitAt(positionOf(key), 31) % 2 === 1;
}

/**
 * Returns the fields with which a scan reports these unreadable records: by key, or by position if
 * the key is unreadable too.
 */
export function damageInScan(
  keys: readonly string[],
): { damaged?: string[]; keyless?: Position[] } {
  const damaged = keys.filter((key) => !isLostWithRecord(key));
  const keyless = keys.filter(isLostWithRecord).map(positionOf);
  return { ...(damaged.length > 0 ? { damaged } : {}), ...(keyless.length > 0 ? { keyless } : {}) };
}
