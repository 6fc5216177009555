/**
 * Decides whether a node without a token may serve keys. Its operator may have forgotten the flag,
 * and a node with a new disk cannot know that by itself. So the node asks the other members. A node
 * is *open* if it serves keys without a token.
 *
 * | the other members                       | this node                                    |
 * | --------------------------------------- | -------------------------------------------- |
 * | none has said that it is open           | is `undecided`, and serves no key            |
 * | one is open, and some have not answered | serves keys, but its disk stays `undecided`  |
 * | all have answered, and none has a token | is `open` permanently                        |
 * | one has a token                         | is `withheld` until started with other flags |
 *
 * An open disk stays open, so that a cluster can introduce a token node by node. A `withheld`
 * member serves no key. It may be the only trace of a token, and may hold the keys that the token
 * protects. So if a member is `withheld`, this node opens only if another member is open.
 */
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { InitialClusterConfig } from "../../lib/dynamo/types/initial_config.ts";
import { KV_ACCESS, type KvAccess } from "../../lib/node_api/kv_access.ts";
import { askNode, OneShotCallError } from "../rpc/one_shot_call.ts";
import { type RecordStore, StorageError } from "../storage/storage.ts";
import type { NodeLog } from "../system/log.ts";
import { isOtherFounding, parseIdentity } from "./node_identity.ts";

/** The name of the store's document that holds the gate's state. */
export const KV_GATE = "kv-gate";
/** The stored state of the gate; null for a node that has a token, or is permanently open. */
export type GateState = "undecided" | "withheld" | null;

/**
 * The parts of the node that the gate uses. Their values can change, so they are read at each use.
 */
interface OwnNode {
  readonly initialConfig: InitialClusterConfig;
  readonly boot: { readonly self: NodeId; readonly dataId: string };
  readonly store: Pick<RecordStore, "writeMeta">;
  readonly requiresToken: boolean;
  readonly secret: string | null;
  readonly ca: string | undefined;
  readonly clusterIds: readonly string[];
  /** The ids of the other active members. */
  readonly peerIds: readonly NodeId[];
  readonly uptimeMs: number;
  urlOf(id: NodeId): string | null;
}

export interface GateOptions {
  readonly stored: GateState;
  /** True if the node has just founded its cluster, so that no member can hold a key yet. */
  readonly isFounder: boolean;
  readonly log?: Pick<NodeLog, "error">;
}

const ASK_AGAIN_MS = 1_000;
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
  /**
   * For each member, this node's uptime at which it may ask that member again; infinite while a
   * question is open.
   */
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

  /**
   * True while the gate is undecided, so that a member's answer can still make the node `withheld`.
   */
  get isProvisional(): boolean {
    return this.state === "undecided";
  }

  /** The reason why the gate refuses all requests for keys; null if it lets them pass. */
  get whyClosed(): string | null {
    return WHY_CLOSED[this.access] ?? null;
  }

  /**
   * The access that this node reports to its peers. An undecided founder on its first disk reports
   * `open`, because founders must not wait for each other. A node on a replaced disk must wait.
   */
  get reportedAccess(): KvAccess {
    const { access, node: { initialConfig: { members }, boot: { self, dataId } } } = this;
    const isFirstDisk = members.some((each) =>
      each.id === self && (each.dataId ?? dataId) === dataId
    );
    return access === "undecided" && isFirstDisk && !this.hasHeard("withheld") ? "open" : access;
  }

  /** Records the access that a member reports for itself. Unknown values are ignored. */
  hear(peer: NodeId, access: string | null): void {
    const known = KV_ACCESS.find((each) => each === access);
    if (!this.isProvisional || known === undefined || !this.node.peerIds.includes(peer)) return;
    this.answers.set(peer, known);
    if (known === "token") {
      this.state = "withheld";
      const text = `'${peer}' requires a token, so this node serves no key`;
      this.options.log?.error(text, { event: "withheld", peer });
      this.onWithheld();
    }
    this.decideAndSave();
  }

  /**
   * Asks the members whose answer is still needed. Resolves when each of these calls has been
   * answered or has failed, or as soon as the node's access is decided.
   */
  async poll(): Promise<void> {
    this.decideAndSave();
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

  private decideAndSave(): void {
    const { store, peerIds } = this.node;
    const isAgreed = peerIds.every((id) => this.answers.has(id)) &&
      (this.hasHeard("open") || !this.hasHeard("withheld"));
    if (this.isProvisional && isAgreed) this.state = null;
    if (this.access !== "undecided") this.decided.resolve();
    if (this.saved === this.state) return;
    this.saved = this.state;
    store.writeMeta(KV_GATE, this.state).catch((error) => {
      if (!(error instanceof StorageError)) throw error;
      // Mark the state as unsaved, so that the next poll writes it again.
      this.saved = "undecided";
    });
  }

  /**
   * Asks a member whether it requires a token. Returns its access, or null if it does not answer.
   */
  private async ask(id: NodeId): Promise<string | null> {
    const { secret, ca, clusterIds } = this.node;
    const url = this.node.urlOf(id) ?? "";
    const answer = await askNode(url, "identify", { secret, ca }).catch((error) => {
      if (!(error instanceof OneShotCallError)) throw error;
    });
    const identity = parseIdentity(answer);
    if (identity?.id !== id || isOtherFounding(clusterIds, identity.clusterIds)) return null;
    return identity.kvAccess;
  }
}
