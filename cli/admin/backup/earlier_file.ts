/**
 * Decides whether an export may destroy the file that it replaces.
 *
 * Snapshots are taken at night, and an export at noon. After a restore, that file has the only copy of
 * the morning's writes, and the next export would replace it. So the two files are compared, and the
 * earlier one is kept if it has something that the new one lacks.
 *
 * But a cluster also forgets on purpose. A key that was deleted and reaped is absent, just as one that
 * a restore has undone. So a difference counts only if there was a restore since the earlier file, or
 * if reaping cannot explain it. The second rule finds restores that left no mark, as when `--restored`
 * was forgotten.
 */
import { resolve } from "node:path";
import { ClusterError } from "../../../cluster/client/cluster_error.ts";
import { versioning } from "../../../lib/dynamo/versions/versions.ts";
import type { NodeStatus } from "../../../lib/node_api/routes.ts";
import { commandLine } from "../../../lib/text/command.ts";
import { plural } from "../../../lib/text/format.ts";
import { operatingSystem } from "../../../nodes/system/operating_system.ts";
import { type Differences, differencesOf, ExportCursor } from "./differences.ts";
import { type End, type Head, headAt } from "./file_format.ts";
import { identityAt, keepFile } from "./files.ts";
import { mayHaveReapedSince } from "./range_choice.ts";

/** A restore skips at least this many eras (`lib/dynamo/recovery/restore.ts`). */
const RESTORE_SKIPS_MIN = 1_000_000;
/** Reaping alone never gets this far. The era of a restore is a time in microseconds, and does. */
const RESTORED_ERA_MIN = 1e12;

type Member = Pick<NodeStatus, "clusterId" | "reapingEra"> & {
  readonly restore?: { readonly era: number } | undefined;
};

/** What was exported, as it is at the end of the export. */
export interface Origin {
  readonly members: readonly Member[];
  /** How long the cluster keeps a tombstone at least. Absent for a store. */
  readonly graceMs?: number;
  /** How an import reaches the cluster: its URLs, and pairs of a flag and a file. */
  readonly urls: readonly string[];
  readonly flags: readonly string[];
}

/** Why the earlier file must stay. */
export interface Reason {
  /** Continues "the earlier FILE". */
  readonly text: string;
  /** The time of the file's data. Set only if an import of the file would change a key. */
  readonly madeAt?: string;
  /** The keys that are back, and of whose deletes the file has no tombstone. */
  readonly revived?: { readonly keys: number; readonly example: string };
}

/** The field `kept` of `--json`. */
export interface Kept {
  readonly file: string;
  readonly rollForward?: string;
  readonly revivedKeys?: number;
}

export interface EarlierReport {
  readonly kept?: Kept;
  readonly warnings: readonly string[];
}

interface EarlierFile {
  /** The name that the user gave, and the real path behind it. */
  readonly out: string;
  readonly path: string;
  /** Which file had that name when the export began. */
  readonly identity: string | null;
}

/** Releases without `reapingEra` had no restores, so their files are from before every restore. */
export function wasRestoredSince(era: number | undefined, members: readonly Member[]): boolean {
  return members.some(({ restore, reapingEra = 0 }) =>
    restore !== undefined
      ? restore.era > (era ?? 0)
      // A node of release 0.5.0 does not name its restores, but its era shows them.
      : reapingEra >= Math.max(RESTORED_ERA_MIN, (era ?? 0) + RESTORE_SKIPS_MIN)
  );
}

/** Gives the earlier file a second name if its comparison with `draft`, or else `known`, is a reason. */
export async function keepIfNeeded(
  { out, path, identity }: EarlierFile,
  draft: string,
  origin: Origin,
  known: Reason | undefined,
): Promise<EarlierReport> {
  const found = await reasonToKeep(path, draft, origin);
  // An export that ran beside this one may have read some keys later, although no disk has gone back.
  const isOvertaken = identityAt(path) !== identity && await isPresentExport(path, origin);
  const reason = isOvertaken ? known : found ?? known;
  if (reason !== undefined) return keptReport(out, await keepFile(path), reason, origin);
  const overtaken = `another export has written ${out} meanwhile, and this one replaces it`;
  return { warnings: isOvertaken ? [overtaken] : [] };
}

/** True if the file is an export, and no restore has come after it. */
async function isPresentExport(path: string, { members }: Origin): Promise<boolean> {
  const head = await headAt(path);
  return head !== undefined && !wasRestoredSince(head.reapingEra, members);
}

/** Null if the export at `draft` may replace the file at `path`. */
async function reasonToKeep(
  path: string,
  draft: string,
  origin: Origin,
): Promise<Reason | null> {
  await using earlier = new ExportCursor(path);
  await using later = new ExportCursor(draft);
  try {
    await earlier.step();
    await later.step();
    // No restore changes the mode, so this file is of another cluster.
    if (earlier.head?.mode !== later.head?.mode) return null;
    const found = await differencesOf(earlier, later);
    return judge(found, earlier.head as Head, earlier.end as End, origin);
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    // A file without a head may be a compressed or damaged export, but nothing tells its age.
    if (earlier.head === null && !wasRestoredSince(0, origin.members)) return null;
    return { text: `cannot be compared with this export (${error.message})` };
  }
}

function judge(found: Differences, head: Head, end: End, origin: Origin): Reason | null {
  const isRestored = wasRestoredSince(head.reapingEra, origin.members);
  if (!isRestored && !hasGoneBack(found, head, end, origin)) return null;
  const lacking = found.older + found.absent + found.unrelated;
  const isWhole = end.store === undefined && end.unreachable.length === 0 &&
    !end.missingRanges?.length;
  const revived = isWhole ? found.revived : 0;
  if (lacking + revived === 0) return null;
  const changes = `has writes or deletes of ${
    plural(lacking + revived, "key")
  } that this export lacks`;
  return {
    text: isRestored
      ? `is from before a restore, ${changes}`
      : `${changes}, as if older disks had been put back`,
    ...lacking > 0 && { madeAt: timeOf(head, end) },
    ...revived > 0 && { revived: { keys: revived, example: found.revivedExample as string } },
  };
}

/** True if no ordinary work leads from the earlier file to the later one. */
function hasGoneBack(found: Differences, head: Head, end: End, origin: Origin): boolean {
  const { members, graceMs } = origin;
  if (found.older > 0) return true;
  // A store also gives keys away, when it delivers hints and when ranges move.
  if (graceMs === undefined) return false;
  // A file of another cluster has a warning of its own, and says nothing about this one's past.
  if (members.every(({ clusterId }) => (head.clusterId ?? clusterId) !== clusterId)) return false;
  if (!mayHaveReapedSince(head, members)) {
    // A truncated vector clock makes a value look unrelated to the one that has replaced it.
    return found.absent > 0 || (found.unrelated > 0 && versioning(head.mode).isExact);
  }
  // A key that was deleted after the earlier export has a tombstone for the grace time.
  const ageMs = Date.now() - Date.parse(timeOf(head, end));
  return found.absent > 0 && ageMs < graceMs;
}

/** What to tell of the earlier `out`, which has got the name `file`. */
function keptReport(
  out: string,
  file: string,
  { text, madeAt, revived }: Reason,
  { urls, flags }: Origin,
): EarlierReport {
  // The command may be read in a mail from cron, and run in another directory.
  const paths = flags.map((word, i) => i % 2 === 0 ? word : resolve(word));
  const words = ["admin", "import", "--in", file, "--url", urls.join() || "URL", ...paths];
  const rollForward = commandLine(words.map(operatingSystem().shellWord).join(" "));
  const warnings = [`the earlier ${out} ${text}, and is kept as ${file}`];
  if (madeAt !== undefined) {
    warnings.push(
      `that file is from ${madeAt}. If the disks have gone back to before that time, roll forward ` +
        `with \`${rollForward}\`. Otherwise an import only brings deleted keys back`,
    );
  }
  if (revived !== undefined) {
    warnings.push(
      `no import deletes ${
        plural(revived.keys, "key")
      } that the cluster had deleted and forgotten ` +
        `before that file was made, such as '${revived.example}'. Delete such keys again`,
    );
  }
  const kept = {
    file,
    ...madeAt !== undefined && { rollForward },
    ...revived !== undefined && { revivedKeys: revived.keys },
  };
  return { kept, warnings };
}

/** A store may have stopped long before it was exported. */
function timeOf(head: Head, end: End): string {
  return end.store?.lastWriteAt ?? head.startedAt;
}
