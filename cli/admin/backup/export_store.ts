/** `admin export --store`: exports the file of a stopped node. */
import { ClusterError } from "../../../cluster/client/cluster_error.ts";
import { clusterConfig } from "../../../lib/dynamo/types/config.ts";
import type { KeyPlace } from "../../../lib/dynamo/types/records.ts";
import { reportOf } from "../../../lib/health/restores.ts";
import { plural } from "../../../lib/text/format.ts";
import type { KeyVersions } from "../../../nodes/backup/messages.ts";
import { readMemory, readOrigin } from "../../../nodes/process/disk_memory.ts";
import { exists } from "../../../nodes/storage/disk/kv_file.ts";
import { openCopy } from "../../../nodes/storage/store_copy.ts";
import { type RecordStore, StorageError } from "../../../nodes/storage/storage.ts";
import { scratchDirectory } from "../../../nodes/system/scratch.ts";
import { type ExportFlags, writeExport } from "./export.ts";
import { type Gaps, SETTINGS } from "./file_format.ts";
import { checkOutput, failing, inTemporaryPlace, temporary } from "./files.ts";
import { restoreMark } from "./restores.ts";
import { PARTIAL_ADVICE } from "./ring_reader.ts";

const PAGE_RECORDS = 2_000;

export async function exportStore(path: string, flags: ExportFlags): Promise<number> {
  checkOutput(flags.out);
  using directory = temporary(
    await inTemporaryPlace((parent) => scratchDirectory("export", parent))
      .catch(failing(`cannot make a directory for a copy of ${path} (see TMPDIR)`, "failed")),
  );
  try {
    const { store, lostPages } = await openCopy(path, directory.path, flags.partial === true);
    return await exportRecords(path, store, lostPages, flags).finally(() => store.close());
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    const isBadInput = error.code === "in-use" || error.code === "cannot-open";
    throw new ClusterError(isBadInput ? "refused" : "failed", error.message);
  }
}

async function exportRecords(
  path: string,
  store: RecordStore,
  lostPages: number,
  flags: ExportFlags,
): Promise<number> {
  const origin = await readOrigin(store);
  if (origin === null) {
    throw new ClusterError("refused", `${path} names no cluster: it was never used, or is damaged`);
  }
  const config = { ...clusterConfig({}), ...origin.config };
  const startedAt = new Date().toISOString();
  const damagedRecords: NonNullable<Gaps["damagedRecords"]> = [];
  let lastWriteUs = 0;
  async function* windows(): AsyncGenerator<{ records: KeyVersions[]; done: number }> {
    let after: KeyPlace | null = null;
    let read = 0;
    do {
      const from: { after?: KeyPlace } = after === null ? {} : { after };
      const page = await store.scan({ limit: PAGE_RECORDS, ...from });
      damagedRecords.push(...page.unreadable.map(({ position, key }) => ({ position, key })));
      for (const { position, record: { key, isLost } } of page.records) {
        if (isLost) damagedRecords.push({ position, key });
      }
      const records = page.records.map(({ record }) => record)
        .filter(({ siblings }) => siblings.length > 0);
      for (const { stampUs } of records.flatMap(({ siblings }) => siblings)) {
        lastWriteUs = Math.max(lastWriteUs, stampUs);
      }
      read += page.records.length;
      yield { records, done: read / Math.max(1, store.count()) };
      after = page.next;
    } while (after !== null);
  }
  const source = { dataId: store.dataId, writes: store.opening.writes };
  // A damaged membership record is ignored, as it must not keep the store's keys from being
  // exported.
  const memory = await readMemory(store).catch(() => null);
  const finish = () => {
    if (damagedRecords.length > 0 && !flags.partial) {
      const damage = plural(damagedRecords.length, "damaged record");
      throw new ClusterError("failed", `${path} has ${damage}. ${PARTIAL_ADVICE}`);
    }
    const lastWriteAt = lastWriteUs === 0 ? startedAt : new Date(lastWriteUs / 1_000).toISOString();
    const gaps = { unreachable: [], ...flags.partial && { damagedRecords, lostPages } };
    // SQLite removes its write-ahead log at a clean stop. A missing log may also have been left
    // behind by whoever copied the store, and the store's file does not show which is the case.
    const warnings = exists(`${Deno.realPathSync(path)}-wal`) ? [] : [
      `there is no ${path}-wal: if the node was killed, its latest writes are in that file`,
    ];
    return { gaps: { ...gaps, store: { node: origin.id, lastWriteAt } }, warnings };
  };
  const restored = memory?.membership?.state.restored;
  const head = {
    cluster: config.cluster,
    startedAt,
    reapingEra: memory === null ? undefined : memory.membership?.state.era ?? 0,
    restore: restoreMark(restored && reportOf(restored)),
    source,
    ...SETTINGS.parse(config),
  };
  return await writeExport({ head, windows: windows(), finish }, flags);
}
