/**
 * Who owns which range of the ring *now*; the tokens say who should (SOSP 2007, section 4.9).
 *
 * Every point of the circle has a register: its owners and an epoch, which goes up with each change
 * of an owner. Of two registers for the same point the one with the higher epoch wins, then the one
 * whose owners come first in order. So views converge in whatever order news arrives: each is the
 * pointwise maximum of everything heard.
 *
 * Under `random-tokens`, ranges are derived and no state of their own: one starts where a token lies
 * and where the register changes, and nowhere else. Nodes that know the same tokens and registers
 * therefore have the same ranges, and a boundary that separates nothing any more disappears on each
 * node by itself. An old register that arrives late cannot bring it back, as it loses at every point.
 * `range_joining.ts` makes the registers of neighbouring ranges equal.
 */
import type { NodeId } from "../types/ids.ts";
import { assert } from "../util/assert.ts";
import { lastIndexWhere } from "../util/search.ts";
import type { Position } from "./position.ts";
import type { LocalMark, RangeRegister, Segment } from "./ring_state.ts";

/** An interval of the circle; equal ends are the whole of it. */
export type Interval = Pick<RangeRegister, "start" | "end">;

export class Ownership {
  /** Cut more finely than the ranges where this node has marked a part of one. */
  private segments: Segment[];
  /** Where ranges always start; null: at every segment, as partitions are fixed. */
  private boundaries: ReadonlySet<Position> | null = null;

  /** `segments` are sorted by start; `self` is the node whose view this is. */
  constructor(segments: readonly Segment[], private readonly self: NodeId) {
    this.segments = [...segments];
  }

  get list(): readonly Segment[] {
    return this.segments;
  }

  /** From now on ranges start at these positions, and elsewhere only where registers differ. */
  cutAt(boundaries: ReadonlySet<Position>): void {
    this.boundaries = boundaries;
    for (const position of boundaries) this.split(position);
  }

  /** The ranges, without the local marks. */
  ranges(): readonly Segment[] {
    return this.joined(this.segments.map(withoutMarks));
  }

  /**
   * Drops marks that have served their purpose, and boundaries that separate nothing. That a range
   * was filled matters until this node has heard that it is an owner.
   */
  tidy(isSpent = ({ owners }: Segment): boolean => owners.includes(this.self)): void {
    this.segments = this.joined(this.segments.map((segment) => {
      if (segment.filled !== true || !isSpent(segment)) return segment;
      const { filled: _, ...rest } = segment;
      return rest;
    }));
  }

  /** Joins neighbours that are equal and have no boundary between them. */
  private joined(segments: Segment[]): Segment[] {
    const { boundaries } = this;
    if (boundaries === null) return segments;
    // Before the first segment lies the last one, which runs over the top of the circle.
    return segments.filter((segment, i) =>
      boundaries.has(segment.start) || !isSame(segment, segments.at(i - 1) as Segment)
    );
  }

  /** Draws a boundary. Both sides keep their owners, epoch and marks. */
  split(at: Position): void {
    const index = this.indexAt(at);
    const segment = this.segments.at(index) as Segment;
    if (segment.start !== at) this.segments.splice(index + 1, 0, { ...segment, start: at });
  }

  /** Merges a register; true when it was news for some point of its range. */
  merge(register: RangeRegister): boolean {
    this.split(register.start);
    this.split(register.end);
    let changed = false;
    this.eachIn(register, (segment) => {
      if (!wins(register, segment)) return segment;
      changed = true;
      return this.succeed(segment, register);
    });
    return changed;
  }

  private succeed(segment: Segment, { owners, epoch, slots }: RangeRegister): Segment {
    const next = withSlots({ start: segment.start, owners, epoch }, slots);
    // It became an owner by copying the range, even if it hears of a later register first.
    const isFilled = segment.filled === true && owners.includes(this.self);
    // A fence is a promise about an epoch: another register of the same epoch does not lift it.
    const isFenced = segment.fenced === true && epoch === segment.epoch;
    const kept = isFilled ? { ...next, filled: true as const } : next;
    if (!isFenced) return kept;
    return segment.unsaved === true
      ? { ...kept, fenced: true, unsaved: true }
      : { ...kept, fenced: true };
  }

  /**
   * Fences those segments of the range that still have its epoch. They are marks of the disk once
   * {@link mark} is called for them; what is one already stays it, as it may have been promised.
   */
  fence({ start, end, epoch }: Omit<LocalMark, "mark">): void {
    this.split(start);
    this.split(end);
    this.eachIn(
      { start, end },
      (segment) =>
        segment.epoch === epoch && segment.fenced !== true
          ? { ...segment, fenced: true, unsaved: true }
          : segment,
    );
  }

  /** Sets a local mark on those segments of its range that still have its epoch. */
  mark({ start, end, epoch, mark }: LocalMark): void {
    this.split(start);
    this.split(end);
    this.eachIn(
      { start, end },
      (segment) => {
        if (segment.epoch !== epoch) return segment;
        if (mark === "filled") return { ...segment, filled: true };
        const { unsaved: _, ...saved } = segment;
        return { ...saved, fenced: true };
      },
    );
  }

  /** The marks that the disk is to have. */
  marks(): LocalMark[] {
    return this.segments.flatMap(({ start, epoch, fenced, unsaved, filled }, i) => {
      const place = { start, end: this.endOf(i), epoch };
      const marks: LocalMark[] = [];
      if (fenced === true && unsaved !== true) marks.push({ ...place, mark: "fenced" });
      if (filled === true) marks.push({ ...place, mark: "filled" });
      return marks;
    });
  }

  private endOf(index: number): Position {
    return (this.segments[(index + 1) % this.segments.length] as Segment).start;
  }

  /** The segments that lie in the interval, wholly or in part. */
  segmentsIn({ start, end }: Interval): Segment[] {
    const first = this.segments.at(this.indexAt(start)) as Segment;
    const others = this.segments.filter((segment) =>
      segment !== first && isWithin(segment.start, start, end)
    );
    return [first, ...others];
  }

  private eachIn({ start, end }: Interval, change: (segment: Segment) => Segment): void {
    this.segments = this.segments.map((segment) =>
      isWithin(segment.start, start, end) ? change(segment) : segment
    );
  }

  /** The segment with that position; -1 for the last one, which runs over the top of the circle. */
  private indexAt(position: Position): number {
    const { segments } = this;
    return lastIndexWhere(segments.length, (i) => (segments[i] as Segment).start <= position);
  }
}

/** Kept, so that a register that has not changed is the same object: see `fingerprint.ts`. */
const registers = new WeakMap<Segment, RangeRegister>();

/** The registers of these ranges that have changed since the cluster was created. */
export function registersOf(ranges: readonly Segment[]): RangeRegister[] {
  return ranges.flatMap((range, i) => {
    const { start, owners, epoch, slots } = range;
    if (epoch === 1) return [];
    const { start: end } = ranges[(i + 1) % ranges.length] as Segment;
    const known = registers.get(range);
    if (known?.end === end) return [known];
    const made = withSlots({ start, end, owners, epoch }, slots);
    registers.set(range, made);
    return [made];
  });
}

function withoutMarks(segment: Segment): Segment {
  if (segment.fenced === undefined && segment.filled === undefined) return segment;
  const { fenced: _fenced, unsaved: _unsaved, filled: _filled, ...rest } = segment;
  return rest;
}

function isSame(one: Segment, other: Segment): boolean {
  return one.epoch === other.epoch && one.fenced === other.fenced &&
    one.unsaved === other.unsaved && one.filled === other.filled &&
    one.owners.join() === other.owners.join() && one.slots?.join() === other.slots?.join();
}

/**
 * Asserts what no change may break. Segments are sorted, and each ends where the next one starts, so
 * they cover the circle once. At no point does the epoch go down, and a fence lasts as long as its
 * epoch.
 */
export function requireSuccession(before: readonly Segment[], after: readonly Segment[]): void {
  // What lies below the first start belongs to the last segment, which runs over the top of the circle.
  let was = before.at(-1) as Segment;
  let is = after.at(-1) as Segment;
  let former = 0;
  let next = 0;
  while (former < before.length || next < after.length) {
    const left = before[former];
    const right = after[next];
    const isOnlyLeft = right === undefined || (left !== undefined && left.start < right.start);
    if (isOnlyLeft || left?.start === right.start) {
      was = left as Segment;
      former++;
    }
    if (!isOnlyLeft) {
      const last = after[next - 1];
      is = right;
      next++;
      assert(last === undefined || last.start < is.start, "segments are sorted", is.start);
    }
    const { start, epoch } = is;
    assert(epoch >= was.epoch, "the epoch of a range never goes down", start, was.epoch, epoch);
    const isKept = was.fenced !== true || is.fenced === true || epoch > was.epoch;
    assert(isKept, "only a higher epoch lifts a fence", start, epoch);
  }
}

/** The register or segment with these slots, left out where they are 0, 1, 2, … */
export function withSlots<T extends { readonly owners: readonly NodeId[] }>(
  place: T,
  slots: readonly number[] | undefined,
): T & { readonly slots?: readonly number[] } {
  return slots === undefined || slots.every((slot, i) => slot === i) ? place : { ...place, slots };
}

/** Whether the position lies in [start, end), clockwise; equal ends are the whole circle. */
export function isWithin(position: Position, start: Position, end: Position): boolean {
  if (start < end) return position >= start && position < end;
  return position >= start || position < end;
}

function wins(register: RangeRegister, segment: Segment): boolean {
  if (register.epoch !== segment.epoch) return register.epoch > segment.epoch;
  const owners = register.owners.join();
  const held = segment.owners.join();
  if (owners !== held) return owners < held;
  return (register.slots?.join() ?? "") < (segment.slots?.join() ?? "");
}
