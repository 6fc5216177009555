/** Where an export stands among a cluster's restores from snapshots. */
import { isChecked, type RestoreReport } from "../../../lib/health/restores.ts";
import type { NodeStatus } from "../../../lib/node_api/routes.ts";
import type { Head } from "./file_format.ts";

/** A restore skips at least this many eras (`lib/dynamo/recovery/restore.ts`). */
const RESTORE_SKIPS_MIN = 1_000_000;
/** Reaping alone never gets this far. The era of a restore is a time in microseconds, and does. */
const RESTORED_ERA_MIN = 1e12;

/** What a member, or a store, tells of its cluster's past. */
export interface MemberHistory extends Pick<NodeStatus, "clusterId" | "reapingEra"> {
  readonly restore?: RestoreReport | undefined;
}

/** The field `restore` of an export's head. Release 0.5.0 did not date its restores, so they get none. */
export function restoreMark(restore: RestoreReport | undefined): Head["restore"] {
  return restore?.at === undefined ? undefined : { name: restore.name, at: restore.at };
}

/** Releases without `reapingEra` had no restores, so their files are from before every restore. */
export function wasRestoredSince(
  era: number | undefined,
  members: readonly MemberHistory[],
): boolean {
  return members.some(({ restore, reapingEra = 0 }) =>
    restore !== undefined
      ? restore.era > (era ?? 0)
      // A node of release 0.5.0 does not name its restores, but its era shows them.
      : reapingEra >= Math.max(RESTORED_ERA_MIN, (era ?? 0) + RESTORE_SKIPS_MIN)
  );
}

/** When the oldest snapshot of the last restore was taken. Undefined unless each had a time. */
export function snapshotsTimeOf(members: readonly MemberHistory[]): string | undefined {
  return members.flatMap(({ restore }) => restore && isChecked(restore) ? restore.disks ?? [] : [])
    .flatMap(({ lastRanAt }) => lastRanAt ?? []).sort()[0];
}

export interface AbandonedRestore {
  readonly name: string;
  readonly at: string;
  /**
   * The time from which the file's versions are news: that of the present snapshots, as the file may
   * have been rolled forward from them. It is `at` if that time is unknown or later.
   */
  readonly since: string;
}

/**
 * The restore that the file comes from, if the cluster has given it up for another. For example:
 *
 * 1. An operator restores Monday's snapshots by mistake, and an export runs.
 * 2. The operator restores Tuesday's snapshots.
 *
 * That file is later than Tuesday, but does not continue it. It lacks Tuesday's writes, and has the keys
 * that were deleted then. Only its versions from after Tuesday's snapshots are news.
 */
export function abandonedRestoreOf(
  { restore: mark, reapingEra = 0 }: Head,
  members: readonly MemberHistory[],
): AbandonedRestore | undefined {
  if (mark === undefined) return undefined;
  const isAbandoned = members.some(({ restore }) =>
    restore !== undefined && restore.era > reapingEra && !restore.earlierNames.includes(mark.name)
  );
  if (!isAbandoned) return undefined;
  const snapshotsAt = snapshotsTimeOf(members) ?? mark.at;
  return { ...mark, since: snapshotsAt < mark.at ? snapshotsAt : mark.at };
}
