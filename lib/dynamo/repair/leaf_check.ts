/**
 * Recomputes leaves of one Merkle tree from the disk. A check covers either one dirty leaf, whose
 * hash may be wrong, or a whole range that is newly owned or being scrubbed. A scrub rereads a
 * range to find lost or damaged records before a client asks for them.
 */
import { positionOf } from "../ring/position.ts";
import type { StoredRecord } from "../types/records.ts";
import type { Digest64 } from "../util/digest.ts";
import { type MerkleTree, recordDigest } from "./merkle.ts";

const NOTHING: Digest64 = { high: 0, low: 0 };

export class LeafCheck {
  /** The id of the disk scan that reads the current page of records for the Merkle leaves. */
  scan = 0;
  /** For each Merkle leaf, the xor of the digests of its records that have been read so far. */
  private readonly found = new Map<number, Digest64>();
  /**
   * Merkle leaves that changed while the disk was scanned. The scan may have seen the old record or
   * the new one, so its result for these leaves is discarded.
   */
  private readonly changed = new Set<number>();

  /** Creates a check of the range's leaves from `first` to `last`, inclusive. */
  constructor(readonly range: number, readonly first: number, readonly last: number) {}

  /** Adds a page of the range's records. Records outside the checked leaves are ignored. */
  onRecords(records: readonly StoredRecord[], tree: MerkleTree): void {
    for (const { key, siblings } of records) {
      const leaf = tree.leafOf(positionOf(key));
      if (!this.covers(leaf)) continue;
      const { high, low } = recordDigest(key, siblings);
      const before = this.found.get(leaf) ?? NOTHING;
      this.found.set(leaf, { high: before.high ^ high, low: before.low ^ low });
    }
  }

  onChange(leaf: number): void {
    if (this.covers(leaf)) this.changed.add(leaf);
  }

  private covers(leaf: number): boolean {
    return leaf >= this.first && leaf <= this.last;
  }

  /**
   * Sets each checked leaf to the hash that was found on the disk, except for leaves that changed
   * during the check. Returns the number of leaves whose hash was wrong.
   */
  settle(tree: MerkleTree): number {
    let wrong = 0;
    // Leaves that are empty both in the tree and on the disk need no comparison.
    const filled = new Set([...tree.filledLeaves(this.first, this.last), ...this.found.keys()]);
    for (const leaf of filled) {
      if (this.changed.has(leaf)) continue;
      if (tree.setLeaf(leaf, this.found.get(leaf) ?? NOTHING)) wrong++;
    }
    return wrong;
  }

  /** The Merkle leaves that changed while the disk was scanned, and so have to be read again. */
  get undecided(): readonly number[] {
    return [...this.changed];
  }

  /** True if a whole range's Merkle tree is checked against the disk; false if only one leaf is. */
  get isWhole(): boolean {
    return this.last > this.first;
  }
}
