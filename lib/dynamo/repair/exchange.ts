/**
 * An exchange is one comparison of Merkle trees with one peer. On the node that began the exchange,
 * `Exchange` decides what to ask next, and `AntiEntropy` sends the requests. Each step narrows down
 * the differences:
 *
 * 1. Compare the roots of all shared ranges, or of the one that an operator has named. If there are
 *    many ranges, compare groups first.
 * 2. For each range that differs, descend its tree level by level, wherever hashes differ.
 * 3. List the keys and digests of the differing leaves, on both sides.
 * 4. Repair the keys whose digests differ, or that only one side has.
 */
import type { Micros, NodeId } from "../types/ids.ts";
import type { PeerReply } from "../types/peer_messages.ts";
import { type Random, shuffled } from "../types/random.ts";
import type { KeyPlace, LargeRecord } from "../types/records.ts";
import type { MerkleTree, TreeHash } from "./merkle.ts";
import { TreeKeeper } from "./tree_keeper.ts";

type Step =
  | {
    readonly kind: "children";
    readonly range: number;
    readonly level: number;
    readonly nodes: readonly number[];
  }
  | {
    readonly kind: "keys";
    readonly range: number;
    readonly leaves: readonly number[];
    readonly after: KeyPlace | null;
  }
  /** Compare the root of each range in a group whose combined root differs. */
  | { readonly kind: "roots"; readonly ranges: readonly number[] }
  | { readonly kind: "done" };

type Side = "own" | "theirs";

/** The keys and digests in a set of nearby leaves, as this node and the peer list them. */
interface Listing {
  readonly leaves: readonly number[];
  readonly theirs: Map<string, TreeHash>;
  readonly own: Map<string, TreeHash>;
  readonly large: Record<Side, Map<string, LargeRecord>>;
  /** How many of the sides (this node and the peer) have yet to list their last page of keys. */
  open: number;
}

export interface DifferingKey {
  readonly key: string;
  /** True if the peer has listed the key. */
  readonly atPeer: boolean;
  /** The size of the larger of the two records: 0 if both are small. */
  readonly bytes: number;
  /** The side that has no record, or seems to have the older one; null if both have small ones. */
  readonly behind: Side | null;
}

/** One page of the keys that one side has in some leaves. */
export type KeyPage = Omit<PeerReply & { status: "keys" }, "status">;

export class Exchange {
  readonly kind = "anti-entropy";
  /** The ranges whose roots differ, and whose trees have yet to be descended. */
  ranges: number[] = [];
  rangesDiffering = 0;
  keysRepaired = 0;
  /** Counts failed repairs, and comparisons that were skipped because one side lacked the tree. */
  keysFailed = 0;
  /** Keys that wait for their repair. */
  toRepair: DifferingKey[] = [];
  /** The number of key repairs that have begun and not ended. */
  repairing = 0;
  listing: Listing | null = null;
  /** True if the peer has said, with its latest page of keys, that it is copying their range. */
  isPeerCopying = false;
  /** The ranges under each combined Merkle root, by group, until those roots are compared. */
  private groups: ReadonlyMap<number, readonly number[]> | null = null;
  /** The ranges of each group whose combined root differs. Their own roots are yet to be sent. */
  private toCompare: (readonly number[])[] = [];
  private fruitless: readonly number[] = [];
  private range: number | null = null;
  private level = 0;
  /** The depth of the Merkle tree being compared. `onChildren` sets `depth` and `leaves`. */
  private depth = 0;
  private leaves = 0;
  /** Tree nodes at `level` that differ, and whose children have yet to be requested. */
  private frontier: number[] = [];
  /** The tree nodes whose children were requested from the peer in the latest call. */
  private asked: readonly number[] = [];
  /**
   * The tree nodes at `level + 1` whose hashes differ. When the level is done, inner nodes become
   * the next `frontier`, and leaves are grouped into `runs`.
   */
  private differing: number[] = [];
  /** Differing leaves, in groups that lie close enough together for one scan. */
  private runs: number[][] = [];
  /** True if keys with large records were queued since the last `scatter`. */
  private hasListedLarge = false;

  constructor(
    readonly id: number,
    readonly peer: NodeId,
    /** A digest of the range boundaries (`Ring.grid`) to which the range numbers refer. */
    readonly grid: string,
    readonly startedAt: Micros,
    readonly rangesCompared: number,
    /** True if the exchange covers all ranges that the two nodes share. */
    readonly isFull: boolean = true,
  ) {}

  get currentRange(): number {
    if (this.range === null) throw new Error("Cannot name a range before one is compared");
    return this.range;
  }

  /**
   * Groups the shared ranges, so that one hash can be compared for each group. Range r belongs to
   * group floor(r / `size`). Returns null if there are at most 2 × `size` ranges, which are
   * compared one by one.
   */
  group(shared: readonly number[], size: number): ReadonlyMap<number, readonly number[]> | null {
    if (shared.length <= 2 * size) return null;
    return this.groups = Map.groupBy(shared, (range) => Math.floor(range / size));
  }

  /** Records which roots differ. The numbers name groups if groups were compared, else ranges. */
  onRoots(differing: readonly number[]): void {
    const { groups } = this;
    if (groups !== null) {
      this.toCompare = differing.flatMap((group) => {
        const ranges = groups.get(group);
        return ranges === undefined ? [] : [ranges];
      });
      this.groups = null;
      return;
    }
    this.ranges = [...differing];
    this.rangesDiffering += differing.length;
  }

  /** Returns the exchange's next step. A `children` step names at most `nodesMax` tree nodes. */
  next(nodesMax: number): Step {
    while (true) {
      if (this.frontier.length > 0) {
        const nodes = this.frontier.splice(0, nodesMax);
        this.asked = nodes;
        return { kind: "children", range: this.currentRange, level: this.level, nodes };
      }
      if (this.differing.length > 0) {
        this.level++;
        if (this.level < this.depth) this.frontier = this.differing;
        else this.runs = TreeKeeper.runsOf(this.differing, this.leaves);
        this.differing = [];
        continue;
      }
      const leaves = this.runs.shift();
      if (leaves !== undefined) {
        this.listing = {
          leaves,
          theirs: new Map(),
          own: new Map(),
          large: { own: new Map(), theirs: new Map() },
          open: 2,
        };
        return { kind: "keys", range: this.currentRange, leaves, after: null };
      }
      const range = this.ranges.shift();
      if (range === undefined) {
        const ranges = this.toCompare.shift();
        return ranges === undefined ? { kind: "done" } : { kind: "roots", ranges };
      }
      this.range = range;
      this.level = 0;
      this.frontier = [0];
    }
  }

  /** Compares the peer's child hashes with this node's, and records the children that differ. */
  onChildren(theirs: readonly (readonly TreeHash[])[], own: MerkleTree): void {
    this.depth = own.depth;
    this.leaves = own.leaves;
    this.asked.forEach((parent, i) => {
      const children = own.children(this.level, parent);
      theirs[i]?.forEach((hash, child) => {
        if (children[child] !== hash) this.differing.push(parent * own.fanOut + child);
      });
    });
  }

  /** Adds a page of one side's keys. Once both lists are complete, queues the keys that differ. */
  onKeys(side: Side, { keys, next, large, copying }: KeyPage): void {
    const { listing } = this;
    if (listing === null) return;
    if (side === "theirs") this.isPeerCopying = copying === true;
    for (const [key, hash] of keys) listing[side].set(key, hash);
    for (const record of large) listing.large[side].set(record[0], record);
    if (next === null && --listing.open === 0) this.compare(listing);
  }

  private compare(listing: Listing): void {
    const { leaves, own, theirs } = listing;
    const before = this.toRepair.length;
    for (const key of new Set([...own.keys(), ...theirs.keys()])) {
      if (own.get(key) !== theirs.get(key)) {
        const differing = describe(key, listing);
        this.toRepair.push(differing);
        this.hasListedLarge ||= differing.bytes !== 0;
      }
    }
    if (this.toRepair.length === before) this.fruitless = leaves;
    this.listing = null;
  }

  /**
   * Shuffles the work that is left, if it involves large records. Hints, or the exchanges of other
   * nodes, may be bringing the same records to the same node. If all of them took the keys in the
   * same order, each record would cross the link once for each of them. In a random order, a repair
   * usually finds that its record has arrived already, or else that nobody is sending it.
   */
  scatter(random: Random): void {
    if (!this.hasListedLarge) return;
    this.hasListedLarge = false;
    this.toRepair = shuffled(random, this.toRepair);
    this.runs = shuffled(random, this.runs);
    this.ranges = shuffled(random, this.ranges);
    this.toCompare = shuffled(random, this.toCompare);
  }

  /**
   * Returns and clears the group of leaves that was listed last, if their hashes differed although
   * all their keys were equal. One of the two trees may be wrong, so the caller has these leaves
   * read from its disk again.
   */
  takeFruitless(): readonly number[] {
    const leaves = this.fruitless;
    this.fruitless = [];
    return leaves;
  }
}

function describe(key: string, { own, theirs, large }: Listing): DifferingKey {
  const atPeer = theirs.has(key);
  const [, ownBytes = 0, ownStampUs = 0] = large.own.get(key) ?? [];
  const [, theirBytes = 0, theirStampUs = Infinity] = large.theirs.get(key) ?? [];
  const bytes = Math.max(ownBytes, theirBytes);
  // A listing tells the stamps of large records only.
  if (bytes === 0 && atPeer && own.has(key)) return { key, atPeer, bytes, behind: null };
  return { key, atPeer, bytes, behind: !atPeer || ownStampUs > theirStampUs ? "theirs" : "own" };
}
