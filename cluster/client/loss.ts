/** A cluster's ranges that are lost or in doubt. Only its owners know of a lost one, so all are asked. */
import type { ClusterView, MemberReport } from "../../lib/health/health.ts";
import type { Position } from "../../lib/dynamo/ring/position.ts";
import { type Losses, lossesOf } from "../../lib/health/losses.ts";
import type { ClusterClient } from "./cluster_client.ts";
import { asFailure, type ClusterError } from "./cluster_error.ts";
import { findAgain, type Members } from "./members.ts";

/** The members' states and a ring that fit together, and the losses that they show. */
export interface Survey {
  readonly cluster: Members;
  readonly view: ClusterView;
  readonly losses: Losses;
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
  return { cluster, view, losses: lossesOf(view) };
}

/**
 * Tells these members to give up the lost ranges, and to end the doubts about the others. Returns their
 * failures, and throws one for which the input is to blame, such as a wrong secret.
 */
export async function acceptOnMembers(
  client: ClusterClient,
  members: readonly {
    readonly url: string;
    readonly status: Pick<MemberReport, "recovery"> | null;
  }[],
  lost: readonly Position[],
  doubtful: readonly Position[],
): Promise<ClusterError[]> {
  const answers = await Promise.all(members.map(({ url, status }) => {
    const { neverComplete = [], doubtful: known = [] } = status?.recovery ?? {};
    // A member that has yet to copy a range in doubt would take it for complete. It hears from the others.
    const isBehind = !new Set(neverComplete).isDisjointFrom(new Set(doubtful));
    const named = new Set([...lost, ...isBehind ? [] : doubtful]);
    const ranges = [...named.intersection(new Set([...neverComplete, ...known]))];
    return ranges.length === 0 ? undefined : client.acceptLoss(url, ranges).catch(asFailure);
  }));
  const failures = answers.flatMap((answer) => answer ?? []);
  const refusal = failures.find(({ kind }) => kind === "refused");
  if (refusal !== undefined) throw refusal;
  return failures;
}
