/** What a step that can destroy data says first: a change of the members, and an import that overwrites. */
import { W_MIN } from "../dynamo/recovery/doubts.ts";
import type { NodeId } from "../dynamo/types/ids.ts";
import type { MembershipAct, MembershipPlan } from "../dynamo/types/membership_plan.ts";
import { formatRanges, listed } from "../text/format.ts";
import { isHealthy } from "./findings.ts";
import { type ClusterView, type RangeView, shareOf } from "./health.ts";
import { startsOf } from "./losses.ts";
import { type Asker, predicated, sentences, Situation, storeExport } from "./situation.ts";

interface Change {
  readonly act: MembershipAct["kind"];
  /** The member that goes; null in a join. */
  readonly goes: NodeId | null;
  readonly lost?: MembershipPlan["lost"] | undefined;
}

/** Each is one or more sentences, in lower case at the start and without the last full stop. */
export function risksOf(view: ClusterView, asker: Asker, change: Change): string[] {
  const it = new Situation(view, asker);
  const { act, goes } = change;
  const silent = it.membersIn("down").filter((id) => id !== goes || act === "leave");
  return [
    goes !== null && act !== "leave" && destroyed(it, goes, change),
    goes !== null && awaited(it, goes, change),
    silent.length > 0 && `${predicated(silent, "is down")}, and transfers may wait for that`,
  ].filter((risk) => risk !== false);
}

/** A write is on W disks. The W of a node that is down is not known, and may be the least. */
function destroyed(it: Situation, goes: NodeId, { lost }: Change): string | false {
  const { view: { ranges }, asker: { config: { w } } } = it;
  const known = new Set(startsOf(it.losses));
  const othersOf = (range: RangeView): NodeId[] => it.unsureOf(range).filter((id) => id !== goes);
  const risked = ranges.filter((range) =>
    !known.has(range.start) && range.primaries.includes(goes) &&
    1 + othersOf(range).length >= Math.min(w, W_MIN)
  );
  if (risked.length === 0 && lost === undefined) return false;
  const others = [...new Set(risked.flatMap(othersOf))].sort();
  return sentences(
    lost === undefined
      ? `this can destroy acknowledged writes in ${
        formatRanges({ ranges: risked.length, share: shareOf(risked) })
      }: those that are only on ${listed([goes, ...others])}.`
      : `this destroys all keys of ${formatRanges(lost)}, of which ${goes} is the last owner, ` +
        "and can destroy the latest writes of its other ranges.",
    `If ${goes} can still start on its disk, do that instead, as it cannot once it is removed.`,
    `Otherwise first save what can be read of that disk, with ${storeExport(`${goes}.jsonl`)}`,
    "(FILE is its --kv)",
  );
}

/** The node that goes may have the disk that would end a loss or a doubt. */
function awaited({ losses }: Situation, goes: NodeId, { act }: Change): string | false {
  const ownsLost = losses.lost.waitingFor.includes(goes);
  if (!ownsLost && !losses.missing.some(({ id }) => id === goes)) return false;
  const why = ownsLost ? "owns lost ranges" : "has a missing disk that ranges in doubt wait for";
  const then = act === "leave" && ownsLost
    ? "their new owners never had the data"
    : "no disk of it can return afterwards";
  return `${goes} ${why}, and ${then}. If it has an earlier disk, start it on that first`;
}

export const OVERWRITING_A_LOSS =
  "ranges are lost or in doubt, and --only-lost alone fills them. " +
  "--overwrite also brings deleted keys back, and destroys the newer values that have survived";

/**
 * For keys of a file that the cluster has changed since. A recovery imports files that are older than what
 * has survived, so an overwrite would undo rightful writes.
 */
export function overwriteAdvice(view: ClusterView, asker: Asker, isOfStore: boolean): string {
  const stays = "Those changes are newer than the file, and stay.";
  if (isOfStore || !isHealthy(view, asker)) return stays;
  return `${stays} Only if they were a mistake, save them with ${
    new Situation(view, asker).admin("export --out before-restore.jsonl")
  }, choose the keys with --key or --prefix, and add --overwrite. That brings deleted keys back, ` +
    "and destroys the newer values of all chosen keys.";
}
