/** The line of the fault budget (`lines.ts`) for dots that a reverted machine issues twice. */
import type { NodeId } from "../../dynamo/types/ids.ts";
import type { Evidence } from "../checkers/checker.ts";
import type { Operation } from "../workload/history.ts";
import { OPERATION_US_MAX } from "../world/disk_operations.ts";
import { FRESHNESS_RULES, type Overrun, type RingPoint, SURVIVAL_RULES } from "./overrun.ts";

/**
 * Returns the overruns of hole 5, in which a reverted node writes a key before it must know of the
 * revert (`reverts.ts`), and had written the same key after its snapshot:
 *
 * 1. After the snapshot, n1 writes x under the dot (a, 2), and replaces it by y under (a, 3).
 * 2. n1 is reverted, and at once writes z under (a, 2).
 * 3. The clock of y covers (a, 2), so every replica drops z.
 *
 * Only the writes of those two periods and what they have replaced are excused, and the replicas
 * must still converge. The older disk itself is an ordinary rollback, which the other lines judge.
 */
export function revertUnnoticed({ writes }: RingPoint, evidence: Evidence): Overrun[] {
  const { news, causality } = evidence;
  return news.reverts.flatMap((revert) => {
    const { node, at, diskAt: snapshotAt = at } = revert;
    const endsAt = Math.min(news.revertKnownFrom(revert), news.nextTimeOf("start", node, at + 1));
    const since = (from: number): Operation[] =>
      writes.filter((write) => workEndOf(write, node, evidence) >= from);
    // The history does not name the coordinator of a write that was not acknowledged.
    const ownDuring = (from: number, to: number): Operation[] =>
      since(from).filter(({ startedAt, coordinator }) =>
        startedAt <= to && (coordinator ?? node) === node
      );
    const lost = ownDuring(snapshotAt, at);
    // A write that was open at the snapshot runs for a second time after the revert.
    const open = ownDuring(snapshotAt, snapshotAt);
    const again = [...open, ...ownDuring(at, endsAt)];
    if (lost.length === 0 || again.length === 0) return [];
    const clash: Overrun = { from: at, suspends: ["dot-reused"] };
    // Two twins are both kept, unless a third write covers their dot.
    if (since(snapshotAt).length + open.length < 3) return [clash];
    // A write that is dropped takes the writes that it has replaced with it.
    const ids = [...lost, ...again].map(({ id }) => id);
    const atRisk = new Set([...ids, ...causality.pastOf(ids)]);
    const suspends = [...FRESHNESS_RULES, ...SURVIVAL_RULES, "unstored"];
    return [
      clash,
      { from: at, appliesTo: ({ id }) => atRisk.has(id), suspends },
      // A node may drop its copy of a write that the owners take for replaced. The budget judges
      // such a finding by its key and time alone.
      { from: at, suspends: ["kept-copies"] },
      // The second run of a write brings its value back, beside the writes that have replaced it.
      { from: at, appliesTo: (each) => open.includes(each), suspends: ["reaped"] },
    ];
  });
}

/**
 * Returns until when the node may have worked on the write. On a slow disk, that can be long after
 * the client has given up. The log does not tell which delete a tombstone belongs to.
 */
function workEndOf(write: Operation, node: NodeId, { record, nodes }: Evidence): number {
  const { id, kind, outcome, endedAt } = write;
  if (kind === "put") return Math.max(endedAt, record.committedAt(id, nodes.indexOf(node)) ?? 0);
  return outcome === "indeterminate" ? endedAt + OPERATION_US_MAX : endedAt;
}
