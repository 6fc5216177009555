/**
 * Finds a cluster's ranges that are lost or in doubt, and accepts their loss. All members are
 * asked, as only a range's owners know that it is lost.
 */
import type { ClusterView, MemberReport } from "../../lib/health/health.ts";
import type { Position } from "../../lib/dynamo/ring/position.ts";
import { type Losses, lossesOf } from "../../lib/health/losses.ts";
import type { ClusterClient } from "./cluster_client.ts";
import { asFailure, type ClusterError } from "./cluster_error.ts";
import { findAgain, type Members } from "./members.ts";

/**
 * A consistent picture of a cluster: the members' statuses, the ring of the same moment, and the
 * losses that they show.
 */
export interface Survey {
  readonly cluster: Members;
  readonly view: ClusterView;
  readonly losses: Losses;
}

/**
 * Fetches the ring, and works out the losses from it and the members' statuses. If the ring has
 * changed since those statuses, the members are asked again. Otherwise a new owner's status would
 * not mention the range that it has just received, and that owner would look complete.
 */
export async function survey(client: ClusterClient, found: Members): Promise<Survey> {
  const ring = await client.ask(found.reached[0].url, "GET /ring");
  const isStill = found.reached.every(({ status }) => status.ringVersion === ring.ringVersion);
  const asked = isStill ? found : await findAgain(client, found);
  // A node that says it has left, and owns nothing, is dropped. It knows that before the others,
  // which still list it as leaving.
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
 * Tells these members to give up the missing data of the `lost` ranges. Unless `doubtful` is null,
 * they also give up that of those ranges, and the sloppy writes of all missing disks. Returns the
 * members' errors, but throws an error that is due to the input, such as a wrong secret.
 */
export async function acceptOnMembers(
  client: ClusterClient,
  members: readonly {
    readonly url: string;
    readonly status: Pick<MemberReport, "recovery"> | null;
  }[],
  lost: readonly Position[],
  doubtful: readonly Position[] | null,
): Promise<ClusterError[]> {
  const answers = await Promise.all(members.flatMap(({ url, status }) => {
    const { neverComplete = [], doubtful: known = [], missing } = status?.recovery ?? {};
    // A member that has yet to copy a range in doubt is not told to end any doubt, or it would take
    // its copy for complete. It learns of the decision from the other members.
    const isBehind = !new Set(neverComplete).isDisjointFrom(new Set(doubtful));
    const named = new Set([...lost, ...isBehind ? [] : doubtful ?? []]);
    const ranges = [...named.intersection(new Set([...neverComplete, ...known]))];
    const lists = [...ranges.length > 0 ? [ranges] : [], ...doubtful && missing ? [[]] : []];
    return lists.map((each) => client.acceptLoss(url, each).catch(asFailure));
  }));
  const failures = answers.flatMap((answer) => answer ?? []);
  const refusal = failures.find(({ kind }) => kind === "refused");
  if (refusal !== undefined) throw refusal;
  return failures;
}
