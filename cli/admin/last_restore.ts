/** What `admin status` says of the cluster's last restore. Its warnings come from the nodes. */
import { accountOf, isChecked, isRecent, type RestoreReport } from "../../lib/health/restores.ts";
import type { NodeStatus } from "../../lib/node_api/routes.ts";
import { wrapped } from "./output.ts";

type Told = Pick<NodeStatus, "restore" | "recovery">;

/**
 * Each member keeps the times of all disks, so one that is down leaves no gap. But a member may have
 * learned of the restore from a release that passes no times on, so the fullest report counts.
 */
export function lastRestoreOf(members: readonly Told[]): RestoreReport | undefined {
  const dated = ({ disks = [] }: RestoreReport): number =>
    disks.filter(({ lastRanAt }) => lastRanAt !== null).length;
  // A node that waits for a restore would tell of the one before it.
  return members.filter(({ recovery }) => recovery.restoring === undefined)
    .flatMap(({ restore }) => restore ?? [])
    .sort((a, b) => b.era - a.era || dated(b) - dated(a))[0];
}

/** The field `restore` of `--json`. */
export function restoreField(restore: RestoreReport | undefined): object | null {
  if (restore === undefined) return null;
  const { name, at = null, disks = [] } = restore;
  return { name, at, disks, checked: isChecked(restore) };
}

/** After a day, only the name and the date remain. */
export function restoreLines(restore: RestoreReport | undefined, nowMs: number): string[] {
  if (restore === undefined) return [];
  const isOld = restore.at !== undefined && !isRecent(Date.parse(restore.at), nowMs);
  return accountOf(restore).slice(0, isOld ? 1 : undefined).flatMap((line) => wrapped(line));
}
