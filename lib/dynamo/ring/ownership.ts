/**
 * Tracks who owns each range of the ring at present. The tokens only say who should own it (SOSP
 * 2007, section 4.9).
 *
 * Every point of the ring has a *register*: a list of owners with an epoch. Of two registers for
 * the same point, the higher epoch wins. Within one epoch, the list of owners that sorts first
 * wins, and then the list of slots that sorts first. A node keeps the winner at each point, so
 * nodes that have heard the same registers agree, in whatever order the registers arrived.
 *
 * Under `random-tokens`, ranges are derived from the tokens and registers: a range starts at each
 * token and wherever the register changes, and nowhere else. So when two neighbouring ranges
 * without a token between them get equal registers (`membership/range_joining.ts`), each node drops
 * their boundary by itself. An old register that arrives late cannot bring the boundary back,
 * because that register loses at every point.
 */
import type { NodeId } from "../types/ids.ts";
import { assert } from "../util/assert.ts";
import { lastIndexWhere } from "../util/search.ts";
import type { Position } from "./position.ts";
import type { LocalMark, RangeRegister, Segment } from "./ring_state.ts";

/** The positions in [start, end), clockwise. Equal ends mean the whole ring. */
export type Interval = Pick<RangeRegister, "start" | "end">;

export class Ownership {
  /**
   * The pieces of the ring, sorted by start. A range may have several pieces, for example if this
   * node has copied or stopped serving only a part of the range.
   */
  private segments: Segment[];
  /**
   * The positions at which a range always starts, which are the tokens under `random-tokens`. Null
   * under the other partitionings, whose segments are never joined.
   */
  private boundaries: ReadonlySet<Position> | null = null;

  /** `segments` must be sorted by start. `self` is the node that keeps this view of the owners. */
  constructor(segments: readonly Segment[], private readonly self: NodeId) {
    this.segments = [...segments];
  }

  get list(): readonly Segment[] {
    return this.segments;
  }

  /**
   * Makes a range start at each of `boundaries`, and elsewhere only where the list of owners, its
   * version or the owners' slots (their places in a quorum) differ.
   */
  cutAt(boundaries: ReadonlySet<Position>): void {
    this.boundaries = boundaries;
    for (const position of boundaries) this.split(position);
  }

  /** Returns one segment for each range, without this node's private flags about range moves. */
  ranges(): readonly Segment[] {
    return this.joined(this.segments.map(withoutMarks));
  }

  /**
   * Drops the `filled` marks, which record a finished copy of a segment, if `isSpent` holds: by
   * default, once this node owns the segment. Then joins equal neighbours within each range.
   */
  tidy(isSpent = ({ owners }: Segment): boolean => owners.includes(this.self)): void {
    this.segments = this.joined(this.segments.map((segment) => {
      if (segment.filled !== true || !isSpent(segment)) return segment;
      const { filled: _, ...rest } = segment;
      return rest;
    }));
  }

  /** Joins neighbouring pieces of the ring that are equal, unless a range must start there. */
  private joined(segments: Segment[]): Segment[] {
    const { boundaries } = this;
    if (boundaries === null) return segments;
    // The ring wraps around, so the first segment is compared with the last.
    return segments.filter((segment, i) =>
      boundaries.has(segment.start) || !isSame(segment, segments.at(i - 1) as Segment)
    );
  }

  /** Splits a segment at the position. Both parts keep the segment's owners, epoch and marks. */
  split(at: Position): void {
    const index = this.indexAt(at);
    const segment = this.segments.at(index) as Segment;
    if (segment.start !== at) this.segments.splice(index + 1, 0, { ...segment, start: at });
  }

  /** Merges a range's versioned list of owners. Returns true if it won at any point of the ring. */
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

  /** Returns the segment with its new owners and epoch, and the local flags that still apply. */
  private succeed(segment: Segment, { owners, epoch, slots }: RangeRegister): Segment {
    const next = withSlots({ start: segment.start, owners, epoch }, slots);
    // The mark that this node has copied the range survives any list of owners that names this
    // node. The node may hear of a later list before the one that completed its transfer.
    const isFilled = segment.filled === true && owners.includes(this.self);
    // A fence is a promise not to serve the range in one epoch (one version of its list of owners).
    // So another list with the same epoch does not lift the fence.
    const isFenced = segment.fenced === true && epoch === segment.epoch;
    const kept = isFilled ? { ...next, filled: true as const } : next;
    if (!isFenced) return kept;
    return segment.unsaved === true
      ? { ...kept, fenced: true, unsaved: true }
      : { ...kept, fenced: true };
  }

  /**
   * Fences (stops serving) the parts of the interval whose list of owners still has the given
   * epoch. A new fence is `unsaved` until {@link mark} is called for it. An existing fence stays as
   * it is, because it may have been promised to the node that takes the range over.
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

  /**
   * Marks the interval as copied (`filled`) or not served here (`fenced`), wherever its list of
   * owners still has the mark's epoch. `fenced` also clears `unsaved`, so the next save has it.
   */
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

  /** Returns the flags to save: each range copied, and each not served here unless `unsaved`. */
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

  /** Returns the segments that lie wholly or partly in the interval. */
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

  /**
   * Returns the index of the segment that contains the position. Below the first segment's start
   * the result is -1, which `Array.at` reads as the last segment, the one that wraps around.
   */
  private indexAt(position: Position): number {
    const { segments } = this;
    return lastIndexWhere(segments.length, (i) => (segments[i] as Segment).start <= position);
  }
}

/**
 * Caches the register (the ends, owners and epoch) of each segment of the ring, so that an
 * unchanged register usually stays the same object. `util/fingerprint.ts` caches digests by object,
 * and then need not digest the register again.
 */
const registers = new WeakMap<Segment, RangeRegister>();

/** Returns each range's list of owners if its version is above 1. Every node knows version 1. */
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
 * Asserts the invariants of a change from the segments `before` to the segments `after`:
 *
 * - The new segments are sorted by start, with no start twice.
 * - At no point of the ring does the epoch, the version of the list of owners, go down.
 * - A point that this node has fenced (stopped serving) stays fenced unless its epoch has gone up.
 */
export function requireSuccession(before: readonly Segment[], after: readonly Segment[]): void {
  // Positions below the first start belong to the last segment, which wraps around.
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

export function withSlots<T extends { readonly owners: readonly NodeId[] }>(
  place: T,
  slots: readonly number[] | undefined,
): T & { readonly slots?: readonly number[] } {
  return slots === undefined || slots.every((slot, i) => slot === i) ? place : { ...place, slots };
}

/** True if the position lies in [start, end), clockwise. Equal ends mean the whole ring. */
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
