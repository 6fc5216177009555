/** The answering side of a boot check: what this node remembers of a peer, and says of its own disk. */
import { differingParts, entriesIn, partDigestsOf } from "../membership/membership_difference.ts";
import type { NodeContext } from "../node_context.ts";
import type { NodeId } from "../types/ids.ts";
import type { Life, LifeStatus } from "../types/life.ts";
import type { RequestOf } from "../types/peer_messages.ts";

/** A peer has started or has recovered, and asks what this node remembers of it. */
export function answerBootCheck(
  node: NodeContext,
  own: { readonly life: Life; readonly status: LifeStatus },
  request: number,
  from: NodeId,
  { life, status, membership, era }: RequestOf<"boot.check">,
): void {
  const { registry } = node;
  const { durable } = registry;
  node.diskAge.onAsked(from, era);
  const { neverComplete, isBlank } = node.past;
  const answer = {
    status: "boot" as const,
    remembered: node.lives.of(from),
    life: own.life,
    lifeStatus: node.diskAge.suspicion === null ? own.status : "recovering" as const,
    ...(neverComplete.length === 0 ? {} : { neverComplete }),
    ...(isBlank && node.membership.era === 0 ? { blank: true as const } : {}),
  };
  const parts = differingParts(partDigestsOf(durable.state), membership);
  const reply = parts.length === 0
    ? answer
    : { ...answer, membership: { parts, state: entriesIn(durable.state, parts) } };
  noteCheckedLife(node, from, life, status);
  // Without gossip the peer does not tell it again, so the answer must wait until it is durable here.
  // With gossip nothing was noted, and a full disk must not hold up a peer that takes no write meanwhile.
  const isNoted = node.config.gossipIntervalMs === 0 && status !== "unconfirmed";
  if (!isNoted || registry.isDurable) node.out.respond(request, reply);
  else registry.afterwards({ kind: "respond", request, reply });
}

/**
 * Remembers what a peer has told in a check. With gossip this is left to gossip: if a late message
 * from an earlier life is remembered, the node hears of it too and raises its incarnation.
 */
export function noteCheckedLife(
  node: NodeContext,
  peer: NodeId,
  life: Life,
  status: LifeStatus,
): void {
  if (node.config.gossipIntervalMs === 0) node.liveness.noteLife(peer, life, status);
}
