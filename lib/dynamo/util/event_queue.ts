/**
 * A priority queue of future events, ordered by time. Events with the same time come out in the
 * order in which `push` added them (as in turmoil's `scheduler.rs`). A replica keeps its deadlines
 * in such a queue, and the simulator normally keeps its events in one.
 *
 * A library such as tinyqueue does not fit, because a copy of a run must copy the queue. Also, this
 * binary heap moves only numbers in typed arrays, while each item stays in its slot. Moving the
 * items would cost more than comparing them, because V8 records each write of a young object into
 * an old array.
 */
import { assert } from "./assert.ts";

const CAPACITY_MIN = 64;
/** The base of the sequence numbers for `pushEarly`, far below those that `push` assigns. */
const EARLY = -(2 ** 52);

export class EventQueue<T> {
  private moments = new Float64Array(CAPACITY_MIN);
  private sequences = new Float64Array(CAPACITY_MIN);
  /** Each heap position's index in `items`. Positions from `count` on hold the free indexes. */
  private slots = new Int32Array(CAPACITY_MIN).map((_, slot) => slot);
  private items: (T | undefined)[] = [];
  private count = 0;
  private lastSequence = 0;

  get size(): number {
    return this.count;
  }

  get nextAt(): number | undefined {
    return this.count === 0 ? undefined : this.moments[0];
  }

  push(at: number, item: T): void {
    this.insert(at, ++this.lastSequence, item);
  }

  /**
   * Adds an item ahead of all items with the same time that `push` has added or will add. Among
   * early items with the same time, the one with the lowest `order` comes first.
   */
  pushEarly(at: number, order: number, item: T): void {
    this.insert(at, EARLY + order, item);
  }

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
      // The heap's last item usually belongs near the bottom. So moving the hole down and letting
      // the item rise takes fewer comparisons than sifting the item down from the top.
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

  /** Returns the queued items, in no particular order. */
  waiting(): T[] {
    return this.items.filter((item) => item !== undefined);
  }

  /** Returns the queued items with their times, in the order in which they will come out. */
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

  /** Keeps only the items that satisfy `isNeeded`. This rebuilds the whole heap. */
  keep(isNeeded: (item: T) => boolean): void {
    const { moments, sequences, slots, items, count } = this;
    this.allocate(Math.max(CAPACITY_MIN, count));
    for (let i = 0; i < count; i++) {
      const item = items[slots[i] as number] as T;
      if (isNeeded(item)) this.insert(moments[i] as number, sequences[i] as number, item);
    }
  }

  /** Returns a copy of the queue. Both queues share the items, so the items must not be changed. */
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

  /** Inserts an item at the heap position `empty`, and sifts it up past all later ancestors. */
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

  /**
   * Moves the hole at the heap's root down to a leaf, by moving the earlier child up at each level.
   * Returns the hole's final position.
   */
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

  /** Replaces the queue's arrays by empty ones with room for `capacity` items. */
  private allocate(capacity: number): void {
    this.moments = new Float64Array(capacity);
    this.sequences = new Float64Array(capacity);
    this.slots = new Int32Array(capacity);
    for (let slot = 0; slot < capacity; slot++) this.slots[slot] = slot;
    this.items = [];
    this.count = 0;
  }
}
