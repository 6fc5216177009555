/** Which ranges are lost, or would be, by the verdict that `admin` and the simulator use. */
import { type Loss, lossOf, type MemberReport, rangeViewsOf } from "../../lib/dynamo/health.ts";
import { positionOf } from "../../lib/dynamo/ring/position.ts";
import type { Ring } from "../../lib/dynamo/ring/ring.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { LostRanges, NodeView } from "../api.ts";

export function currentLoss(ring: Ring, nodes: readonly NodeView[]): Loss {
  return lossWith(ring, nodes, ({ state, status }) => state === "running" ? status : null);
}

export function lostRangesOf({ starts, share, waitingFor }: Loss): LostRanges | null {
  if (starts.length === 0) return null;
  return { planId: positionOf(starts.join()), ranges: starts.length, share, waitingFor };
}

/** The ranges that only this node's disk has complete; null if there are none. */
export function lossByWipe(
  ring: Ring,
  nodes: readonly NodeView[],
  id: NodeId,
): Pick<LostRanges, "ranges" | "share"> | null {
  const neverComplete = ring.rangesOf(id).map((range) => ring.range(range).start);
  const wiped = { ready: true, recovery: { status: "recovering", neverComplete }, peers: {} };
  // A node that is down still has the disk that its last status describes.
  const before = lossWith(ring, nodes, ({ status }) => status);
  const after = lossWith(ring, nodes, (node) => node.id === id ? wiped : node.status);
  const ranges = after.starts.length - before.starts.length;
  return ranges > 0 ? { ranges, share: after.share - before.share } : null;
}

function lossWith(
  ring: Ring,
  nodes: readonly NodeView[],
  reportOf: (node: NodeView) => MemberReport | null,
): Loss {
  const ranges = rangeViewsOf(ring);
  return lossOf({ ranges, members: new Map(nodes.map((node) => [node.id, reportOf(node)])) });
}
