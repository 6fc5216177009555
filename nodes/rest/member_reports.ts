/**
 * Asks the members for their state. A node's own beliefs do not do for a step that can destroy data:
 * a node that has just started, or whose peer has just died, still believes that peer to be up.
 */
import type { Fetch } from "../../lib/client/http.ts";
import { askRoute, NodeError } from "../../lib/client/node_requests.ts";
import type { Member } from "../../lib/dynamo/types/ids.ts";
import { type ClusterView, type MemberReport, rangeViewsOf } from "../../lib/health/health.ts";
import type { NodeService } from "../host/node_service.ts";
import { nodeStatus } from "../host/node_status.ts";
import { fetchFromNode } from "../rpc/http2/fetch.ts";

/** How long a member has to answer. This is well below the timeout of a membership change. */
const TIMEOUT_MS = 5_000;

/** Returns this node's ring, and what each member reports now. A suspected member counts as down. */
export async function askMembers(service: NodeService): Promise<ClusterView> {
  const ranges = rangeViewsOf(service.replica.membership.ring);
  const reports = service.members.map(async (each) =>
    [each.id, await reportOf(service, each)] as const
  );
  return { ranges, members: new Map(await Promise.all(reports)) };
}

async function reportOf(service: NodeService, { id, url }: Member): Promise<MemberReport | null> {
  if (id === service.self.id) return nodeStatus(service, false);
  if (service.replica.suspects(id)) return null;
  const send: Fetch = (to, init) => fetchFromNode(to, init, service.ca);
  try {
    const status = await askRoute(url, "GET /status", { timeoutMs: TIMEOUT_MS }, send);
    // Another node may listen at the member's address.
    return status.id === id ? status : null;
  } catch (error) {
    if (error instanceof NodeError) return null;
    throw error;
  }
}
