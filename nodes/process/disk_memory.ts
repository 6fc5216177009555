/** Reads and writes what a node's store remembers about its cluster and its last start. */
import type { MembershipDocument } from "../../lib/dynamo/membership/membership_state.ts";
import type { DiskCondition } from "../../lib/dynamo/types/boot.ts";
import type { FixedConfig } from "../../lib/dynamo/types/config.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { InitialClusterConfig } from "../../lib/dynamo/types/initial_config.ts";
import { MEMBERSHIP } from "../host/host.ts";
import { type GateState, KV_GATE } from "../host/kv_gate.ts";
import { validate } from "../codec/guards.ts";
import { STORED_MEMBERSHIP } from "../rpc/membership_guards.ts";
import { type RecordStore, StorageError } from "../storage/storage.ts";
import { previewStore } from "../storage/store_preview.ts";
import type { Address } from "../config/own_address.ts";
import { StartError, storeStartError } from "./start_error.ts";

export interface LastStart {
  readonly address: Address;
  /**
   * True if the node was a member at that start. A node that is admitted later may get another URL
   * from the operator.
   */
  readonly wasMember: boolean;
  /** True if `/kv` required a token at that start. */
  readonly hasKvToken?: true;
  /**
   * The `--cluster-id` of that start, if the cluster has several ids and this is not the first. The
   * membership may forget such an id.
   */
  readonly clusterId?: string;
  /**
   * The content of the `--initial-config` file at that start. The next start applies only what has
   * changed in the file since.
   */
  readonly file?: Pick<InitialClusterConfig, "config" | "members">;
}

/**
 * The findings of the migration from format 1. The node's first start after it uses and then drops
 * them.
 */
interface Migrated {
  /**
   * True if the node always ran alone, so that no other node can have the cluster's initial
   * configuration.
   */
  readonly wasAlone: boolean;
  /**
   * True if the data names another member that never joined, so the cluster had several founders.
   */
  readonly hasOtherFounders: boolean;
}

/** The metadata documents in the store. Each is null until it has been written. */
export interface Remembered {
  /**
   * The cluster's initial configuration, with this node's current settings. Release 0.1 stored it
   * only after `--join`.
   */
  readonly initialConfig: InitialClusterConfig | null;
  readonly fixed: {
    readonly id: NodeId;
    readonly config: FixedConfig;
    readonly migrated?: Migrated;
  } | null;
  /** The stored membership; null while nothing has changed since the initial configuration. */
  readonly membership: MembershipDocument | null;
  readonly lastStart: LastStart | null;
  readonly kvGate: GateState;
}

export interface DiskMemory extends Remembered {
  readonly dataId: string;
  /** The disk's saved condition; undefined if the disk never belonged to a member. */
  readonly condition: DiskCondition | undefined;
  readonly wasWhole?: true | undefined;
  /** True if the disk may hold a write that was acknowledged to a client. */
  readonly holdsWrites: boolean;
}

/**
 * The names of the documents, in the order in which they are written. The order keeps a crash from
 * leaving a document without the configuration that it belongs to. The token gate comes first of
 * all, because a disk with a cluster and no gate serves keys to everyone.
 */
const DOCUMENTS: Readonly<Record<keyof Remembered, string>> = {
  kvGate: KV_GATE,
  initialConfig: "initial-config",
  fixed: "fixed-config",
  membership: MEMBERSHIP,
  lastStart: "last-start",
};
const NAMES = Object.keys(DOCUMENTS) as (keyof Remembered)[];

/**
 * Reads everything that the store remembers for a start. Throws {@link StartError} if the
 * membership is damaged.
 */
export async function readMemory(store: RecordStore): Promise<DiskMemory> {
  const remembered = await rememberedIn((name) => store.readMeta(name));
  const { dataId, condition, opening: { wasWhole } } = store;
  return { ...remembered, dataId, condition, wasWhole, holdsWrites: store.count() > 0 };
}

/**
 * Reads what the store at `location` remembers, without changing it. Returns null unless it is a
 * store whose documents can be read. Its records and its condition are not read. Throws {@link
 * StartError}.
 */
export async function previewMemory(location: string): Promise<DiskMemory | null> {
  const preview = await previewStore(location, Object.values(DOCUMENTS)).catch((error) => {
    throw error instanceof StorageError ? storeStartError(error) : error;
  });
  if (preview === null) return null;
  const remembered = await rememberedIn((name) => preview.documents.get(name));
  return { ...remembered, dataId: preview.dataId, condition: undefined, holdsWrites: true };
}

async function rememberedIn(read: (name: string) => unknown): Promise<Remembered> {
  const documents = await Promise.all(
    NAMES.map(async (name) => [name, await read(DOCUMENTS[name]) ?? null]),
  );
  const remembered = Object.fromEntries(documents) as Remembered;
  // Refuse a damaged membership instead of ignoring it: a forgotten fence can cause a lost write.
  const invalid = remembered.membership === null
    ? null
    : validate(STORED_MEMBERSHIP, remembered.membership, "it");
  if (invalid !== null) {
    throw new StartError(
      `Cannot start on this data, as the membership in it is damaged: ${invalid}. Use an empty ` +
        "--kv: the node then recovers its data from the other nodes",
    );
  }
  return remembered;
}

/**
 * Returns the node id and the settings of a store, even if its other documents are damaged; null if
 * the store never had a cluster.
 */
export async function readOrigin(store: RecordStore): Promise<Remembered["fixed"]> {
  const fixed = await store.readMeta(DOCUMENTS.fixed) as Remembered["fixed"] | undefined;
  if (!fixed) return null;
  const initial = await store.readMeta(DOCUMENTS.initialConfig).catch(() => null);
  const { config } = initial as Remembered["initialConfig"] ?? {};
  return { id: fixed.id, config: { ...config, ...fixed.config } };
}

/**
 * Stores only the documents that have changed, so that a start without changes works on a full
 * disk.
 */
export async function remember(
  store: RecordStore,
  old: Remembered,
  next: Remembered,
): Promise<void> {
  const { incarnation, condition } = store;
  if (old.fixed?.migrated !== undefined && condition !== undefined) {
    // Saving the state clears the store's `migrated` flag. Peers will remember this start, so they
    // must confirm the disk at the next one.
    await store.saveDiskState({ incarnation, condition });
  }
  for (const name of NAMES) {
    if (JSON.stringify(old[name]) === JSON.stringify(next[name])) continue;
    await store.writeMeta(DOCUMENTS[name], next[name]);
  }
}
