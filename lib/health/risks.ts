/**
 * Builds the warnings that an operator reads before a step that can destroy data: a change of the
 * members, or an import that overwrites.
 */
import type { NodeId } from "../dynamo/types/ids.ts";
import type { MembershipAct, MembershipPlan } from "../dynamo/types/membership_plan.ts";
import { formatRanges, listed } from "../text/format.ts";
import { isHealthy } from "./findings.ts";
import type { ClusterView } from "./health.ts";
import {
  type Asker,
  clauseAbout,
  SAVE_KEYS,
  sentences,
  Situation,
  storeExport,
} from "./situation.ts";

interface Change {
  readonly act: MembershipAct["kind"];
  /** The member that leaves, is removed or is replaced; null in a join. */
  readonly goes: NodeId | null;
  readonly lost?: MembershipPlan["lost"] | undefined;
  /** The nodes whose disks may have the only copies of writes after a forced change. */
  readonly atRisk?: readonly NodeId[] | undefined;
}

/**
 * Returns the risks of a change of the members. Each risk is one or more sentences, in lower case
 * at the start and without the last full stop.
 */
export function risksOf(view: ClusterView, asker: Asker, change: Change): string[] {
  const situation = new Situation(view, asker);
  const { act, goes } = change;
  const silent = situation.membersIn("down").filter((id) => id !== goes || act === "leave");
  return [
    goes !== null && destructionRisk(goes, change),
    goes !== null && missingDiskRisk(situation, goes, change),
    silent.length > 0 && `${clauseAbout(silent, "is down")}, and transfers may wait for that`,
  ].filter((risk) => risk !== false);
}

/** Returns what a forced removal or replacement can destroy, or false if it needs no force. */
function destructionRisk(goes: NodeId, { lost, atRisk }: Change): string | false {
  if (lost === undefined && atRisk === undefined) return false;
  return sentences(
    lost === undefined
      ? `this can destroy acknowledged writes: those that are only on ${listed(atRisk ?? [])}.`
      : `this destroys all keys of ${formatRanges(lost)}, of which ${goes} is the last owner, ` +
        "and can destroy the latest writes of its other ranges.",
    `If ${goes} can still start on its disk, do that instead, as it cannot once it is removed.`,
    `Otherwise first save what can be read of that disk, with \`${storeExport("./")}\``,
    "(FILE is its --kv)",
  );
}

/**
 * Returns a warning if the departing member may have the disk that would end a loss or a doubt, and
 * otherwise false.
 */
function missingDiskRisk({ losses }: Situation, goes: NodeId, { act }: Change): string | false {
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
 * Returns the advice for an import whose keys the cluster has changed since the export.
 * `--overwrite` is suggested only for a healthy cluster, and never for the export of a store: a
 * recovery imports files that are older than the surviving data, so an overwrite would undo correct
 * writes.
 */
export function overwriteAdvice(view: ClusterView, asker: Asker, isOfStore: boolean): string {
  const stays = "Those changes are newer than the file, and stay.";
  if (isOfStore || !isHealthy(view, asker)) return stays;
  return `${stays} Only if they were a mistake, save them with ` +
    `${new Situation(view, asker).admin(SAVE_KEYS)}, choose the ` +
    "keys with --key or --prefix, and add --overwrite. That brings deleted keys back, and " +
    "destroys the newer values of all chosen keys.";
}
