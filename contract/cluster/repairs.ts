/**
 * Summarises the nodes' repair work: hints that wait for their targets, and Merkle tree
 * comparisons.
 */
import type { ExchangeReport } from "../../lib/dynamo/types/admin.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { NodeView } from "../api.ts";

/** The hints that one node, the holder, keeps for another, the target. */
export interface HintQueue {
  readonly holder: NodeId;
  readonly target: NodeId;
  readonly count: number;
  /** The highest count since the queue was last empty. */
  readonly peak: number;
  /** The change of the count since the previous status. */
  readonly change: number;
}

/**
 * Returns the non-empty hint queues of the running nodes. `before` is the previous result of this
 * function.
 */
export function hintQueues(
  nodes: readonly NodeView[],
  before: readonly HintQueue[],
): readonly HintQueue[] {
  return nodes.filter(({ state }) => state === "running").flatMap(({ id: holder, status }) =>
    Object.entries(status?.hints ?? {}).filter(([, count]) => count > 0)
      .map(([target, count]) => {
        const last = before.find((each) => each.holder === holder && each.target === target);
        const peak = Math.max(count, last?.peak ?? 0);
        return { holder, target, count, peak, change: count - (last?.count ?? 0) };
      })
  );
}

/** A comparison of Merkle trees, with the node that started it. */
export interface Exchange extends ExchangeReport {
  readonly node: NodeId;
}

/** Returns the running nodes' latest Merkle tree comparisons, newest first. */
export function lastExchanges(nodes: readonly NodeView[], most: number): Exchange[] {
  return nodes.filter(({ state }) => state === "running")
    .flatMap(({ id: node, status }) =>
      Object.values(status?.repairs.last ?? {}).map((report) => ({ ...report, node }))
    )
    .toSorted((a, b) => b.startedAt - a.startedAt)
    .slice(0, most);
}

/** Returns the anti-entropy totals of all nodes, counted since each node's process started. */
export function repairTotals(nodes: readonly NodeView[]) {
  const sum = (field: "keysRepaired" | "comparedBytes" | "copiedBytes") =>
    nodes.reduce((total, { status }) => total + (status?.repairs[field] ?? 0), 0);
  return {
    keysRepaired: sum("keysRepaired"),
    comparedBytes: sum("comparedBytes"),
    copiedBytes: sum("copiedBytes"),
  };
}
