/**
 * Counts this node's hints, and adds hints to records or removes them. A hint names a *target*: a
 * node to which a stand-in has promised to deliver a record (SOSP 2007, section 4.6).
 */
import type { Micros, NodeId } from "../types/ids.ts";
import type { Hint, HintChange, StoredRecord } from "../types/records.ts";
import { assert } from "../util/assert.ts";

/**
 * Counts the hints on this node's disk, by target. At the limit, new hints are refused, so that no
 * accepted hint ever has to be dropped.
 */
export class HintBook {
  private readonly counts = new Map<NodeId, number>();
  private held = 0;
  /** The number of hints that disk writes in progress will add. */
  pending = 0;
  /** The number of hints that disk writes in progress will remove. `held` still includes them. */
  private ending = 0;
  /** Counts the hints added since the start, even by failed writes, so a scan notices new ones. */
  added = 0;
  private removed = 0;
  private readonly heldAtStart: number;

  /** `most` limits the number of hints. Hints found on the disk at startup stay, even above it. */
  constructor(held: readonly (readonly [NodeId, number])[], private readonly most: number) {
    for (const [node, count] of held) this.counts.set(node, count);
    for (const count of this.counts.values()) this.held += count;
    this.heldAtStart = this.held;
  }

  get total(): number {
    return this.held;
  }

  /**
   * True if one more hint fits under the limit. `promised` is the number of hints that are accepted
   * but have not been passed to `expect` yet.
   */
  hasRoom(promised = 0): boolean {
    return this.held + this.pending + promised < this.most;
  }

  targets(): NodeId[] {
    return [...this.counts.keys()].toSorted();
  }

  countFor(node: NodeId): number {
    return this.counts.get(node) ?? 0;
  }

  /** Records the start of a disk write that adds or removes hints. `settleChange` must follow. */
  expect({ add = [], remove = [] }: HintChange): void {
    this.pending += add.length;
    this.ending += remove.length;
    assert(
      add.length === 0 || this.held + this.pending <= Math.max(this.most, this.heldAtStart),
      "hints held and promised stay within hintsMax",
      this.held,
      this.pending,
    );
  }

  /**
   * Updates the counts of hints when a disk write has ended. `certain` is false if the write
   * failed, in which case it may still have reached the disk. Its new hints are then counted and
   * its removals are not, so the counts can be too high until `settle` corrects them.
   */
  settleChange({ add = [], remove = [] }: HintChange, certain: boolean): void {
    this.pending -= add.length;
    this.ending -= remove.length;
    assert(this.pending >= 0, "hints on their way to the disk are never negative", this.pending);
    this.added += add.length;
    for (const node of add) this.change(node, 1);
    if (certain) { for (const node of remove) this.change(node, -1); }
    this.requireSums();
  }

  private requireSums(): void {
    let sum = 0;
    for (const count of this.counts.values()) sum += count;
    assert(sum === this.held, "hints held are the sum over their targets", this.held, sum);
    const kept = this.heldAtStart + this.added - this.removed;
    assert(this.held === kept, "hints held are those added less those removed", this.held, kept);
  }

  /**
   * Resets a target's count to 0, after a scan has found no hint for that target. Does nothing
   * while any disk write is removing a hint, because of this race:
   *
   * 1. A write removes the last hint for n2, and a scan sees that before the write is reported.
   * 2. The scan resets n2's count to 0. A new hint for n2 then raises the count to 1.
   * 3. The first write is reported, and lowers the count to 0. Handoff never looks for the new
   *    hint.
   */
  settle(node: NodeId): void {
    if (this.ending > 0) return;
    this.change(node, -this.countFor(node));
  }

  private change(node: NodeId, by: number): void {
    const before = this.countFor(node);
    const after = Math.max(0, before + by);
    this.held += after - before;
    if (by < 0) this.removed += before - after;
    if (after === 0) this.counts.delete(node);
    else this.counts.set(node, after);
  }
}

export function hintOf(record: StoredRecord, node: NodeId): Hint | undefined {
  return record.hintFor?.find((hint) => hint.node === node);
}

export function withHint(record: StoredRecord, node: NodeId, since: Micros): StoredRecord {
  if (hintOf(record, node) !== undefined) return record;
  return { ...record, hintFor: [...record.hintFor ?? [], { node, since }] };
}

export function withoutHint(record: StoredRecord, node: NodeId): StoredRecord {
  const { hintFor = [], ...rest } = record;
  const left = hintFor.filter((hint) => hint.node !== node);
  return left.length === 0 ? rest : { ...rest, hintFor: left };
}

/** Returns the number of hints that `record` has and `stored` lacks. */
export function hintsBeyond(stored: StoredRecord | null, record: StoredRecord): number {
  if (record.hintFor === undefined || record.hintFor === stored?.hintFor) return 0;
  return record.hintFor.filter(({ node }) => stored === null || !hintOf(stored, node)).length;
}

/**
 * Returns the change to the disk's index of hints when `after` replaces `before`; null if the hints
 * are untouched and `done` is empty. A target in `done` is removed from the index unless `after`
 * has a hint for it, even if `before` had none.
 */
export function hintChange(
  before: StoredRecord,
  after: StoredRecord,
  done: readonly NodeId[],
): HintChange | null {
  if (before.hintFor === after.hintFor && done.length === 0) return null;
  const had = (before.hintFor ?? []).map((hint) => hint.node);
  const has = (after.hintFor ?? []).map((hint) => hint.node);
  const add = has.filter((node) => !had.includes(node));
  const remove = new Set([...had, ...done].filter((node) => !has.includes(node)));
  return { add, remove: [...remove] };
}
