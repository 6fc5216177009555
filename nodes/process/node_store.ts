/**
 * Opens a node's store. A damaged file is replaced with an empty store only if peers can refill the
 * node.
 */
import { basename } from "node:path";
import type { InitialClusterConfig } from "../../lib/dynamo/types/initial_config.ts";
import type { Warning } from "../../lib/health/warnings.ts";
import { commandLine, quoted } from "../../lib/text/command.ts";
import { recordsMaxFor } from "../host/key_limit.ts";
import { JOIN_FLAGS } from "../host/node_identity.ts";
import { targetOf } from "../storage/disk/database_path.ts";
import {
  asideName,
  cannotOpen,
  exists,
  outdatedFiles,
  renamesOf,
} from "../storage/disk/kv_file.ts";
import { resolveStore, takeOverFromLink } from "../storage/disk/store_link.ts";
import { CACHE_BYTES_MAX, openStorage } from "../storage/open_storage.ts";
import {
  type AsideLabel,
  type RecordStore,
  StorageError,
  type StorageReport,
} from "../storage/storage.ts";
import type { NoRefill } from "./ask_peers.ts";
import { memoryBudget } from "../system/memory_budget.ts";
import type { NodeLog } from "./node.ts";
import { StartError, storeStartError } from "./start_error.ts";

interface StoreOptions {
  readonly kv: string;
  /** The value of `--kv`, which differs from `kv` if it is a symbolic link. */
  readonly link?: string;
  readonly keysMax: number;
  readonly id: string;
  readonly log: NodeLog;
  /** The content of `--initial-config`. */
  readonly file?: InitialClusterConfig | undefined;
  /** If set, the store's file is an outdated backup and must be set aside for this reason. */
  readonly outdated: string | undefined;
  /** True if the file that is set aside as `outdated` has no records. */
  readonly isUnused?: boolean;
  /** Asks the peers, and returns the reason why they cannot refill the node; null if they can. */
  readonly whyNoRefill: () => Promise<NoRefill | null>;
}

export interface NodeStore {
  readonly store: RecordStore;
  /** True if the store is new because the old file was set aside during this opening. */
  readonly isReplacement: boolean;
  /**
   * Returns the warnings for `/status`: files that were set aside and still exist, and records that
   * are still damaged.
   */
  readonly warnings: (namesKeys: boolean) => Warning[];
}

/**
 * The warning about an outdated file. A key that only this file has may have been deleted and
 * reaped, but it may also be the last copy of a write.
 */
const MAY_BE_LAST = ". The outdated file may hold the only copy of some writes";
const IF_ALL_RESTORED =
  "If all nodes were restored from snapshots, stop them all, and start each " +
  "on its snapshot with --restored NAME, a name that the cluster has not had yet";
const WARNINGS_MAX = 20;
/**
 * The log level of each kind of storage report; the default is "warn". A failed write is only
 * "debug", because `change_log.ts` logs when writes begin to fail and when they work again.
 */
const LEVELS: Partial<Record<StorageReport["kind"], keyof NodeLog>> = {
  "migrating": "info",
  "migrated": "info",
  "write-failed": "debug",
};
/** How long a node with a damaged file waits for peers that may be starting too, in ms. */
const REFILL_WAIT_MS = 20_000;
const ASK_AGAIN_MS = 250;

/**
 * Returns the location of the store that `--kv` names, which is the target if it names a link.
 * Throws {@link StartError}.
 */
export function locateStore(given: string): string {
  try {
    const location = resolveStore(given);
    if (location !== given) takeOverFromLink(given, location);
    return location;
  } catch (error) {
    throw storeStartError(error instanceof StorageError ? error : cannotOpen(given, error));
  }
}

/** Opens the node's store. Throws {@link StartError} if that fails. */
export async function openNodeStore(options: StoreOptions): Promise<NodeStore> {
  const { kv, link = kv, id, log, outdated } = options;
  const setAside: (StorageReport & { kind: "file-set-aside" })[] = [];
  try {
    const store = await openStorage({
      location: kv,
      link,
      node: id,
      recordsMax: recordsMaxFor(options.keysMax),
      cacheBytesMax: Math.min(CACHE_BYTES_MAX, memoryBudget().cacheBytes),
      initialConfig: options.file,
      ...outdated !== undefined && { setAside: outdated },
      isUnused: options.isUnused,
      onDamage: (damage) => requireRefill(options, damage),
      report: (report) => {
        if (report.kind === "file-set-aside") setAside.push(report);
        log[LEVELS[report.kind] ?? "warn"](describeReport(report, true), { event: report.kind });
      },
    });
    // Release 0.7.0 set a link aside instead of its target, so such a name may lead to this store.
    const earlier = [...new Set([kv, link])].flatMap(outdatedFiles).filter((path) =>
      targetOf(path) !== kv &&
      !setAside.some(({ movedTo }) => basename(movedTo) === basename(path))
    );
    return {
      store,
      isReplacement: setAside.length > 0,
      warnings: (namesKeys) => [
        ...earlier.filter(exists).map((path): Warning => ({
          code: "outdated-store",
          text: `an outdated store was set aside as ${path}${MAY_BE_LAST}`,
          file: path,
        })),
        ...setAside.filter(({ movedTo }) => exists(movedTo)).map((report): Warning => ({
          code: report.label === "outdated" ? "outdated-store" : "store-set-aside",
          text: describeReport(report, namesKeys),
          file: report.movedTo,
        })),
        ...Iterator.from(store.unreadable?.() ?? []).take(WARNINGS_MAX).map((record): Warning => ({
          code: "record-unreadable",
          text: describeReport({ kind: "record-unreadable", record }, namesKeys),
        })),
      ],
    };
  } catch (error) {
    if (error instanceof StorageError) throw storeStartError(error);
    throw error;
  }
}

async function requireRefill(
  { kv, log, whyNoRefill }: StoreOptions,
  damage: string,
): Promise<void> {
  const deadline = performance.now() + REFILL_WAIT_MS;
  let isLogged = false;
  for (let why = await whyNoRefill(); why !== null; why = await whyNoRefill()) {
    if (why.isFinal || performance.now() > deadline) {
      throw new StartError(damagedText(kv, damage, why), !why.isFinal);
    }
    if (!isLogged) {
      log.info(`${kv} is damaged: waiting for peers that can refill it, as ${why.reason}`);
    }
    isLogged = true;
    await new Promise((resolve) => setTimeout(resolve, ASK_AGAIN_MS));
  }
}

function damagedText(kv: string, damage: string, { reason }: NoRefill): string {
  const save = commandLine(`admin export --store ${quoted(kv)} --partial --out ./`);
  return `${kv} is damaged (${oneLine(damage)}), and ${reason}. If other members have its keys, ` +
    `start them, and this node with ${JOIN_FLAGS}. Otherwise \`${save}\` saves the keys that can ` +
    `still be read. Then set the store aside${
      withMoves(kv, "damaged")
    }, and restore a backup, or ` +
    "start the node empty and import the saved keys";
}

/** Returns " with" and the command that sets the store's files aside; "" if there are no files. */
function withMoves(kv: string, label: AsideLabel): string {
  const moves = renamesOf(kv, asideName(kv, label)).filter(([from]) => exists(from))
    .map((paths) => `mv ${paths.map(quoted).join(" ")}`);
  return moves.length > 0 ? ` with \`${moves.join(" && ")}\`` : "";
}

/**
 * Returns the error for an outdated store that peers cannot refill. It advises renaming the file as
 * the node itself would. The node then warns about that file, and `admin status` no longer asks for
 * the disk.
 */
export function outdatedError(kv: string, reason: string): StartError {
  return new StartError(
    `${kv} is outdated (${reason}): it would bring deleted keys back, and no other node has all of ` +
      `its keys. ${IF_ALL_RESTORED}. Otherwise restore a newer backup. Or else set it ` +
      `aside${withMoves(kv, "outdated")}, and start the node ` +
      `again: '${commandLine("admin status")}' then says how to get its keys back`,
  );
}

function oneLine(text: string): string {
  return text.replaceAll(/\s+/g, " ");
}

function describeReport(report: StorageReport, namesKeys: boolean): string {
  switch (report.kind) {
    case "file-set-aside":
      return `the store ${report.path} was set aside as ${report.movedTo}: ` +
        oneLine(report.reason) +
        (report.label === "outdated" ? `. ${IF_ALL_RESTORED}${MAY_BE_LAST}` : "");
    case "record-unreadable": {
      const { key, reason } = report.record;
      return `a record cannot be read${namesKeys ? ` (key ${key ?? "unknown"}): ${reason}` : ""}`;
    }
    case "write-failed":
      return `a write failed: ${report.reason}`;
    case "orphans-removed":
      return `${report.chunks} chunks of unfinished writes were removed`;
    case "migrating":
      return `migrating ${report.path} from store format ${report.format}`;
    case "migrated":
      return `migrated and checked ${report.records} records of ${report.path}; the old file is ` +
        `kept as ${report.keptAs}, and may be deleted`;
  }
}
