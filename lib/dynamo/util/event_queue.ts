/**
 * A queue of what is still to happen, ordered by (at, seq): by moment, then in the order in which
 * it was pushed, so that two events of one moment never change places (turmoil, `scheduler.rs`). A
 * replica keeps its deadlines in one, the simulator all its events.
 *
 * Our own rather than tinyqueue: a copy of a run must copy the queue. Sifting moves numbers in typed
 * arrays and never the items, which stay in their slots: with items in the queue itself, V8 notes each
 * move of a young object within an old array, and that cost more than the comparisons.
 */
import { assert } from "./assert.ts";

const CAPACITY_MIN = 64;
/** Below every sequence number of `push`. */
const EARLY = -(2 ** 52);

export class EventQueue<T> {
  private moments = new Float64Array(CAPACITY_MIN);
  private sequences = new Float64Array(CAPACITY_MIN);
  /** Where each item lies among `items`; behind the heap's end, the free slots. */
  private slots = new Int32Array(CAPACITY_MIN).map((_, slot) => slot);
  private items: (T | undefined)[] = [];
  private count = 0;
  private lastSequence = 0;

  get size(): number {
    return this.count;
  }

  /** The moment of the next item; undefined when there is none. */
  get nextAt(): number | undefined {
    return this.count === 0 ? undefined : this.moments[0];
  }

  push(at: number, item: T): void {
    this.insert(at, ++this.lastSequence, item);
  }

  /**
   * Puts an item before all others of its moment that `push` has added or will add. Of several such
   * items, the one with the lowest `order` comes first.
   */
  pushEarly(at: number, order: number, item: T): void {
    this.insert(at, EARLY + order, item);
  }

  /** Removes and returns the next item; undefined when there is none. */
  pop(): T | undefined {
    if (this.count === 0) return undefined;
    const { slots, items } = this;
    const slot = slots[0] as number;
    const at = this.moments[0] as number;
    const sequence = this.sequences[0] as number;
    const item = items[slot];
    items[slot] = undefined;
    const last = --this.count;
    const lastSlot = slots[last] as number;
    slots[last] = slot;
    if (last > 0) {
      // The last item belongs near the bottom again, so the place for it is looked for from there.
      const place = this.emptyTop();
      this.rise(place, this.moments[last] as number, this.sequences[last] as number, lastSlot);
      assert(
        at < (this.moments[0] as number) ||
          (at === this.moments[0] && sequence < (this.sequences[0] as number)),
        "events come out by moment, then as they were put in",
        at,
        this.moments[0],
      );
    }
    return item;
  }

  /** The waiting items, in no particular order. */
  waiting(): T[] {
    return this.items.filter((item) => item !== undefined);
  }

  /** The waiting items with their moments, in order. */
  inOrder(): { readonly at: number; readonly item: T }[] {
    const { moments, sequences, slots, items, count } = this;
    const order = Array.from({ length: count }, (_, i) => i).sort((i, j) =>
      (moments[i] as number) - (moments[j] as number) ||
      (sequences[i] as number) - (sequences[j] as number)
    );
    return order.map((i) => ({
      at: moments[i] as number,
      item: items[slots[i] as number] as T,
    }));
  }

  /** Drops what is not needed any more. Costs a pass over everything. */
  keep(isNeeded: (item: T) => boolean): void {
    const { moments, sequences, slots, items, count } = this;
    this.allocate(Math.max(CAPACITY_MIN, count));
    for (let i = 0; i < count; i++) {
      const item = items[slots[i] as number] as T;
      if (isNeeded(item)) this.insert(moments[i] as number, sequences[i] as number, item);
    }
  }

  /** An independent copy; the items, which must not change, are shared. */
  clone(): EventQueue<T> {
    const copy = new EventQueue<T>();
    copy.moments = this.moments.slice();
    copy.sequences = this.sequences.slice();
    copy.slots = this.slots.slice();
    copy.items = [...this.items];
    copy.count = this.count;
    copy.lastSequence = this.lastSequence;
    return copy;
  }

  private insert(at: number, sequence: number, item: T): void {
    if (this.count === this.slots.length) this.grow();
    const index = this.count++;
    const slot = this.slots[index] as number;
    this.items[slot] = item;
    this.rise(index, at, sequence, slot);
  }

  /** Puts an item at the empty place, or above it where it comes before what is there. */
  private rise(empty: number, at: number, sequence: number, slot: number): void {
    const { moments, sequences } = this;
    let index = empty;
    while (index > 0) {
      const parent = (index - 1) >> 1;
      const parentAt = moments[parent] as number;
      if (at > parentAt || (at === parentAt && sequence > (sequences[parent] as number))) break;
      this.move(parent, index);
      index = parent;
    }
    this.place(index, at, sequence, slot);
  }

  /** Moves the first child up from level to level; returns the place that is left empty at the bottom. */
  private emptyTop(): number {
    const { count } = this;
    let index = 0;
    for (let child = 1; child < count; child = 2 * index + 1) {
      if (child + 1 < count && this.isBefore(child + 1, child)) child++;
      this.move(child, index);
      index = child;
    }
    return index;
  }

  private isBefore(a: number, b: number): boolean {
    const { moments, sequences } = this;
    const atA = moments[a] as number;
    const atB = moments[b] as number;
    return atA < atB || (atA === atB && (sequences[a] as number) < (sequences[b] as number));
  }

  private move(from: number, to: number): void {
    this.place(
      to,
      this.moments[from] as number,
      this.sequences[from] as number,
      this.slots[from] as number,
    );
  }

  private place(index: number, at: number, sequence: number, slot: number): void {
    this.moments[index] = at;
    this.sequences[index] = sequence;
    this.slots[index] = slot;
  }

  private grow(): void {
    const { moments, sequences, slots, items, count } = this;
    this.allocate(2 * count);
    this.moments.set(moments);
    this.sequences.set(sequences);
    this.slots.set(slots);
    this.items = items;
    this.count = count;
  }

  /** An empty queue with room for so many. */
  private allocate(capacity: number): void {
    this.moments = new Float64Array(capacity);
    this.sequences = new Float64Array(capacity);
    this.slots = new Int32Array(capacity);
    for (let slot = 0; slot < capacity; slot++) this.slots[slot] = slot;
    this.items = [];
    this.count = 0;
  }
}
