/**
 * The lines and the JSON field with which `admin status` describes the cluster's last restore.
 * Warnings about a restore come from the nodes instead.
 */
import {
  describeRestore,
  isChecked,
  isRecent,
  type RestoreReport,
} from "../../lib/health/restores.ts";
import type { NodeStatus } from "../../lib/node_api/routes.ts";
import { wrapped } from "./output.ts";

type RestoreStatus = Pick<NodeStatus, "restore" | "recovery">;

/**
 * Returns the report of the cluster's latest restore. Each member keeps the snapshot times of all
 * disks, so a member that is down leaves no gap. But a member may have learned of the restore from
 * an older release that passes no times on, so the report with the most times wins.
 */
export function lastRestoreOf(members: readonly RestoreStatus[]): RestoreReport | undefined {
  const dated = ({ disks = [] }: RestoreReport): number =>
    disks.filter(({ lastRanAt }) => lastRanAt !== null).length;
  // A node that is still waiting for a restore to finish is ignored, as it would report the
  // previous restore.
  return members.filter(({ recovery }) => recovery.restoring === undefined)
    .flatMap(({ restore }) => restore ?? [])
    .sort((a, b) => b.era - a.era || dated(b) - dated(a))[0];
}

/** Returns the field `restore` for the output of `status --json`. */
export function restoreField(restore: RestoreReport | undefined): object | null {
  if (restore === undefined) return null;
  const { name, at = null, disks = [] } = restore;
  return { name, at, disks, checked: isChecked(restore) };
}

/**
 * Returns the lines that describe the last restore. After a day, only the line with its name and
 * date remains.
 */
export function restoreLines(restore: RestoreReport | undefined, nowMs: number): string[] {
  if (restore === undefined) return [];
  const isOld = restore.at !== undefined && !isRecent(Date.parse(restore.at), nowMs);
  return describeRestore(restore).slice(0, isOld ? 1 : undefined).flatMap((line) => wrapped(line));
}
