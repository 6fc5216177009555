/** `admin import`: checks a whole export, and then merges its keys into a cluster. */
import { asFailure, ClusterError } from "../../../cluster/client/cluster_error.ts";
import { valueBytes } from "../../../lib/dynamo/versions/value_bytes.ts";
import { formatShare, plural } from "../../../lib/text/format.ts";
import type { KeyVersions } from "../../../nodes/backup/messages.ts";
import { showProgress } from "../../progress.ts";
import type { Access } from "../access.ts";
import { log, report } from "../output.ts";
import { type End, ExportReader, type Head, SETTINGS } from "./file_format.ts";
import { type Input, openInput } from "./files.ts";
import { OwnerWriter } from "./owner_writer.ts";

const BATCH_RECORDS = 500;
const BATCH_CHARACTERS = 1_048_576;
/** While owners commit one batch, the next ones are read and sent. */
const BATCHES_AT_ONCE = 3;

type Settings = ReturnType<typeof SETTINGS.parse>;

export async function importCluster(access: Access, flags: { in: string }): Promise<number> {
  const settings = SETTINGS.parse((await access.members()).reached[0].status.config);
  using input = await openInput(flags.in);
  const { keys, unreachable } = await check(input, settings).catch(adding("Nothing was written"));
  if (unreachable.length > 0) log(`warning: the export was made without ${unreachable.join(", ")}`);
  // The members are asked again, as a large input takes long to arrive and to check.
  const writer = new OwnerWriter(access, await access.members(), settings.mode);
  await send(input, writer, keys)
    .catch(adding("The import is incomplete: remove the cause and run it again"));
  for (const [id, { keys, reason }] of writer.behind) {
    log(`warning: ${id} lacks ${plural(keys, "key")} until it is repaired: ${reason}`);
  }
  const result = { keys, behind: [...writer.behind.keys()].sort() };
  report(access.isJson, result, [`Imported ${plural(keys, "key")}.`]);
  return 0;
}

function adding(sentence: string): (error: unknown) => never {
  return (error) => {
    const { message, kind } = asFailure(error);
    throw new ClusterError(kind, `${message}. ${sentence}`);
  };
}

async function check(input: Input, target: Settings): Promise<End> {
  const reader = new ExportReader(input.name);
  let mismatch: string | null = null;
  let keys = 0;
  for await (const lines of reader.records(input.chunks())) {
    for (const { record } of lines) {
      mismatch ??= siblingMismatch(record, reader.head as Head, target);
    }
    keys += lines.length;
    showProgress(`checking: ${plural(keys, "key")}`);
  }
  const { mode } = reader.head as Head;
  if (mode !== target.mode) {
    mismatch = `${input.name} has the version mode ${mode}, and the cluster has ${target.mode}: ` +
      `import it into a cluster that was created with --mode ${mode}`;
  }
  if (mismatch !== null) throw new ClusterError("refused", mismatch);
  return reader.end as End;
}

/**
 * Merges between replicas can take a key past its own cluster's limits. Such a key must not keep a backup
 * from being restored, so only a lower limit refuses it.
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

async function send(input: Input, writer: OwnerWriter, total: number): Promise<void> {
  const batches = batchesOf(input);
  let written = 0;
  // The first failure ends the generator, and with it the other loops.
  const loop = async () => {
    for await (const batch of batches) {
      await writer.write(batch);
      written += batch.length;
      showProgress(`importing: ${formatShare(written / total)}, ${plural(written, "key")}`);
    }
  };
  await Promise.all(Array.from({ length: BATCHES_AT_ONCE }, loop));
}

async function* batchesOf(input: Input): AsyncGenerator<KeyVersions[]> {
  let batch: KeyVersions[] = [];
  let characters = 0;
  for await (const lines of new ExportReader(input.name).records(input.chunks())) {
    for (const { record, length } of lines) {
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
