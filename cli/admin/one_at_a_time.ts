/**
 * Warns if a change of the members breaks rule 4 of the fault budget in docs/guarantees.md: the
 * change before it must have ended, and a member must be stopped before it is removed.
 */
import { ClusterError } from "../../cluster/client/cluster_error.ts";
import type { Survey } from "../../cluster/client/loss.ts";
import type { Members } from "../../cluster/client/members.ts";
import type { ActName } from "../../lib/client/node_requests.ts";
import { clauseAbout, sentences, Situation } from "../../lib/health/situation.ts";
import { listed, plural } from "../../lib/text/format.ts";
import type { Access } from "./access.ts";
import { askerOf } from "./findings.ts";

const RULE = "rule 4 of the fault budget";

/**
 * Returns a warning for each part of the rule that the change breaks. `goes` is the member that
 * leaves, is removed or is replaced, and null in a join.
 */
export async function ruleWarnings(
  access: Access,
  found: Survey,
  act: ActName,
  goes: string | null,
): Promise<string[]> {
  const { reached, unreached } = found.cluster;
  const signs = await signsOfChange(access, found.cluster);
  const removes = act === "remove" || act === "replace";
  const watch = new Situation(found.view, askerOf(access, found)).admin("transfers --watch");
  return [
    signs.length > 0 && sentences(
      `this breaks ${RULE}, as an earlier change of the members has not ended: ${listed(signs)}.`,
      removes
        ? "Writes can then be lost, even without a report."
        : "If a disk is lost or a node is removed meanwhile, writes can be lost without a report.",
      unreached.length === 0
        ? `First wait for ${watch} to end`
        : `First wait for ${watch} to end, unless it waits for a member that is gone for good`,
    ),
    removes && reached.some(({ id }) => id === goes) && sentences(
      `this breaks ${RULE}, as ${goes} is still running. Until it hears of its removal, it serves`,
      `old values and takes writes that may be lost. Stop ${goes} first`,
    ),
  ].filter((warning) => warning !== false);
}

/** Returns a clause for each sign that a change of the members is under way. */
async function signsOfChange(access: Access, { members, reached }: Members): Promise<string[]> {
  const answers = [...(await access.askEach(reached, "GET /membership/transfers")).values()];
  const left = Math.max(0, ...answers.map((each) => each instanceof ClusterError ? 0 : each.left));
  const leaving = members.filter(({ isLeaving }) => isLeaving).map(({ id }) => id);
  // If a removed owner has no successor, the other owners copy from each other without a transfer.
  const copying = reached.filter(({ status: { recovery } }) =>
    recovery.status === "settled" && recovery.ranges > 0
  ).map(({ id }) => id);
  // The rings are not compared, as they may still differ after every member has heard of a change.
  const lists = reached.map(({ status }) =>
    status.members.filter(({ memberStatus }) => memberStatus === "member").map(({ id }) => id)
  );
  const disputed = [...new Set(lists.flat())]
    .filter((id) => lists.some((list) => !list.includes(id)));
  return [
    left > 0 && `${plural(left, "transfer")} ${left === 1 ? "is" : "are"} left`,
    leaving.length > 0 && clauseAbout(leaving, "is leaving"),
    copying.length > 0 && clauseAbout(copying, "is copying ranges"),
    disputed.length > 0 && `not every member has heard of the change of ${listed(disputed)}`,
  ].filter((sign) => sign !== false);
}
