/**
 * The damaged records of a disk. The store may still have one in a cache: then loads find it until the
 * process ends, and only a scan that reads the disk itself sees the damage.
 */
import { digitAt, type Position, positionOf } from "../../dynamo/ring/position.ts";

/** How many records are damaged, and whether a cache still has them. */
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

  /** Whether only the disk's copy of the record is damaged. */
  isCached(key: string): boolean {
    return this.cached.has(key) && this.isReadable(key);
  }

  add(key: string, isCached: boolean): void {
    (isCached ? this.cached : this.unreadable).add(key);
  }

  /** The record was written anew, or removed. */
  mend(key: string): void {
    if (this.size === 0) return;
    this.unreadable.delete(key);
    this.cached.delete(key);
  }

  /** The process has ended, and its cache with it. */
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

/** Whether the key cannot be read when its record is damaged: half of all keys. */
export function isLostWithRecord(key: string): boolean {
  return digitAt(positionOf(key), 31) % 2 === 1;
}

/** What a scan says of these unreadable records. */
export function damageInScan(
  keys: readonly string[],
): { damaged?: string[]; keyless?: Position[] } {
  const damaged = keys.filter((key) => !isLostWithRecord(key));
  const keyless = keys.filter(isLostWithRecord).map(positionOf);
  return { ...(damaged.length > 0 ? { damaged } : {}), ...(keyless.length > 0 ? { keyless } : {}) };
}
