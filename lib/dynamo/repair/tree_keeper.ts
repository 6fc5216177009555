/**
 * Keeps a Merkle tree for each range that this node owns. The trees are in memory, so a background
 * scan builds them when the node starts, and again when the range boundaries change. If only the
 * owners of ranges change, just the newly owned ranges are read.
 *
 * A leaf must contain the digest of each of its records exactly once. A change xors the old digest
 * out and the new one in, so one missed or repeated change leaves the leaf wrong until it is
 * reread.
 *
 * Sometimes the old digest is unknown: a failed store may have reached the disk, or a damaged
 * record was replaced. The leaf is then *dirty*, and is recomputed from the disk (`leaf_check.ts`).
 * If the leaf changes during that read, it is read once more.
 */
import type { Outbox } from "../outbox.ts";
import { type Position, positionOf } from "../ring/position.ts";
import type { Ring } from "../ring/ring.ts";
import type { Micros, NodeId } from "../types/ids.ts";
import { isAfter, type KeyPlace, type StoredRecord } from "../types/records.ts";
import type { Siblings } from "../versions/versions.ts";
import { LeafCheck } from "./leaf_check.ts";
import { FAN_OUT, MerkleTree, recordDigest } from "./merkle.ts";

export class TreeKeeper {
  private readonly trees = new Map<number, MerkleTree>();
  /** The id of the latest scan that builds the trees; null before the start or after a failure. */
  private scan: number | null = null;
  /** While the trees are being built, the last place that the scan has read; null at the start. */
  private cursor: KeyPlace | null = null;
  /**
   * The keys that changed before the scan that builds the trees reached them. Null once that scan
   * has ended. A page is not a snapshot, so the scan might see either version of such a key, and
   * must skip it. For example:
   *
   * 1. Key k changes from v1 to v2 ahead of the cursor. v1 is not in the tree, so only v2 is xored
   *    in.
   * 2. k changes to v3. k is in this set, so v2 is xored out and v3 in, as usual.
   * 3. The scan reaches k and skips it, whichever version it has read.
   */
  private changedAhead: Set<string> | null = new Set();
  /** The leaves whose hash may be wrong, and that wait to be reread. Each is named `range/leaf`. */
  private readonly dirty = new Set<string>();
  /**
   * Leaves in which a scan has skipped a damaged record, as `range/leaf`. The next change makes
   * such a leaf dirty, because replacing that record may xor out a digest that the leaf lacks.
   */
  private readonly incomplete = new Set<string>();
  /** The ranges that this node has newly come to own, and has not yet read from its disk. */
  private readonly unread = new Set<number>();
  private checking: LeafCheck | null = null;
  /** The range whose scrub began last; -1 before the first scrub. */
  private scrubbed = -1;
  /** True if the scrub's turn has come while a leaf was being reread. */
  private isScrubWaiting = false;
  /** False if the scrub's present pass over the owned ranges has failed to read one of them. */
  private isPassWhole = true;
  /** When the scrub last ended a pass in which it read every owned range; null if it never has. */
  scrubbedAt: Micros | null = null;
  /** True if the scrub has failed to read a range since `scrubbedAt`. */
  hasScrubFailed = false;

  /** The latest ring, if its range boundaries need a rebuild that has not begun; else null. */
  private nextRing: Ring | null = null;

  /** `page` is the most records that one disk scan reads. */
  constructor(
    private ring: Ring,
    private readonly self: NodeId,
    private readonly page: number,
    private readonly fanOut = FAN_OUT,
  ) {
    for (const range of ring.rangesOf(self)) {
      this.trees.set(range, new MerkleTree(ring.range(range), fanOut));
    }
  }

  /**
   * Follows a change of the ring. New range boundaries need new trees, but rings change in bursts,
   * so the rebuild waits for the next `resume`. No comparison of trees begins until the rebuild has
   * ended.
   */
  onRing(before: Ring, after: Ring): void {
    if (this.nextRing !== null || before.grid !== after.grid) this.nextRing = after;
    else this.adopt(after);
  }

  /** Adopts a ring with the same range boundaries, and queues the newly owned ranges to be read. */
  private adopt(ring: Ring): void {
    this.ring = ring;
    const before = new Map(this.trees);
    this.trees.clear();
    for (const range of ring.ranges) {
      if (!ring.primaries(range).includes(this.self)) {
        this.unread.delete(range);
        continue;
      }
      const tree = before.get(range);
      if (tree === undefined) this.unread.add(range);
      this.trees.set(range, tree ?? new MerkleTree(ring.range(range), this.fanOut));
    }
    if (this.checking !== null && !this.trees.has(this.checking.range)) this.checking = null;
  }

  /** Discards all state and builds new trees, because the old range numbers no longer apply. */
  private replant(ring: Ring, out: Outbox): void {
    const { self, page, fanOut, scrubbedAt } = this;
    Object.assign(this, new TreeKeeper(ring, self, page, fanOut), { scrubbedAt });
    this.start(out);
  }

  /** True if all trees are built for the current ring. Single leaves may still be dirty. */
  get ready(): boolean {
    return this.changedAhead === null && this.nextRing === null && this.unread.size === 0;
  }

  /**
   * True if the Merkle trees are ready, and no leaf whose hash may be wrong waits to be reread or
   * is being reread. A periodic scrub may be running.
   */
  get isSure(): boolean {
    return this.ready && this.dirty.size === 0 && this.checking?.isWhole !== false;
  }

  /** True if the disk scan with this id reads the next page from which the trees are built. */
  isBuiltBy(scan: number): boolean {
    return scan === this.scan;
  }

  /** The id of the disk scan that is rereading a range or a dirty leaf; null if there is none. */
  get checkScan(): number | null {
    return this.checking?.scan ?? null;
  }

  /**
   * Returns the range's tree, which may still be being built. Returns undefined if this node does
   * not own the range, if `grid` names other range boundaries than the trees have, or if a rebuild
   * waits to begin.
   */
  tree(grid: string, range: number): MerkleTree | undefined {
    return this.isFor(grid) ? this.trees.get(range) : undefined;
  }

  /** True if the trees have these range boundaries (`Ring.grid`), and no rebuild waits to begin. */
  isFor(grid: string): boolean {
    return this.nextRing === null && this.ring.grid === grid;
  }

  /** The ranges that have a tree, in ring order: this node's ranges when the trees are `ready`. */
  get ranges(): number[] {
    return [...this.trees.keys()];
  }

  start(out: Outbox): void {
    this.scan = out.scan("trees", {}, null, this.page);
  }

  /** Replaces the digest of the key's old siblings in its tree with that of the new siblings. */
  onChange(key: string, before: Siblings, after: Siblings): void {
    const range = this.ring.rangeOfKey(key);
    const tree = this.trees.get(range);
    if (tree === undefined) return;
    const position = positionOf(key);
    const { changedAhead } = this;
    const ahead = changedAhead !== null && isAfter({ key, position }, this.cursor) &&
      !changedAhead.has(key);
    if (ahead) changedAhead.add(key);
    const leaf = toggle(tree, position, key, ahead ? [] : before, after);
    if (this.checking?.range === range) this.checking.onChange(leaf);
    if (this.incomplete.size === 0) return;
    if (this.incomplete.delete(`${range}/${leaf}`)) this.markDirty(range, [leaf]);
  }

  /** Queues the key's leaf to be reread, because the key's record on the disk is unknown. */
  onUnknownChange(key: string): void {
    const leaf = this.leafOf(positionOf(key));
    if (leaf !== undefined) this.dirty.add(leaf);
  }

  /** Notes that a scan has met a damaged record, whose digest its leaf may therefore lack. */
  onUnreadable(position: Position): void {
    const leaf = this.leafOf(position);
    if (leaf !== undefined) this.incomplete.add(leaf);
  }

  /** Returns the position's leaf as `range/leaf`; undefined if no tree covers the position. */
  private leafOf(position: Position): string | undefined {
    const range = this.ring.rangeAt(position);
    const tree = this.trees.get(range);
    return tree === undefined ? undefined : `${range}/${tree.leafOf(position)}`;
  }

  markDirty(range: number, leaves: readonly number[]): void {
    for (const leaf of leaves) this.dirty.add(`${range}/${leaf}`);
  }

  onScanned(
    id: number,
    records: readonly StoredRecord[],
    next: KeyPlace | null,
    out: Outbox,
  ): void {
    if (id === this.checking?.scan) this.onChecked(this.checking, records, next, out);
    if (id !== this.scan) return;
    for (const { key, siblings } of records) {
      if (this.changedAhead?.has(key) === true) continue;
      const position = positionOf(key);
      const tree = this.trees.get(this.ring.rangeAt(position));
      if (tree !== undefined) toggle(tree, position, key, [], siblings);
    }
    this.cursor = next;
    if (next !== null) this.scan = out.scan("trees", {}, next, this.page);
    else this.changedAhead = null;
  }

  /** Handles a failed disk scan. `resume` tries again, unless the scan was a periodic scrub's. */
  onScanFailed(id: number): void {
    if (id === this.checking?.scan) {
      const { range, first, isWhole } = this.checking;
      if (!isWhole) this.markDirty(range, [first]);
      else if (!this.unread.has(range)) {
        this.isPassWhole = false;
        this.hasScrubFailed = true;
      }
      this.checking = null;
    }
    if (id === this.scan) this.scan = null;
  }

  /**
   * Continues the trees' pending work: rebuilds the trees after a change of range boundaries,
   * retries a failed page of the build, or reads newly owned ranges and dirty leaves.
   */
  resume(out: Outbox): void {
    if (this.nextRing !== null) this.replant(this.nextRing, out);
    else if (this.changedAhead === null) this.reread(out);
    else if (this.scan === null) this.scan = out.scan("trees", {}, this.cursor, this.page);
  }

  /**
   * Begins to reread the next owned range from the disk, whether or not a leaf is dirty. Returns
   * false if the trees are not ready, another check is running, or this node owns no range.
   *
   * If only a leaf is being reread, the scrub begins after that leaf. Each reaped tombstone makes a
   * leaf dirty, so under steady deletes the scrub might never find the trees idle.
   */
  scrub(out: Outbox): boolean {
    this.isScrubWaiting = this.checking?.isWhole === false;
    if (!this.ready || this.checking !== null) return false;
    const { ranges } = this;
    const next = ranges.find((range) => range > this.scrubbed) ?? ranges[0];
    if (next === undefined) return false;
    if (next === ranges[0]) this.isPassWhole = true;
    this.scrubbed = next;
    this.checkWhole(next, out);
    return true;
  }

  private reread(out: Outbox): void {
    if (this.checking !== null || (this.isScrubWaiting && this.scrub(out))) return;
    const [unread] = this.unread;
    if (unread !== undefined) this.checkWhole(unread, out);
    // A leaf of a range that is no longer owned is not reread, so the loop tries the next leaf.
    for (const dirty of this.dirty) {
      if (this.checking !== null) return;
      this.dirty.delete(dirty);
      const [range, leaf] = dirty.split("/").map(Number) as [number, number];
      this.check(new LeafCheck(range, leaf, leaf), null, out);
    }
  }

  private checkWhole(range: number, out: Outbox): void {
    const tree = this.trees.get(range);
    if (tree !== undefined) this.check(new LeafCheck(range, 0, tree.leaves - 1), null, out);
  }

  private check(check: LeafCheck, after: KeyPlace | null, out: Outbox): void {
    const range = this.trees.get(check.range)?.rangeOf(check.first, check.last);
    if (range === undefined) return;
    // A range with equal ends is the whole ring, which a scan expresses by having no bounds.
    check.scan = out.scanDisk("trees", range.from === range.to ? {} : range, after, this.page);
    this.checking = check;
  }

  private onChecked(
    check: LeafCheck,
    records: readonly StoredRecord[],
    next: KeyPlace | null,
    out: Outbox,
  ): void {
    const { range } = check;
    const tree = this.trees.get(range) as MerkleTree;
    const own = records.filter(({ key }) => this.ring.rangeAt(positionOf(key)) === range);
    check.onRecords(own, tree);
    if (next !== null) {
      this.check(check, next, out);
      return;
    }
    this.checking = null;
    this.markDirty(range, check.undecided);
    const wrong = check.settle(tree);
    const isScrub = check.isWhole && !this.unread.delete(range);
    if (isScrub && wrong > 0) out.emit({ type: "scrub", range, wrong });
    if (isScrub && this.isPassWhole && range === this.ranges.at(-1)) {
      this.scrubbedAt = out.now;
      this.hasScrubFailed = false;
    }
    this.reread(out);
  }

  /** Groups nearby leaves, so that one scan reads each group. The tree has `count` leaves. */
  static runsOf(leaves: readonly number[], count: number): number[][] {
    const runs: number[][] = [];
    for (const leaf of leaves.toSorted((a, b) => a - b)) {
      const run = runs.at(-1);
      const last = run?.at(-1);
      if (run === undefined || last === undefined || leaf - last > Math.max(1, count / 64)) {
        runs.push([leaf]);
      } else run.push(leaf);
    }
    return runs;
  }
}

/** Takes a record's old siblings out of the tree and puts the new ones in. Returns the leaf. */
function toggle(
  tree: MerkleTree,
  position: Position,
  key: string,
  before: Siblings,
  after: Siblings,
): number {
  const old = recordDigest(key, before);
  const now = recordDigest(key, after);
  return tree.toggle(position, { high: old.high ^ now.high, low: old.low ^ now.low });
}
