/** Works out whether an export was made before or after a cluster's restores from snapshots. */
import { isChecked, type RestoreReport } from "../../../lib/health/restores.ts";
import type { Head } from "./file_format.ts";

/** A cluster's past as a member reports it. */
interface MemberHistory {
  readonly restore?: RestoreReport | undefined;
}

/**
 * Returns the field `restore` for an export's head. A restore by release 0.5.0 has no date, and
 * gets no such field.
 */
export function restoreMark(restore: RestoreReport | undefined): Head["restore"] {
  return restore?.at === undefined ? undefined : { name: restore.name, at: restore.at };
}

/** True if the cluster was restored after it was in `era`. */
export function wasRestoredSince(era: number, members: readonly MemberHistory[]): boolean {
  return members.some(({ restore }) => restore !== undefined && restore.era > era);
}

/**
 * Returns the time of the oldest snapshot in the last restore, or undefined unless every snapshot
 * had a time.
 */
function snapshotsTimeOf(members: readonly MemberHistory[]): string | undefined {
  return members.flatMap(({ restore }) => restore && isChecked(restore) ? restore.disks ?? [] : [])
    .flatMap(({ lastRanAt }) => lastRanAt ?? []).sort()[0];
}

interface AbandonedRestore {
  readonly name: string;
  readonly at: string;
  /**
   * The time to give to `--since`: only the file's versions from then on are worth importing. It is
   * the time of the snapshots that the cluster now runs on, as the abandoned restore may have been
   * rolled forward from there. It equals `at` if the snapshots' time is unknown or later.
   */
  readonly since: string;
}

/**
 * Returns the restore that an export comes from, if the cluster has since abandoned that restore
 * for another. For example:
 *
 * 1. An operator restores Monday's snapshots by mistake, and an export runs.
 * 2. The operator restores Tuesday's snapshots.
 *
 * The export is newer than Tuesday's snapshots, but does not descend from them. It lacks Tuesday's
 * writes, and still has the keys that were deleted on Tuesday. Only its versions from after
 * Tuesday's snapshots are worth importing.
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
