/** A cluster's lost ranges. Only its owners know that a range is lost, so all members are asked. */
import { type ClusterView, type Loss, lossOf } from "../../lib/dynamo/health.ts";
import type { Position } from "../../lib/dynamo/ring/position.ts";
import type { ClusterClient } from "./cluster_client.ts";
import { asFailure, type ClusterError } from "./cluster_error.ts";
import { findAgain, type Members } from "./members.ts";

/** The members' states and a ring that fit together, and the loss that they show. */
export interface Survey {
  readonly cluster: Members;
  readonly view: ClusterView;
  readonly loss: Loss;
}

/**
 * A state from before a transfer does not list the range that the transfer has brought, so a later ring
 * would make that owner look complete. If the ring has moved, the members are therefore asked again.
 */
export async function survey(client: ClusterClient, found: Members): Promise<Survey> {
  const ring = await client.ask(found.reached[0].url, "GET /ring");
  const isStill = found.reached.every(({ status }) => status.ringVersion === ring.ringVersion);
  const asked = isStill ? found : await findAgain(client, found);
  // A node is the first to know that it has left, while the others still list it as leaving.
  const members = asked.members.filter((member) =>
    !("status" in member) || member.status.memberStatus !== "left" ||
    ring.ranges.some(({ primaries }) => primaries.includes(member.id))
  );
  const cluster = { ...asked, members };
  const reports = members.map((each) => [each.id, "status" in each ? each.status : null] as const);
  const view = { ranges: ring.ranges, members: new Map(reports) };
  return { cluster, view, loss: lossOf(view) };
}

/**
 * Tells each owner that answers to give up these lost ranges. Returns the owners' failures, and throws
 * one for which the input is to blame, such as a wrong secret.
 */
export async function acceptOnOwners(
  client: ClusterClient,
  { reached }: Members,
  starts: readonly Position[],
): Promise<ClusterError[]> {
  const lost = new Set(starts);
  const answers = await Promise.all(reached.map(({ url, status: { recovery } }) => {
    const ranges = recovery.neverComplete?.filter((start) => lost.has(start)) ?? [];
    return ranges.length === 0 ? undefined : client.acceptLoss(url, ranges).catch(asFailure);
  }));
  const failures = answers.flatMap((answer) => answer ?? []);
  const refusal = failures.find(({ kind }) => kind === "refused");
  if (refusal !== undefined) throw refusal;
  return failures;
}
