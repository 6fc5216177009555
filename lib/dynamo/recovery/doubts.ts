/**
 * Keeps the cluster's *doubts*. A doubt names ranges of which W disks (at least two) were missing
 * at the same time, so that acknowledged writes may be only on those disks. See "Ranges in doubt"
 * in docs/design.md. A doubt without ranges is a *possible loss*: the disks may have had sloppy
 * writes of any key (`loss_check.ts`). It holds reaping back like any doubt, but affects no request.
 *
 * A doubt changes in three ways: it gains ranges, its disks come back, and it ends. A merge undoes
 * none of these changes. So the nodes' records of doubts merge in any order, and a node that has
 * missed the end of a doubt cannot reopen it.
 */
import { type Interval, isWithin } from "../ring/ownership.ts";
import type { Position } from "../ring/position.ts";
import type { Ring } from "../ring/ring.ts";
import { isBelow, type Span } from "../ring/span.ts";
import type { DoubtRecord, MissingDisk, RangeDoubt } from "../types/doubt.ts";
import type { NodeId } from "../types/ids.ts";
import { compareText } from "../util/compare.ts";
import { fingerprintOfAll } from "../util/fingerprint.ts";

/**
 * The fewest missing disks that are reported as a possible loss of writes (a doubt). A write with
 * w = 1 can be lost with any one disk, but with a threshold of 1 every routine replacement of a
 * disk would raise a doubt.
 */
export const W_MIN = 2;
/**
 * How many ids of ended doubts (reports of possible data loss) are kept, so that a lagging peer
 * cannot reopen those doubts. The limit assumes that any disk on which an even older doubt is still
 * open has become too old to be used.
 */
const ENDED_MAX = 8_192;

export class Doubts {
  private readonly open: Map<string, RangeDoubt>;
  private readonly ended: Set<string>;
  /**
   * The W that each peer last reported since this node's start, removed peers included. The list
   * stays empty if this node's own W is at most {@link W_MIN}, because the number of missing disks
   * that counts as a possible loss of writes is then at its minimum anyway.
   */
  private told: readonly (readonly [NodeId, number])[] = [];

  constructor(stored: DoubtRecord | undefined, private readonly ownW: number) {
    this.open = new Map(stored?.open.map((doubt) => [doubt.id, doubt]));
    this.ended = new Set(stored?.ended);
  }

  /** This node's W as a field of a message. The field is absent if W is at most {@link W_MIN}. */
  get toldW(): { readonly w?: number } {
    return this.ownW > W_MIN ? { w: this.ownW } : {};
  }

  onPeerW(peer: NodeId, w = W_MIN): void {
    if (this.ownW <= W_MIN) return;
    this.told = [...this.told.filter(([id]) => id !== peer), [peer, w]];
  }

  /**
   * Returns the number of missing disks that counts as a possible loss of writes. That is the
   * smallest W of this node and `nodes`, since any of them may have coordinated a write, but at
   * least {@link W_MIN}. A node that has not reported its W counts as having {@link W_MIN}.
   */
  smallestW(nodes: readonly NodeId[]): number {
    const told = new Map(this.told);
    return Math.max(W_MIN, Math.min(this.ownW, ...nodes.map((id) => told.get(id) ?? W_MIN)));
  }

  get areOpen(): boolean {
    return this.open.size > 0;
  }

  /** The open and ended reports of possible data loss, as saved and sent; undefined if none. */
  get record(): DoubtRecord | undefined {
    if (this.open.size + this.ended.size === 0) return undefined;
    return { open: [...this.open.values()], ended: [...this.ended] };
  }

  /** The disks that are named in open reports of possible data loss and have not come back. */
  get missing(): MissingDisk[] {
    return this.open.size === 0 ? [] : distinct([...this.open.values()].flatMap(missingOf));
  }

  /** True if ranges are in doubt for a disk of this node that has not come back. */
  hasRangesFor(node: NodeId): boolean {
    return [...this.open.values()]
      .some((doubt) => doubt.ranges.length > 0 && missingOf(doubt).some(({ id }) => id === node));
  }

  /** Returns the sorted starts of the ring's ranges that overlap a possible loss of writes. */
  startsIn(ring: Ring): Position[] {
    return [...new Set([...this.open.values()].flatMap((doubt) => startsOf(doubt, ring)))]
      .toSorted();
  }

  /** True if the position is in a range in doubt, which may have lost acknowledged writes. */
  covers(position: Position): boolean {
    return [...this.open.values()].some((doubt) =>
      doubt.ranges.some(({ start, end }) => isWithin(position, start, end))
    );
  }

  /** True if any part of the span is in a range in doubt, which may have lost writes. */
  overlaps({ start, end }: Span): boolean {
    const isInside = (range: Interval): boolean => range.start > start && isBelow(range.start, end);
    return this.covers(start) ||
      [...this.open.values()].some(({ ranges }) => ranges.some(isInside));
  }

  /**
   * Records a possible loss of writes (a doubt) if the disks in `found`, which were missing while
   * `range` was copied, belong to at least `w` nodes. Returns `new` for a new doubt, `wider` if an
   * open doubt has gained the range, and null if nothing has changed.
   *
   * `finder` names one start of one node, and goes into the doubt's id. So only one node ever adds
   * ranges to a doubt, and `merge` can take the ranges of the higher version. The sorted list of
   * disks also goes into the id, so `merge` can match disks by their index.
   */
  raise(
    finder: string,
    found: readonly MissingDisk[],
    range: Interval,
    w: number,
  ): "new" | "wider" | null {
    const disks = distinct(found);
    if (nodesOf(disks) < w) return null;
    const id = fingerprintOfAll([{ finder, w }], disks);
    const { ranges = [], version = 0 } = this.open.get(id) ?? {};
    const isKnown = ranges.some(({ start, end }) => isWithin(range.start, start, end));
    if (isKnown || this.ended.has(id)) return null;
    this.open.set(id, { id, w, disks, ranges: withRange(ranges, range), version: version + 1 });
    return version === 0 ? "new" : "wider";
  }

  /**
   * Records a possible loss if the disks belong to at least `w` nodes, and returns true if it is
   * new. All nodes that find the same disks give it the same id, so it stays ended once it has ended.
   */
  raiseWithoutRanges(found: readonly MissingDisk[], w: number): boolean {
    const disks = distinct(found);
    const id = fingerprintOfAll([{ w }], disks);
    if (nodesOf(disks) < w || this.open.has(id) || this.ended.has(id)) return false;
    this.open.set(id, { id, w, disks, ranges: [], version: 1 });
    return true;
  }

  /** Merges a peer's reports of possible data loss, and returns true if anything was new. */
  merge({ open, ended }: DoubtRecord): boolean {
    const before = JSON.stringify(this.record);
    for (const id of ended) if (this.open.has(id) || this.ended.size < ENDED_MAX) this.end(id);
    for (const theirs of open) {
      if (this.ended.has(theirs.id)) continue;
      const own = this.open.get(theirs.id) ?? theirs;
      const [latest, other] = own.version >= theirs.version ? [own, theirs] : [theirs, own];
      this.update(latest, (_, i) => other.disks[i]?.isBack === true);
    }
    return JSON.stringify(this.record) !== before;
  }

  /**
   * Marks the matching missing disks as back. A doubt, which reports a possible loss of writes,
   * ends when the disks that are still missing belong to fewer than W nodes.
   */
  onBack(isBack: (disk: MissingDisk) => boolean): void {
    for (const doubt of this.open.values()) this.update(doubt, isBack);
  }

  /**
   * Ends each report of possible data loss (a doubt) whose ranges are all in `named`, and returns
   * those doubts. A doubt without ranges ends if no range is named, or if the other doubts that end
   * name all its missing disks.
   */
  accept(named: ReadonlySet<Position>, ring: Ring): RangeDoubt[] {
    const open = [...this.open.values()];
    const ofRanges = open.filter((doubt) =>
      doubt.ranges.length > 0 && startsOf(doubt, ring).every((start) => named.has(start))
    );
    const isGivenUp = ({ id, dataId }: MissingDisk): boolean =>
      named.size === 0 ||
      ofRanges.some(({ disks }) => disks.some((disk) => disk.id === id && disk.dataId === dataId));
    const others = open.filter((doubt) =>
      doubt.ranges.length === 0 && missingOf(doubt).every(isGivenUp)
    );
    const accepted = [...ofRanges, ...others];
    for (const { id } of accepted) this.end(id);
    return accepted;
  }

  private update(doubt: RangeDoubt, isBack: (disk: MissingDisk, i: number) => boolean): void {
    const disks = doubt.disks.map((disk, i): MissingDisk =>
      isBack(disk, i) ? { ...disk, isBack: true } : disk
    );
    const updated = { ...doubt, disks };
    if (nodesOf(missingOf(updated)) < doubt.w) this.end(doubt.id);
    else this.open.set(doubt.id, updated);
  }

  private end(id: string): void {
    this.open.delete(id);
    this.ended.add(id);
    const [oldest = id] = this.ended;
    if (this.ended.size > ENDED_MAX) this.ended.delete(oldest);
  }
}

function missingOf({ disks }: RangeDoubt): MissingDisk[] {
  return disks.filter(({ isBack }) => isBack !== true);
}

/** Counts the disks' nodes: a node is only one of a write's W replicas, whatever disks it had. */
function nodesOf(disks: readonly MissingDisk[]): number {
  return new Set(disks.map(({ id }) => id)).size;
}

/** Returns the disks without duplicates, sorted by node. */
function distinct(disks: readonly MissingDisk[]): MissingDisk[] {
  const named = disks.map((disk) =>
    [`${disk.id} ${disk.dataId} ${disk.bootNumber}`, disk] as const
  );
  return [...new Map(named)].toSorted(([a], [b]) => compareText(a, b)).map(([, disk]) => disk);
}

export function startsOf({ ranges }: RangeDoubt, ring: Ring): Position[] {
  return ranges.flatMap((range) => ring.partsOf(range))
    .map(({ start }) => ring.range(ring.rangeAt(start)).start);
}

/** Adds a range and joins adjacent ones, so that a list of thousands of ranges stays small. */
function withRange(ranges: readonly Interval[], { start, end }: Interval): Interval[] {
  const left = ranges.find((each) => each.end === start);
  const right = ranges.find((each) => each.start === end && each !== left);
  const others = ranges.filter((each) => each !== left && each !== right);
  return [...others, { start: left?.start ?? start, end: right?.end ?? end }];
}
