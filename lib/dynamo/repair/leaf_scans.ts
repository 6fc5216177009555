/**
 * Lists the keys and digests in given leaves of a Merkle tree, page by page. The lists serve both
 * this node's own anti-entropy exchange and the `tree.keys` requests of peers.
 */
import type { NodeContext } from "../node_context.ts";
import { positionOf } from "../ring/position.ts";
import type { KeyDigest, KeyPlace, StoredRecord } from "../types/records.ts";
import type { KeyPage } from "./exchange.ts";
import { hexOf, recordDigest } from "./merkle.ts";

export interface LeafScan {
  readonly grid: string;
  readonly range: number;
  readonly leaves: readonly number[];
  readonly after: KeyPlace | null;
  readonly asker: { readonly request: number } | { readonly exchange: number };
}

export class LeafScans {
  private readonly open = new Map<number, LeafScan>();

  constructor(private readonly node: NodeContext) {}

  /** Begins to read a page of keys. Returns false if `scan` has no leaves or its tree is absent. */
  begin(scan: LeafScan): boolean {
    const { knobs, out, trees } = this.node;
    const tree = trees.tree(scan.grid, scan.range);
    const [first] = scan.leaves;
    const last = scan.leaves.at(-1);
    if (tree === undefined || first === undefined || last === undefined) return false;
    this.open.set(
      out.scan("anti-entropy", tree.rangeOf(first, last), scan.after, knobs.pageKeys),
      scan,
    );
    return true;
  }

  take(id: number): LeafScan | undefined {
    const scan = this.open.get(id);
    this.open.delete(id);
    return scan;
  }

  /**
   * Lists the records that lie in the scan's leaves. Returns null if this node no longer owns the
   * range, or if the range boundaries have changed. An empty list would then wrongly claim that the
   * leaves have no keys.
   */
  pageOf(
    { grid, range, leaves }: LeafScan,
    records: readonly StoredRecord[],
    next: KeyPlace | null,
  ): KeyPage | null {
    const { trees, ring, recordWindow } = this.node;
    const tree = trees.tree(grid, range);
    if (tree === undefined) return null;
    const wanted = new Set(leaves);
    const listed = records.filter(({ key }) => {
      const position = positionOf(key);
      return ring.rangeAt(position) === range && wanted.has(tree.leafOf(position));
    });
    const keys = listed.map((
      { key, siblings },
    ): KeyDigest => [key, hexOf(recordDigest(key, siblings))]);
    return { keys, next, large: recordWindow.largeOf(listed) };
  }
}
