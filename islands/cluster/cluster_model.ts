/**
 * The state of a cluster's page: the cluster as the event stream reports it, the user's selection,
 * and the actions in progress. The model does not use the DOM, so it is tested without a browser.
 */
import { batch, computed, type ReadonlySignal, type Signal, signal } from "@preact/signals";
import type { AutoscaleSettings } from "../../lib/autoscale/live_settings.ts";
import type { ApiResult } from "../../contract/ask_api.ts";
import { Ring } from "../../lib/dynamo/ring/ring.ts";
import type { RingState } from "../../lib/dynamo/ring/ring_state.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type {
  ClusterAct,
  ClusterDetail,
  LiveMessage,
  NodeAct,
  NodeState,
  NodeView,
  Problem,
  ProtocolEvent,
} from "../../contract/api.ts";
import { ChangeModel, type ChangeStart, NO_CHANGE } from "./change_model.ts";
import type { ClusterApi, WantedChange } from "./cluster_api.ts";
import { NO_HISTORY, withMarker, withSample } from "../../contract/cluster/cluster_history.ts";
import { hintsHeld } from "../../contract/cluster/suspicion.ts";
import { FaultsModel } from "./faults/faults_model.ts";
import { FeedModel } from "./requests/feed_model.ts";
import { KeysModel } from "./keys/keys_model.ts";
import { LoadModel } from "./load/load_model.ts";
import { type HintQueue, hintQueues } from "../../contract/cluster/repairs.ts";
import { type Replay, RequestsInMotion } from "./requests/request_motion.ts";
import type { RequestTiming } from "../../components/plots/request_timing.ts";
import { nodesOnRing, type RingNode } from "../../components/ring/ring_geometry.ts";
import { evenSeats, type Seats, seatsAnywhere, seatsOnlyOf } from "../../components/stage/seats.ts";
import type { View } from "../../components/stage/views.ts";

/**
 * The state of the event stream:
 *
 * - `static`: scripts have not run yet.
 * - `connecting`: the page was hidden, and its stream is not open again yet.
 * - `live`: the stream is open.
 * - `lost`: the server does not answer.
 * - `gone`: the server answers, but this cluster has ended.
 */
type Connection = "static" | "connecting" | "live" | "lost" | "gone";

/**
 * The status in the page's header: the connection's state or, if connected, why the cluster serves
 * nothing.
 */
type Liveness = Connection | "starting" | "failed" | "paused" | "stopped" | "down" | "unreachable";

/** The ids of the tabs beside the ring, which are also the HTML ids of their panels. */
export const TABS = ["keys", "load", "gossip", "membership", "faults"] as const;
export type TabId = typeof TABS[number];

/**
 * The views of a real cluster. Anti-entropy has none, as a page cannot see Merkle trees, and gossip
 * has a tab.
 */
export type ClusterView = Extract<View, "quorums" | "hashing" | "clocks">;

/** The item that the user has selected, whose details the drawer shows. */
export type Selection =
  | { readonly kind: "node"; readonly id: NodeId }
  | { readonly kind: "key"; readonly key: string }
  | { readonly kind: "range"; readonly range: number }
  | { readonly kind: "request"; readonly timing: RequestTiming };

/** The props of most components of the cluster's page. */
export interface ModelProps {
  readonly model: ClusterModel;
}

export class ClusterModel {
  readonly cluster;
  readonly connection = signal<Connection>("static");
  /**
   * When the event stream ended, in milliseconds since 1970: because the server was lost, the page
   * was hidden, or the cluster ended. Null while the stream is open, and before it first opens.
   */
  readonly lostAt = signal<number | null>(null);
  /**
   * True if the cluster that the page showed at first has been replaced by a new one with the same
   * name.
   */
  readonly isRenewed = signal(false);
  /** True if the page's requests can reach the cluster. */
  readonly canAct = computed(() => !["lost", "gone"].includes(this.connection.value));
  readonly liveness: ReadonlySignal<Liveness> = computed(() =>
    this.connection.value === "live" ? livenessOf(this.cluster.value) : this.connection.value
  );
  /**
   * True if a load's results take most of the page's width. The ring and the drawer then share one
   * column.
   */
  readonly isLoadWide: ReadonlySignal<boolean> = computed(() =>
    this.tab.value === "load" && this.load.shown.value !== null
  );
  readonly tab: Signal<TabId>;
  readonly view = signal<ClusterView>("quorums");
  readonly selection: Signal<Selection | null>;
  /**
   * The id of the selected node. Null if no node is selected, or if that node has left the cluster.
   */
  readonly selected: ReadonlySignal<NodeId | null>;
  /** The node whose menu is open on the stage. */
  readonly menu = signal<NodeId | null>(null);
  /** The action in progress, such as `n1:kill` or `all:restart`, or null if there is none. */
  readonly busy = signal<string | null>(null);
  readonly actProblem = signal<Problem | null>(null);
  /** Why the last action on the whole cluster failed, or null if it did not. */
  readonly clusterProblem = signal<Problem | null>(null);
  readonly history = signal(NO_HISTORY);
  readonly hints: Signal<readonly HintQueue[]>;
  readonly faults: FaultsModel;
  readonly ring: ReadonlySignal<Ring | null>;
  /** The dashboard's list of nodes, followed by the ring's other members. */
  readonly ringNodes: ReadonlySignal<readonly RingNode[]> = computed(() =>
    this.ring.value === null ? [] : nodesOnRing(this.ring.value, this.cluster.value.nodes)
  );
  /**
   * The nodes' positions on the stage. The initial nodes are placed in name order, and a node keeps
   * its seat.
   */
  readonly seats: ReadonlySignal<Seats> = computed(() => {
    const ids = this.ringNodes.value.map(({ id }) => id)
      .toSorted((a, b) => a.localeCompare(b, "en", { numeric: true }));
    const kept = seatsOnlyOf(ids, this.#seats);
    this.#seats = kept.size === 0 ? evenSeats(ids) : seatsAnywhere(kept, ids);
    return this.#seats;
  });
  readonly selectedNode: ReadonlySignal<NodeView | null>;
  readonly feed = new FeedModel();
  readonly requests = new RequestsInMotion();
  /** The request that is being replayed in slow motion, or null. */
  readonly replay = signal<Replay | null>(null);
  readonly keys: KeysModel;
  readonly load: LoadModel;
  readonly change: ChangeModel;
  readonly #api: ClusterApi;
  #seats: Seats = new Map();

  constructor(
    initial: ClusterDetail,
    api: ClusterApi,
    load: LoadModel,
    keys: KeysModel,
    change: ChangeStart = NO_CHANGE,
  ) {
    this.#api = api;
    this.change = new ChangeModel(api, change);
    this.cluster = signal(initial);
    this.hints = signal(hintQueues(initial.nodes, []));
    this.faults = new FaultsModel(
      api,
      computed(() =>
        this.cluster.value.nodes.filter(({ isLaunched }) => isLaunched).map(({ id }) => id)
      ),
    );
    this.load = load;
    this.keys = keys;
    // The ring state has its own signal, so that the `Ring` is rebuilt only when ranges move.
    const ringState = computed(() => this.cluster.value.ring);
    this.ring = computed(() =>
      ringState.value === null ? null : new Ring(ringState.value, this.cluster.peek().config.n)
    );
    this.tab = signal(
      change.planned === null && change.problem === null ? "keys" : "membership",
    );
    this.selection = signal(
      keys.outcome.value === null ? null : { kind: "key", key: keys.key.value },
    );
    this.selectedNode = computed(() => {
      const selection = this.selection.value;
      if (selection?.kind !== "node") return null;
      return this.cluster.value.nodes.find(({ id }) => id === selection.id) ?? null;
    });
    this.selected = computed(() => this.selectedNode.value?.id ?? null);
    // The view follows the user: partitions for the membership tab, and quorums for a key or a
    // request.
    const leaveHashing = (): void => {
      if (this.view.peek() === "hashing") this.view.value = "quorums";
    };
    this.selection.subscribe((selection) => {
      if (selection?.kind === "key" || selection?.kind === "request") leaveHashing();
    });
    this.tab.subscribe((tab) => {
      if (tab === "membership") this.view.value = "hashing";
      else leaveHashing();
    });
  }

  /**
   * Notes that the event stream is open. The stream does not repeat missed events, so the loads are
   * fetched again.
   */
  async connected(): Promise<void> {
    batch(() => {
      if (this.lostAt.value !== null) {
        this.feed.missedMs.value += Date.now() - this.lostAt.value;
        this.keys.isOutdated.value = true;
      }
      this.connection.value = "live";
      this.lostAt.value = null;
    });
    await this.load.catchUp();
  }

  disconnected(connection: "lost" | "connecting" = "lost"): void {
    batch(() => {
      this.connection.value = connection;
      this.lostAt.value ??= Date.now();
    });
  }

  /** Clears all state that belonged to an earlier cluster with the same name. */
  #startOver(): void {
    this.isRenewed.value = true;
    this.selection.value = null;
    this.feed.clear();
    this.keys.forget();
    this.change.forget();
    this.history.value = NO_HISTORY;
  }

  /** Updates the model with one message of the event stream. */
  apply(message: LiveMessage): void {
    switch (message.event) {
      case "cluster":
        batch(() => {
          if (message.data.startedAt !== this.cluster.peek().startedAt) this.#startOver();
          this.cluster.value = { ...message.data, ring: this.#newRing(message.data.ring) };
          this.hints.value = hintQueues(message.data.nodes, this.hints.value);
          this.change.follow(message.data.transfers);
        });
        break;
      case "ring":
        this.keys.isOutdated.value = true;
        this.cluster.value = { ...this.cluster.value, ring: this.#newRing(message.data) };
        break;
      case "transfers":
        batch(() => {
          this.cluster.value = { ...this.cluster.value, transfers: message.data };
          this.change.follow(message.data);
        });
        break;
      case "nodes":
        batch(() => {
          if (mayHaveMoved(this.cluster.value.nodes, message.data)) {
            this.keys.isOutdated.value = true;
          }
          this.cluster.value = { ...this.cluster.value, nodes: message.data };
          this.hints.value = hintQueues(message.data, this.hints.value);
        });
        break;
      case "lost":
        this.cluster.value = { ...this.cluster.value, ...message.data };
        break;
      case "history":
        this.history.value = message.data;
        break;
      case "sample":
        this.history.value = withSample(this.history.value, message.data);
        break;
      case "marker":
        this.history.value = withMarker(this.history.value, message.data);
        break;
      case "faults":
        this.cluster.value = { ...this.cluster.value, faults: message.data };
        break;
      case "autoscale":
        this.cluster.value = { ...this.cluster.value, autoscale: message.data };
        break;
      case "protocol":
        if (!this.#isExpectedFailure(message.data)) this.feed.add(message.data);
        if (movesCopies(message.data)) this.keys.isOutdated.value = true;
        if (message.data.type === "request") {
          this.keys.observe(message.data);
          this.requests.add(message.data, performance.now());
        }
        break;
      case "dropped":
        this.feed.addDropped(message.data.count);
        break;
      case "load":
        this.load.update(message.data);
        break;
      case "load-cleared":
        this.load.forget(message.data.runs);
        break;
      case "ended":
        this.connection.value = "gone";
        this.lostAt.value = Date.now();
        break;
    }
  }

  /**
   * True for a failed call to a peer that the caller believes is down. Nodes keep making such
   * calls, and the feed has already reported that the peer is down.
   */
  #isExpectedFailure(event: ProtocolEvent): boolean {
    if (event.type !== "call-failed") return false;
    const caller = this.cluster.peek().nodes.find(({ id }) => id === event.node);
    return caller?.status?.peers[event.to]?.up === false;
  }

  /**
   * Returns the known ring object if `ring` equals it, so that nothing is redrawn when the stream
   * reconnects.
   */
  #newRing(ring: RingState | null): RingState | null {
    const known = this.cluster.peek().ring;
    return JSON.stringify(ring) === JSON.stringify(known) ? known : ring;
  }

  select(id: NodeId): void {
    this.selection.value = { kind: "node", id };
    this.menu.value = id;
    this.actProblem.value = null;
  }

  /** Sets the key as the user types it, and deselects any selected node, range or request. */
  typeKey(key: string): void {
    this.keys.key.value = key;
    const kind = this.selection.peek()?.kind;
    if (kind !== "key") this.selection.value = null;
  }

  /**
   * Requests the plan of a membership change, and switches to the tab and the view that show it.
   */
  plan(change: WantedChange): void {
    this.tab.value = "membership";
    this.view.value = "hashing";
    void this.change.plan(change);
  }

  /** Turns the autoscaler on with these settings, or off if they are null. */
  autoscale(settings: AutoscaleSettings | null): Promise<ApiResult<unknown>> {
    return this.#api.autoscale(settings);
  }

  /** Stops or restarts all nodes. */
  actOnAll(act: ClusterAct): Promise<void> {
    return this.#onCluster(act, () => this.#api.actOnAll(act));
  }

  acceptLoss(planId: string): Promise<void> {
    return this.#onCluster("accept-loss", () => this.#api.acceptLoss(planId));
  }

  async #onCluster(act: string, call: () => Promise<ApiResult<unknown>>): Promise<void> {
    if (this.busy.value !== null) return;
    this.busy.value = `all:${act}`;
    this.clusterProblem.value = null;
    const answer = await call();
    batch(() => {
      this.busy.value = null;
      if (!answer.ok) this.clusterProblem.value = answer.problem;
    });
  }

  /** Ends all injected faults, resumes paused nodes, and restarts dead ones. */
  async endAllFaults(): Promise<void> {
    await this.faults.end();
    for (const { id, state } of this.cluster.peek().nodes.filter((node) => node.isLaunched)) {
      if (state === "paused") await this.act(id, "resume");
      else if (state !== "running" && state !== "starting") await this.act(id, "restart");
    }
  }

  async act(node: string, act: NodeAct): Promise<void> {
    if (this.busy.value !== null) return;
    this.busy.value = `${node}:${act}`;
    this.actProblem.value = null;
    const answer = await this.#api.act(node, act);
    batch(() => {
      this.busy.value = null;
      if (!answer.ok) this.actProblem.value = answer.problem;
    });
  }
}

/**
 * True if copies of keys may have changed between two statuses: a new process may have lost its
 * disk, and fewer hints mean that some were delivered.
 */
function mayHaveMoved(before: readonly NodeView[], after: readonly NodeView[]): boolean {
  const hintsOf = (node?: NodeView) => hintsHeld(node?.status?.hints ?? {});
  return after.some((node) => {
    const was = before.find(({ id }) => id === node.id);
    return (node.pid !== null && node.pid !== was?.pid) || hintsOf(node) < hintsOf(was);
  });
}

function livenessOf({ state, nodes }: ClusterDetail): Liveness {
  if (state === "starting" || state === "failed") return state;
  const has = (wanted: NodeState) => nodes.some((node) => node.state === wanted);
  if (has("running")) return "live";
  if (has("starting")) return "starting";
  if (nodes.every((node) => node.state === "unreachable")) return "unreachable";
  if (has("paused")) return "paused";
  return has("killed") || has("crashed") ? "down" : "stopped";
}

function movesCopies(event: ProtocolEvent): boolean {
  return event.type === "hint-delivered" ||
    (event.type === "anti-entropy" && event.keysRepaired > 0);
}
