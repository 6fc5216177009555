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
import { ClusterError } from "../../../cluster/client/cluster_error.ts";
import { versioning } from "../../../lib/dynamo/versions/versions.ts";
import { plural } from "../../../lib/text/format.ts";
import { type Differences, differencesOf, ExportCursor } from "./differences.ts";
import { type End, type Head, headAt } from "./file_format.ts";
import { identityAt, keepFile } from "./files.ts";
import { mayHaveReapedSince } from "./range_choice.ts";
import { abandonedRestoreOf, wasRestoredSince } from "./restores.ts";
import {
  adviceOnKeptFiles,
  type Importable,
  type ImportTarget,
  rollForward,
} from "./roll_forward.ts";

/** What was exported, as it is at the end of the export. */
export interface Origin extends ImportTarget {
  /** How long the cluster keeps a tombstone at least. Absent for a store. */
  readonly graceMs?: number;
}

/** Why the earlier file must stay. */
export interface Reason {
  /** Continues "the earlier FILE". */
  readonly text: string;
  /** The file's head, and the time of its data. Set only if an import would change a key. */
  readonly importable?: Importable;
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

/**
 * Gives the earlier file a second name if it has something that the new export at `draft` lacks.
 * `known` is a reason to keep the file whatever that comparison shows.
 */
export async function keepIfNeeded(
  { out, path, identity }: EarlierFile,
  draft: string,
  origin: Origin,
  known: Reason | undefined,
): Promise<EarlierReport> {
  const found = await reasonToKeep(path, draft, origin);
  const head = await headAt(path);
  const isFromBeforeRestore = wasRestoredSince(head?.reapingEra, origin.members);
  // An export that ran beside this one may have read some keys later, although no disk has gone back.
  const isOvertaken = identityAt(path) !== identity && head !== undefined && !isFromBeforeRestore;
  const reason = isOvertaken ? known : found ?? known;
  const others = isFromBeforeRestore ? await adviceOnKeptFiles(path, origin) : [];
  if (reason === undefined) {
    const overtaken = `another export has written ${out} meanwhile, and this one replaces it`;
    return { warnings: isOvertaken ? [overtaken] : others };
  }
  const report = keptReport(out, await keepFile(path), reason, origin);
  return { ...report, warnings: [...report.warnings, ...others] };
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
  // A key that the file lacks was deleted only if the file continues the snapshots, and has all keys.
  const revived = isWhole && !abandonedRestoreOf(head, origin.members) ? found.revived : 0;
  if (lacking + revived === 0) return null;
  const changes = `has writes or deletes of ${
    plural(lacking + revived, "key")
  } that this export lacks`;
  return {
    text: isRestored
      ? `is from before a restore, ${changes}`
      : `${changes}, as if older disks had been put back`,
    ...lacking > 0 && { importable: { head, madeAt: timeOf(head, end) } },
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
  { text, importable, revived }: Reason,
  origin: Origin,
): EarlierReport {
  const forward = importable && rollForward(file, importable, origin);
  const warnings = [`the earlier ${out} ${text}, and is kept as ${file}`];
  if (forward !== undefined) warnings.push(`that file ${forward.advice}`);
  if (revived !== undefined) {
    const keys = plural(revived.keys, "older key");
    warnings.push(
      `the cluster has ${keys} that the kept file lacks, such as '${revived.example}'. No import ` +
        "removes such keys. If they had been deleted, and you have not restored to get them back, " +
        'see "Keys that are back" in docs/backup.md',
    );
  }
  const kept = {
    file,
    ...forward !== undefined && { rollForward: forward.command },
    ...revived !== undefined && { revivedKeys: revived.keys },
  };
  return { kept, warnings };
}

/** A store may have stopped long before it was exported. */
function timeOf(head: Head, end: End): string {
  return end.store?.lastWriteAt ?? head.startedAt;
}
