/**
 * Lists the keys in some leaves of a tree, page by page: for the exchange under way, and for peers that
 * ask.
 */
import type { NodeContext } from "../node_context.ts";
import { positionOf } from "../ring/position.ts";
import type { KeyDigest, KeyPlace, StoredRecord } from "../types/records.ts";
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

  /** Reads the next page; false when this node has no such leaves, or has none any more. */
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

  /** The scan whose page was read, or could not be; undefined when it was none of these. */
  take(id: number): LeafScan | undefined {
    const scan = this.open.get(id);
    this.open.delete(id);
    return scan;
  }

  /**
   * The keys among the records that belong to these leaves. Null when the range is not this node's any
   * more or was cut anew: an empty list would say that it has nothing.
   */
  keysIn({ grid, range, leaves }: LeafScan, records: readonly StoredRecord[]): KeyDigest[] | null {
    const { trees, ring } = this.node;
    const tree = trees.tree(grid, range);
    if (tree === undefined) return null;
    const wanted = new Set(leaves);
    const keys: KeyDigest[] = [];
    for (const { key, siblings } of records) {
      const position = positionOf(key);
      if (ring.rangeAt(position) !== range || !wanted.has(tree.leafOf(position))) continue;
      keys.push([key, hexOf(recordDigest(key, siblings))]);
    }
    return keys;
  }
}
