/**
 * `admin safe-to-stop ID`: whether every key keeps its quorums without that member.
 *
 * Only owners count. A sloppy quorum would take writes with stand-ins, but a stand-in has none of the
 * older data, so a read with it could miss an acknowledged write.
 */
import { survey } from "../../cluster/client/loss.ts";
import {
  type ClusterView,
  conditionOf,
  CONDITIONS,
  shortfallWithout,
} from "../../lib/health/health.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import { formatShare, plural } from "../../lib/text/format.ts";
import { type Access, EXIT_UNWELL } from "./access.ts";
import { cutOffFrom, memberNamed, type Members } from "../../cluster/client/members.ts";
import { report } from "./output.ts";
import { readTransfers, type Transfers } from "./transfers.ts";

export async function safeToStop(access: Access, id: NodeId): Promise<number> {
  const { cluster, view } = await survey(access, await access.members());
  memberNamed(cluster, id);
  const reasons = whyNotSafe(id, cluster, view, await readTransfers(access, cluster));
  const safe = reasons.length === 0;
  report(access.isJson, { id, safe, reasons }, [
    safe
      ? `It is safe to stop ${id}: every key keeps its quorums.`
      : `It is not safe to stop ${id}:`,
    ...reasons.map((reason) => `- ${reason}`),
  ]);
  return safe ? 0 : EXIT_UNWELL;
}

/** Empty if it is safe. */
export function whyNotSafe(
  id: NodeId,
  cluster: Members,
  view: ClusterView,
  transfers: Pick<Transfers, "done" | "left">,
): string[] {
  const reasons = whyNoQuorums(id, cluster, view);
  if (!transfers.done) {
    reasons.push(`the membership is changing: ${plural(transfers.left, "transfer")} left`);
  } else if (new Set(cluster.reached.map(({ status }) => status.ringVersion)).size > 1) {
    reasons.push("the members do not agree on the ring yet");
  }
  const others = cluster.reached.map((member) => member.id).filter((other) => other !== id);
  for (const member of cluster.reached) {
    const { recovery, hints } = member.status;
    if (member.id === id && conditionOf(member.status) === "store-gone") {
      reasons.push(`${id} ${CONDITIONS["store-gone"]}: save the keys first, as \`status\` says`);
    }
    if (recovery.status !== "settled") {
      const awaited = recovery.waitingFor.join(", ");
      reasons.push(`the disk of ${member.id} is ${recovery.status}: it waits for ${awaited}`);
    }
    const cutOff = cutOffFrom(member, cluster).filter((peer) => peer !== id);
    if (member.id !== id && cutOff.length > 0) {
      reasons.push(`${member.id} does not reach ${cutOff.join(", ")}`);
    }
    // A hint is a write that an owner lacks. It matters if that owner stays, or if the hint goes away.
    for (const [owner, count] of Object.entries(hints)) {
      if (count === 0 || (member.id !== id && !others.includes(owner))) continue;
      reasons.push(`${member.id} has yet to deliver ${plural(count, "hint")} to ${owner}`);
    }
  }
  return reasons;
}

function whyNoQuorums(id: NodeId, cluster: Members, view: ClusterView): string[] {
  const { config } = cluster.reached[0].status;
  const shortfall = shortfallWithout(id, view, config);
  if (shortfall === null) return [];
  const { needed, share, causes } = shortfall;
  return [
    `${formatShare(share)} of the keys would have fewer than the ${plural(needed, "owner")} that ` +
    `R=${config.r} and W=${config.w} need${
      causes.length > 0 ? `, as ${causes.join(" and ")}` : ""
    }`,
  ];
}
