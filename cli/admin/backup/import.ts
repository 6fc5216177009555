/** `admin import`: validates an export to its end, and then merges its keys into a cluster. */
import { asFailure, ClusterError } from "../../../cluster/client/cluster_error.ts";
import { survey } from "../../../cluster/client/loss.ts";
import type { Members } from "../../../cluster/client/members.ts";
import { valueBytes } from "../../../lib/dynamo/versions/value_bytes.ts";
import { overwriteAdvice, OVERWRITING_A_LOSS } from "../../../lib/health/risks.ts";
import { startsOf } from "../../../lib/health/losses.ts";
import { formatCount, formatDuration, formatShare, plural } from "../../../lib/text/format.ts";
import type { KeyVersions } from "../../../nodes/backup/messages.ts";
import { showProgress } from "../../progress.ts";
import { type Access, EXIT_UNWELL } from "../access.ts";
import { askerOf, findingLines, graveFindings } from "../findings.ts";
import { log, report, wrapped } from "../output.ts";
import { type End, ExportReader, type Head, SETTINGS } from "./file_format.ts";
import { type Input, openInput } from "./files.ts";
import { gapWarnings } from "./gaps.ts";
import { Importer, type ImportOptions } from "./importer.ts";
import { KeyChoice } from "./key_choice.ts";
import { OwnerClient } from "./owner_client.ts";
import { mayHaveReapedSince, RangeChoice } from "./range_choice.ts";
import { abandonedRestoreOf } from "./restores.ts";

const BATCH_RECORDS = 500;
const BATCH_CHARACTERS = 1_048_576;
/**
 * The number of batches in flight. While the owners commit one batch, the next ones are read and
 * sent.
 */
const BATCHES_AT_ONCE = 3;

type Settings = ReturnType<typeof SETTINGS.parse>;

interface ImportFlags extends ImportOptions {
  readonly in: string;
  readonly key?: readonly string[];
  readonly prefix?: readonly string[];
  /** The time of `--since`, in milliseconds since 1970. */
  readonly since?: number;
  readonly onlyLost?: boolean;
}

interface CheckedFile {
  readonly head: Head;
  readonly end: End;
  /** The number of keys in the file that `--key`, `--prefix` and `--since` select. */
  readonly keys: number;
  /** The number of keys that match `--key` and `--prefix`, but are too old for `--since`. */
  readonly older: number;
}

export async function importCluster(access: Access, flags: ImportFlags): Promise<number> {
  const settings = SETTINGS.parse((await access.members()).reached[0].status.config);
  using input = await openInput(flags.in);
  const choice = new KeyChoice(flags.key, flags.prefix, flags.since);
  const file = await check(input, settings, choice).catch(appendingToError("Nothing was written"));
  const { unreachable } = file.end;
  // The members are asked again, as a large input takes long to arrive and to check.
  const found = await survey(access, await access.members());
  const { cluster } = found;
  const advice = findingLines(graveFindings(access, found));
  const asker = askerOf(access, found);
  const tooOld = ageWarnings(file, cluster, flags);
  const isOutdated = tooOld.length > 0 &&
    mayHaveReapedSince(file.head, cluster.reached.map(({ status }) => status));
  const ranges = flags.onlyLost ? new RangeChoice(found.view, asker, isOutdated) : null;
  warn(
    ...flags.overwrite && startsOf(found.losses).length > 0 ? [OVERWRITING_A_LOSS] : [],
    ...unreachable.length > 0 ? [`the export was made without ${unreachable.join(", ")}`] : [],
    ...gapWarnings(file.end),
    ...choice.unmatched.map((flag) => `no key in ${input.name} matches ${flag}`),
    ...flags.overwrite ? [] : tooOld,
    ...flags.since === undefined ? restoreWarnings(file.head, cluster) : [],
  );
  const owners = new OwnerClient(access, cluster, settings.mode);
  const importer = new Importer(owners, settings.mode, flags);
  const state = flags.dryRun ? "Nothing was written" : "The import is incomplete";
  await send(batchesOf(input, choice), ranges, importer, file.keys).catch((error) => {
    if (advice.length > 0) log(...advice.slice(1), "");
    return appendingToError(`${state}: remove the cause and run it again`)(error);
  });
  warn(
    ...[...owners.unread].map(([id, reason]) =>
      `${id} was not read (${reason}): a version that only it has is not counted` +
      (flags.overwrite ? " or overwritten" : "")
    ),
    ...[...owners.behind].map(([id, { keys, reason }]) =>
      `${id} lacks ${plural(keys, "key")} until it is repaired: ${reason}`
    ),
  );
  const keys = file.keys - (ranges?.counts.skipped ?? 0);
  const behind = [...owners.behind.keys()].sort();
  const older = flags.since === undefined ? undefined : file.older;
  const result = { keys, behind, ...importer.counts, ...ranges?.counts, older };
  const overwrite = overwriteAdvice(found.view, asker, file.end.store !== undefined);
  const leftOut = older
    ? [`Left out ${plural(older, "key")} from before the time of --since.`]
    : [];
  const notes = [...leftOut, ...ranges?.notes ?? [], ...notesOn(importer, overwrite)]
    .flatMap((note) => wrapped(note)).concat(advice);
  if (access.isJson) log(...notes);
  report(access.isJson, result, [...summaryOf(importer, keys, flags), ...notes]);
  return ranges?.counts.undecidedRanges ? EXIT_UNWELL : 0;
}

function warn(...warnings: readonly string[]): void {
  log(...warnings.map((warning) => `warning: ${warning}`));
}

/**
 * Warns if the export is older than the grace time of tombstones. A key that was deleted after the
 * export may then have lost its tombstone, and the import would bring the key back.
 */
function ageWarnings(
  { head, end }: CheckedFile,
  { reached }: Members,
  { onlyLost }: ImportFlags,
): string[] {
  const reaping = reached.map(({ status }) => status.config)
    .filter(({ reapIntervalMs }) => reapIntervalMs !== 0);
  const graceMs = Math.min(...reaping.map(({ tombstoneGraceMs }) => tombstoneGraceMs));
  const ageMs = Date.now() - Date.parse(end.store?.lastWriteAt ?? head.startedAt);
  if (!(ageMs >= graceMs)) return [];
  return [
    `the file's data is ${formatDuration(ageMs)} old, and the cluster may forget a delete after ` +
    `${formatDuration(graceMs)} (tombstoneGraceMs): keys that were deleted since can come back` +
    (onlyLost
      ? " in lost ranges"
      : ". --dry-run counts them as added, and --only-lost, --key and --prefix limit the import"),
  ];
}

function restoreWarnings(head: Head, { reached }: Members): string[] {
  const abandoned = abandonedRestoreOf(head, reached.map(({ status }) => status));
  if (abandoned === undefined) return [];
  return [
    `the file comes from the restore '${abandoned.name}', which the cluster has given up: deleted ` +
    `keys can come back. --since ${abandoned.since} leaves the older keys out`,
  ];
}

function summaryOf({ counts }: Importer, keys: number, flags: ImportFlags): string[] {
  const { added, unchanged, superseded, overwritten } = counts;
  const part = superseded === 0 ? "" : `${formatCount(keys - superseded)} of `;
  const taken = `${part}${plural(keys, "key")}`;
  return [
    flags.dryRun ? `Dry run: would import ${taken}. Nothing was written.` : `Imported ${taken}.`,
    `${formatCount(added)} added` +
    (flags.overwrite ? ` (${formatCount(overwritten)} over other versions)` : "") +
    `, ${formatCount(unchanged)} unchanged, ${formatCount(superseded)} superseded.`,
  ];
}

/**
 * Returns the notes that explain the import's counts, and say how to get superseded values back.
 */
function notesOn({ counts, deletes, recreated, example }: Importer, overwrite: string): string[] {
  return [
    deletes > 0 && `The added keys include ${plural(deletes, "key")} that the file has as deleted.`,
    recreated > 0 &&
    `The cluster has a newer value for ${plural(recreated, "key")} that the file has as deleted. ` +
      "Such a value stays, even with --overwrite.",
    example !== null &&
    `Not restored: ${plural(counts.superseded - recreated, "key")} that the cluster has deleted ` +
      `or changed since, such as '${example}'. ${overwrite}`,
  ].filter((note) => note !== false);
}

function appendingToError(sentence: string): (error: unknown) => never {
  return (error) => {
    const { message, kind } = asFailure(error);
    throw new ClusterError(kind, `${message}. ${sentence}`);
  };
}

async function check(input: Input, target: Settings, choice: KeyChoice): Promise<CheckedFile> {
  const reader = new ExportReader(input.name);
  let mismatch: string | null = null;
  let keys = 0;
  let older = 0;
  for await (const lines of reader.records(input.chunks())) {
    for (const { record } of lines) {
      if (!choice.takes(record)) {
        if (choice.matches(record.key)) older++;
        continue;
      }
      keys++;
      mismatch ??= siblingMismatch(record, reader.head as Head, target);
    }
    showProgress(`checking: ${plural(keys, "key")}`);
  }
  const { mode } = reader.head as Head;
  if (mode !== target.mode) {
    mismatch = `${input.name} has the version mode ${mode}, and the cluster has ${target.mode}: ` +
      `import it into a cluster that was created with --mode ${mode}`;
  }
  if (keys + older === 0 && choice.unmatched.length > 0) {
    mismatch ??= `no key in ${input.name} matches ${choice.unmatched.join(" or ")}`;
  }
  if (mismatch !== null) throw new ClusterError("refused", mismatch);
  return { head: reader.head as Head, end: reader.end as End, keys, older };
}

/**
 * Returns why the key's siblings are too many or too large for the target cluster, or null if the
 * key may be imported. Merges between replicas can take a key past the limits of its own cluster.
 * Such a key must not block the import of a backup, so it is refused only if the target's limit is
 * lower than the source's.
 */
function siblingMismatch(
  { key, siblings }: KeyVersions,
  source: Settings,
  target: Settings,
): string | null {
  if (siblings.length === 1) return null;
  const sizes = [
    ["siblingsMax", siblings.length, "siblings"],
    ["siblingBytesMax", valueBytes(siblings), "bytes of siblings"],
  ] as const;
  for (const [limit, size, unit] of sizes) {
    if (size <= target[limit] || target[limit] >= source[limit]) continue;
    return `'${key}' has ${size} ${unit}, and the cluster's ${limit} is ${target[limit]}: raise ` +
      "that setting, or merge the siblings and export again";
  }
  return null;
}

async function send(
  batches: AsyncGenerator<KeyVersions[]>,
  ranges: RangeChoice | null,
  importer: Importer,
  total: number,
): Promise<void> {
  let written = 0;
  // All loops share the generator `batches`. The first failure closes it, which ends the other
  // loops too.
  const loop = async () => {
    for await (const batch of batches) {
      const due = batch.filter(({ key }) => ranges?.takes(key) ?? true);
      if (due.length > 0) await importer.take(due);
      written += batch.length;
      showProgress(`importing: ${formatShare(written / total)}, ${plural(written, "key")}`);
    }
  };
  await Promise.all(Array.from({ length: BATCHES_AT_ONCE }, loop));
}

async function* batchesOf(input: Input, choice: KeyChoice): AsyncGenerator<KeyVersions[]> {
  let batch: KeyVersions[] = [];
  let characters = 0;
  for await (const lines of new ExportReader(input.name).records(input.chunks())) {
    for (const { record, length } of lines) {
      if (!choice.takes(record)) continue;
      const isFull = batch.length === BATCH_RECORDS || characters + length > BATCH_CHARACTERS;
      if (isFull && batch.length > 0) {
        yield batch;
        batch = [];
        characters = 0;
      }
      batch.push(record);
      characters += length;
    }
  }
  if (batch.length > 0) yield batch;
}
