/**
 * Builds the `admin import` command that *rolls forward*, which means that it brings back the
 * writes that a restore has undone, and the advice on when to run that command.
 */
import { resolve } from "node:path";
import { commandLine } from "../../../lib/text/command.ts";
import { operatingSystem } from "../../../nodes/system/operating_system.ts";
import { type Head, headAt } from "./file_format.ts";
import { keptFilesOf } from "./files.ts";
import {
  type AbandonedRestore,
  abandonedRestoreOf,
  type MemberHistory,
  snapshotsTimeOf,
} from "./restores.ts";

export interface ImportTarget {
  readonly members: readonly MemberHistory[];
  /**
   * The URLs at which an import reaches the cluster. `flags` holds its other flags, each followed
   * by a file.
   */
  readonly urls: readonly string[];
  readonly flags: readonly string[];
}

export interface Importable {
  readonly head: Head;
  readonly madeAt: string;
}

/**
 * Returns the command that imports `file`, and advice on when to run it. The advice contains the
 * command, and completes a sentence that begins "that file".
 */
export function rollForward(
  file: string,
  { head, madeAt }: Importable,
  { members, urls, flags }: ImportTarget,
): { command: string; advice: string } {
  const abandoned = abandonedRestoreOf(head, members);
  const since = abandoned === undefined ? [] : ["--since", abandoned.since];
  // Paths are made absolute, as the operator may read the command in a mail from cron and run it in
  // another directory.
  const paths = flags.map((word, i) => i % 2 === 0 ? word : resolve(word));
  const words = [
    "admin",
    "import",
    "--in",
    file,
    ...since,
    "--url",
    urls.join() || "URL",
    ...paths,
  ];
  const command = commandLine(words.map(operatingSystem().shellWord).join(" "));
  const advice = abandoned === undefined
    ? `is from ${madeAt}. If the disks have gone back to before that time, and you did not mean ` +
      `to undo those changes, roll forward with \`${command}\`. A file that is older than the ` +
      "disks only brings deleted keys back"
    : adviceAfter(abandoned, command);
  return { command, advice };
}

function adviceAfter({ name, at, since }: AbandonedRestore, command: string): string {
  const choice = since === at
    ? "That takes only the changes since that restore. If you had rolled it forward, give the " +
      "time of the snapshots to --since"
    : "That takes all changes since the snapshots. If you meant to undo those from before that " +
      `restore, give --since ${at}`;
  return `comes from the restore '${name}', which the cluster has given up, so its older keys may ` +
    `be deleted ones. To leave those out, roll forward with \`${command}\`. ${choice}`;
}

/**
 * Returns a warning for each file that earlier exports have kept beside `path`, unless the file is
 * known to be older than the snapshots. After a second restore, a file that was kept at the first
 * may still have the only copy of some writes.
 */
export async function adviceOnKeptFiles(path: string, target: ImportTarget): Promise<string[]> {
  const snapshotsAt = snapshotsTimeOf(target.members) ?? "";
  const warnings: string[] = [];
  for (const file of await keptFilesOf(path)) {
    const head = await headAt(file);
    // The export of a single store is skipped, as its head does not show the age of its data.
    if (head === undefined || head.source !== undefined || head.startedAt <= snapshotsAt) continue;
    if (!target.members.some(({ clusterId }) => (head.clusterId ?? clusterId) === clusterId)) {
      continue;
    }
    const { advice } = rollForward(file, { head, madeAt: head.startedAt }, target);
    warnings.push(`an earlier export has kept ${file}. That file ${advice}`);
  }
  return warnings;
}
