/**
 * A hash table from ids to values, for entries that are added and removed all the time.
 *
 * V8's `Map` moves to a new internal table after every few deletions, and each old table points to
 * the next. Once one table has reached the old generation, it keeps all later tables and their
 * contents alive until the next full collection. In the simulator, that would retain a fifth of all
 * allocations and cost a quarter of the time. Open addressing in two arrays leaves no such garbage.
 * Ids are consecutive, so they rarely collide.
 */

const CAPACITY_MIN = 16;
const FREE = 0;

/** A map whose keys are ids, which must be integers above 0. */
export class IdTable<T> {
  private ids: number[] = new Array(CAPACITY_MIN).fill(FREE);
  private values: (T | undefined)[] = new Array(CAPACITY_MIN).fill(undefined);
  private count = 0;
  /**
   * An upper bound on the distance of any id from its home slot. Consecutive ids fill slots without
   * a gap, so without this bound each removal would examine all later ids.
   */
  private distanceMax = 0;

  get size(): number {
    return this.count;
  }

  get(id: number): T | undefined {
    return this.values[this.slotOf(id)];
  }

  has(id: number): boolean {
    return this.ids[this.slotOf(id)] === id;
  }

  /** Stores the value under the id. Returns true if the id is new. */
  set(id: number, value: T): boolean {
    const slot = this.slotOf(id);
    this.values[slot] = value;
    if (this.ids[slot] === id) return false;
    this.ids[slot] = id;
    this.distanceMax = Math.max(this.distanceMax, (slot - id) & (this.ids.length - 1));
    this.count++;
    // At least a quarter of the slots stay free, since only a free slot ends a failing search.
    if (this.count > this.ids.length - (this.ids.length >> 2)) this.grow();
    return true;
  }

  take(id: number): T | undefined {
    const slot = this.slotOf(id);
    const taken = this.values[slot];
    if (this.ids[slot] === id) this.free(slot);
    return taken;
  }

  /** Yields all ids with their values, in no particular order. */
  *entries(): Generator<readonly [number, T]> {
    const { ids, values } = this;
    for (let slot = 0; slot < ids.length; slot++) {
      const id = ids[slot] as number;
      if (id !== FREE) yield [id, values[slot] as T];
    }
  }

  /** Returns the slot that holds the id, or the free slot in which the id would be stored. */
  private slotOf(id: number): number {
    const { ids } = this;
    const mask = ids.length - 1;
    let slot = id & mask;
    while (ids[slot] !== id && ids[slot] !== FREE) slot = (slot + 1) & mask;
    return slot;
  }

  /**
   * Empties the slot, and moves back the ids that had probed past it, so that searches still find
   * them (Knuth, volume 3, section 6.4, algorithm R).
   */
  private free(slot: number): void {
    const { ids, values } = this;
    const mask = ids.length - 1;
    let hole = slot;
    let next = (hole + 1) & mask;
    while (((next - hole) & mask) <= this.distanceMax && ids[next] !== FREE) {
      const home = (ids[next] as number) & mask;
      if (((next - home) & mask) >= ((next - hole) & mask)) {
        ids[hole] = ids[next] as number;
        values[hole] = values[next];
        hole = next;
      }
      next = (next + 1) & mask;
    }
    ids[hole] = FREE;
    values[hole] = undefined;
    if (--this.count === 0) this.distanceMax = 0;
  }

  private grow(): void {
    const { ids, values } = this;
    this.ids = new Array(2 * ids.length).fill(FREE);
    this.values = new Array(this.ids.length).fill(undefined);
    this.count = 0;
    this.distanceMax = 0;
    for (const [slot, id] of ids.entries()) {
      if (id !== FREE) this.set(id, values[slot] as T);
    }
  }
}
