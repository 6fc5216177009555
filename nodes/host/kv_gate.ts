/**
 * Whether a node without a token may serve keys. Its operator may have forgotten the flag, and a node
 * with a new disk cannot know that by itself. So it goes by the members:
 *
 * | the members                             | the node                                    |
 * | --------------------------------------- | ------------------------------------------- |
 * | none has said that it is open           | is `undecided`, and serves no key           |
 * | one is open, and others are yet to say  | serves, but its disk stays `undecided`      |
 * | all have answered, and none has a token | is `open` for good                          |
 * | one has a token                         | is `withheld` until it is started otherwise |
 *
 * An open disk stays open, so that a cluster can get a token node by node. A `withheld` member may have
 * outlived the token, or may hold the keys that it protects: so only an open member outweighs it.
 */
import { tryKvAccess } from "../../lib/client/node_requests.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { InitialClusterConfig } from "../../lib/dynamo/types/initial_config.ts";
import { KV_ACCESS, type KvAccess } from "../../lib/node_api/kv_access.ts";
import { post } from "../rpc/http2/post.ts";
import { askNode, OneShotCallError } from "../rpc/one_shot_call.ts";
import { type RecordStore, StorageError } from "../storage/storage.ts";
import type { NodeLog } from "../system/log.ts";
import { isOtherFounding } from "./node_identity.ts";

/** The name of the document on the disk. */
export const KV_GATE = "kv-gate";
/** Null for a node that has a token, or is open for good. */
export type GateState = "undecided" | "withheld" | null;

/** The node behind the gate. It is read again for each use. */
interface OwnNode {
  readonly initialConfig: InitialClusterConfig;
  readonly boot: { readonly self: NodeId; readonly dataId: string };
  readonly store: Pick<RecordStore, "writeMeta">;
  readonly requiresToken: boolean;
  readonly secret: string | null;
  readonly ca: string | undefined;
  readonly clusterIds: readonly string[];
  /** The other active members. */
  readonly peerIds: readonly NodeId[];
  readonly uptimeMs: number;
  urlOf(id: NodeId): string | null;
}

export interface GateOptions {
  readonly stored: GateState;
  /** The node has just founded its cluster, so no member can have a key yet. */
  readonly isFounder: boolean;
  readonly log?: Pick<NodeLog, "error">;
}

const ASK_AGAIN_MS = 1_000;
const PROBE_MS = 20_000;
const WHY_CLOSED: Readonly<Partial<Record<KvAccess, string>>> = {
  undecided: "the node has a new disk and no token, so it serves no key until a member has said " +
    "that the cluster needs none",
  withheld: "a member has required a token, and the node has none, so it serves no key",
};

export class KvGate {
  /** Called when the node has become `withheld`. */
  onWithheld = (): void => {};
  private state: GateState;
  private saved: GateState;
  private readonly answers = new Map<NodeId, KvAccess>();
  /** The node's uptime from which each member may be asked again; infinite while it is asked. */
  private readonly askAtMs = new Map<NodeId, number>();
  private readonly decided = Promise.withResolvers<void>();

  constructor(private readonly node: OwnNode, private readonly options: GateOptions) {
    this.state = this.saved = options.stored;
    if (this.state === "withheld") options.log?.error(this.whyClosed ?? "", { event: "withheld" });
  }

  get access(): KvAccess {
    if (this.state === null) return this.node.requiresToken ? "token" : "open";
    const isVouchedFor = this.options.isFounder || this.hasHeard("open");
    return this.state === "undecided" && isVouchedFor ? "open" : this.state;
  }

  /** Whether a member may still make the node `withheld`. */
  get isProvisional(): boolean {
    return this.state === "undecided";
  }

  /** Why clients get no key, whatever they send; null if the gate is no reason. */
  get whyClosed(): string | null {
    return WHY_CLOSED[this.access] ?? null;
  }

  /** What the node tells its peers. Founders must not wait for each other; replaced disks must. */
  get told(): KvAccess {
    const { access, node: { initialConfig: { members }, boot: { self, dataId } } } = this;
    const isFirstDisk = members.some((each) =>
      each.id === self && (each.dataId ?? dataId) === dataId
    );
    return access === "undecided" && isFirstDisk && !this.hasHeard("withheld") ? "open" : access;
  }

  /** Takes what a node of this cluster says of itself, if that is anything known. */
  hear(peer: NodeId, access: unknown): void {
    const known = KV_ACCESS.find((each) => each === access);
    if (!this.isProvisional || known === undefined || !this.node.peerIds.includes(peer)) return;
    this.answers.set(peer, known);
    if (known === "token") {
      this.state = "withheld";
      const text = `'${peer}' requires a token, so this node serves no key`;
      this.options.log?.error(text, { event: "withheld", peer });
      this.onWithheld();
    }
    this.settle();
  }

  /** Asks the members whose word is missing. Resolves when that is done, or the node is not `undecided`. */
  async look(): Promise<void> {
    this.settle();
    if (!this.isProvisional) return;
    const { peerIds, uptimeMs } = this.node;
    const due = peerIds.filter((id) =>
      (this.access === "undecided" || !this.answers.has(id)) &&
      uptimeMs >= (this.askAtMs.get(id) ?? 0)
    );
    const asking = Promise.all(due.map(async (id) => {
      this.askAtMs.set(id, Infinity);
      this.hear(id, await this.ask(id));
      this.askAtMs.set(id, this.node.uptimeMs + ASK_AGAIN_MS);
    }));
    await (due.length === 0 ? asking : Promise.race([asking, this.decided.promise]));
  }

  private hasHeard(access: KvAccess): boolean {
    return [...this.answers.values()].includes(access);
  }

  private settle(): void {
    const { store, peerIds } = this.node;
    const isAgreed = peerIds.every((id) => this.answers.has(id)) &&
      (this.hasHeard("open") || !this.hasHeard("withheld"));
    if (this.isProvisional && isAgreed) this.state = null;
    if (this.access !== "undecided") this.decided.resolve();
    if (this.saved === this.state) return;
    this.saved = this.state;
    store.writeMeta(KV_GATE, this.state).catch((error) => {
      if (!(error instanceof StorageError)) throw error;
      // The next look tries again.
      this.saved = "undecided";
    });
  }

  /** Null without an answer. */
  private async ask(id: NodeId): Promise<unknown> {
    const { secret, ca, clusterIds } = this.node;
    const url = this.node.urlOf(id) ?? "";
    const identity = await askNode(url, "identify", { secret, ca }).catch((error) => {
      if (!(error instanceof OneShotCallError)) throw error;
    });
    if (identity?.["id"] !== id || isOtherFounding(clusterIds, identity["clusterIds"])) return null;
    if ("kvAccess" in identity) return identity["kvAccess"];
    return await tryKvAccess(url, { timeoutMs: PROBE_MS }, (to, init) => post(to, init, ca));
  }
}
