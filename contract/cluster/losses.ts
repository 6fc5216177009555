/**
 * Finds the ranges that are lost, in doubt, or would be lost, by the same rules as `admin` and the
 * simulator.
 */
import {
  type ClusterView,
  lossOf,
  type MemberReport,
  rangeViewsOf,
} from "../../lib/health/health.ts";
import { positionOf } from "../../lib/dynamo/ring/position.ts";
import type { Ring } from "../../lib/dynamo/ring/ring.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import { awaitedNodes, type Losses } from "../../lib/health/losses.ts";
import type { ClusterSummary, LostRanges, NodeView } from "../api.ts";

export function clusterViewOf(
  ring: Ring,
  nodes: readonly NodeView[],
  reportOf: (node: NodeView) => MemberReport | null = ({ state, status }) =>
    state === "running" ? status : null,
): ClusterView {
  const members = new Map(nodes.map((node) => [node.id, reportOf(node)]));
  return { ranges: rangeViewsOf(ring), members };
}

export function shownLosses(losses: Losses): Pick<ClusterSummary, "lost" | "doubtful"> {
  const { lost, doubtful, missing } = losses;
  const planId = positionOf(JSON.stringify([lost.starts, doubtful.starts, missing]));
  const shown = ({ starts, share }: typeof doubtful, waitingFor: readonly NodeId[]): LostRanges => (
    { planId, ranges: starts.length, share, waitingFor, missing }
  );
  const isLost = lost.starts.length > 0;
  const isInDoubt = doubtful.starts.length > 0 || (!isLost && missing.length > 0);
  return {
    lost: isLost ? shown(lost, lost.waitingFor) : null,
    doubtful: isInDoubt ? shown(doubtful, awaitedNodes(losses)) : null,
  };
}

/**
 * Returns the ranges that wiping this node would lose, because only its disk has them complete.
 * Null if none.
 */
export function lossByWipe(
  ring: Ring,
  nodes: readonly NodeView[],
  id: NodeId,
): Pick<LostRanges, "ranges" | "share"> | null {
  const neverComplete = ring.rangesOf(id).map((range) => ring.range(range).start);
  const wiped: MemberReport = {
    ready: true,
    dataId: "",
    memberStatus: "member",
    recovery: { status: "recovering", cause: "replaced", ranges: 0, waitingFor: [], neverComplete },
    refusesCopies: false,
    peers: {},
  };
  // A node that is down counts with its last status, because it still has that disk.
  const before = lossOf(clusterViewOf(ring, nodes, ({ status }) => status));
  const after = lossOf(clusterViewOf(ring, nodes, (node) => node.id === id ? wiped : node.status));
  const ranges = after.starts.length - before.starts.length;
  return ranges > 0 ? { ranges, share: after.share - before.share } : null;
}
