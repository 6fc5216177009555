/** `admin export --store`: exports the file of a stopped node. */
import { ClusterError } from "../../../cluster/client/cluster_error.ts";
import { clusterConfig } from "../../../lib/dynamo/types/config.ts";
import type { KeyPlace } from "../../../lib/dynamo/types/records.ts";
import { reportOf } from "../../../lib/health/restores.ts";
import { plural } from "../../../lib/text/format.ts";
import type { KeyVersions } from "../../../nodes/backup/messages.ts";
import { lostRecordWarnings } from "../../../nodes/host/fitness.ts";
import { type DiskMemory, readMemory, readOrigin } from "../../../nodes/process/disk_memory.ts";
import { exists } from "../../../nodes/storage/disk/kv_file.ts";
import { isDatabase, openCopy } from "../../../nodes/storage/store_copy.ts";
import { type RecordStore, StorageError } from "../../../nodes/storage/storage.ts";
import { scratchDirectory } from "../../../nodes/system/scratch.ts";
import { accessFlags, type CommonFlags } from "../access.ts";
import type { Origin, Reason } from "./earlier_file.ts";
import { type ExportFlags, writeExport } from "./export.ts";
import { type Gaps, type Head, headAt, SETTINGS } from "./file_format.ts";
import { failing, inTemporaryPlace, temporary } from "./files.ts";
import { restoreMark } from "./restores.ts";
import { PARTIAL_ADVICE } from "./ring_reader.ts";

const PAGE_RECORDS = 2_000;

type StoreFlags = ExportFlags & CommonFlags;

export async function exportStore(path: string, flags: StoreFlags): Promise<number> {
  await refuseStore(flags.out);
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

/**
 * Throws if `out` is a node's store or its write-ahead log. Unlike an earlier export, a store
 * cannot be kept under a second name, as its log would stay behind.
 */
async function refuseStore(out: string): Promise<void> {
  const store = (await Deno.realPath(out).catch(() => out)).replace(/-wal$/, "");
  if (!await isDatabase(store)) return;
  throw new ClusterError("refused", `--out would replace the store ${store}: name another file`);
}

async function exportRecords(
  path: string,
  store: RecordStore,
  lostPages: number,
  flags: StoreFlags,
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
  const finish = async () => {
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
    const lost = lostRecordWarnings(store.lostKeys, true).map(({ text }) => text);
    const isComplete = !flags.partial && lost.length === 0 && memory !== null;
    return {
      gaps: { ...gaps, store: { node: origin.id, lastWriteAt } },
      warnings: [...warnings, ...lost],
      origin: originOf(memory, flags),
      keepsEarlier: await otherDiskAt(flags.out, isComplete ? source : undefined),
    };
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

/**
 * Returns a reason to keep the file at `out`, which may be all that is left of another disk. That
 * file may be replaced only if it is an export of this same store, in the same or an earlier state.
 * `complete` identifies this store, and is undefined if the new export may lack keys.
 */
async function otherDiskAt(out: string, complete: Head["source"]): Promise<Reason | undefined> {
  const { source } = await headAt(out) ?? {};
  if (complete && source?.dataId === complete.dataId && source.writes <= complete.writes) {
    return undefined;
  }
  return { text: "may have keys that this export lacks" };
}

/**
 * Describes the cluster that the store belongs to. The URLs are those of `--url`, or else the
 * members' URLs that the store remembers.
 */
function originOf(memory: DiskMemory | null, flags: StoreFlags): Origin {
  const { era = 0, restored, members: entries } = memory?.membership?.state ?? {};
  const members = entries?.filter(({ memberStatus }) => memberStatus === "member")
    .map(({ member }) => member) ?? memory?.initialConfig?.members ?? [];
  return {
    members: [{ reapingEra: era, restore: restored && reportOf(restored) }],
    urls: flags.url ?? members.map(({ url }) => url),
    flags: accessFlags(flags),
  };
}
