/**
 * A cluster as the dashboard sees it: the states of its processes, the status of its nodes, its
 * last minutes, the injected faults, and the protocol events of all nodes in one stream of limited
 * rate.
 *
 * The dashboard follows the nodes' events only while there are subscribers. With `keepsHistory` it
 * polls the nodes from the start, so that a page that is opened later shows what happened before.
 */
import type { NodeAddress } from "../../cluster/client/cluster_client.ts";
import type {
  ActiveFault,
  ClusterDetail,
  ClusterHistory,
  ClusterState,
  ClusterSummary,
  FaultOrder,
  LiveMessage,
  NodeView,
} from "../../contract/api.ts";
import { NO_HISTORY } from "../../contract/cluster/cluster_history.ts";
import { describeFault } from "../../contract/cluster/fault_words.ts";
import { type ClusterConfig, clusterConfig } from "../../lib/dynamo/types/config.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import { whyTooOld } from "../../lib/health/releases.ts";
import type { LaunchOptions, NodeChange } from "../../cluster/launcher/launcher.ts";
import { ProblemError } from "../../nodes/http/problems.ts";
import { warningsOf } from "../../lib/config/cluster_fits.ts";
import { availableMemory } from "../../nodes/system/operating_system.ts";
import { AttachedCluster } from "./attached_cluster.ts";
import { Autoscaling } from "./autoscaling.ts";
import { ClusterRecorder } from "./cluster_recorder.ts";
import { type Examination, examine, NOT_EXAMINED } from "./examination.ts";
import { InjectedFaults } from "./injected_faults.ts";
import type { LaunchedCluster, WatchedCluster } from "./launched_cluster.ts";
import { MovesWatch, NO_TRANSFERS } from "./moves_watch.ts";
import { type KnownStatus, statusOf } from "./node_status.ts";
import { followEvents } from "./node_stream.ts";

const POLL_MS = 1_000;
const STATUS_TIMEOUT_MS = 900;
/** A member that was started by hand counts as running for this long after its last answer. */
const HEARD_MS = 3_000;
/**
 * The most protocol events that are passed on in each window of `WINDOW_MS`. Nobody could read
 * more.
 */
const EVENTS_PER_WINDOW = 50;
const WINDOW_MS = 250;

export type Launch = (options: LaunchOptions) => Promise<LaunchedCluster | AttachedCluster>;

type Listener = (message: LiveMessage | RawProtocolEvent) => void;

/** A protocol event whose data is the node's JSON text, not parsed. */
export interface RawProtocolEvent {
  readonly event: "protocol-json";
  readonly json: string;
}

export class LiveCluster {
  readonly startedAt = new Date();
  /** Resolves when the cluster is running or has failed to start. Never rejects. */
  readonly settled: Promise<void>;
  readonly autoscaling: Autoscaling;
  /** The cluster's diagnosis as of the last poll; null before the first poll. */
  examined: Examination | null = null;
  #state: ClusterState = "starting";
  #failure: string | null = null;
  #cluster: LaunchedCluster | AttachedCluster | null = null;
  #unsubscribe: () => void = () => {};
  #closing: Promise<void> | null = null;
  readonly #abort = new AbortController();
  readonly #config: ClusterConfig;
  readonly #statuses = new Map<NodeId, KnownStatus>();
  readonly #listeners = new Set<Listener>();
  readonly #streams = new Map<NodeId, { pid: number | null; abort: AbortController }>();
  #poll: ReturnType<typeof setInterval> | null = null;
  #polling: Promise<void> | null = null;
  #ticking = false;
  #window = { at: 0, passed: 0, dropped: 0 };
  readonly #marks = new Map<NodeId, number>();
  /** The ids of all nodes that the launcher has ever started. */
  readonly #launched = new Set<NodeId>();
  #moves: MovesWatch | null = null;
  #recorder: ClusterRecorder | null = null;
  #faults: InjectedFaults | null = null;
  #warned: { readonly nodes: number; readonly warnings: readonly string[] } = {
    nodes: -1,
    warnings: [],
  };

  constructor(
    readonly id: string,
    readonly options: LaunchOptions & { readonly nodes: number },
    launch: Launch,
    /**
     * The `fetch` with which the dashboard follows the nodes' events and forwards requests to them.
     */
    readonly fetchFrom: typeof fetch,
    /** True if the nodes are polled even while there are no subscribers. */
    private readonly keepsHistory: boolean,
  ) {
    this.#config = clusterConfig(options.config);
    this.autoscaling = new Autoscaling((data) => this.#send({ event: "autoscale", data }));
    this.settled = this.#start(launch);
  }

  async #start(launch: Launch): Promise<void> {
    try {
      const cluster = await launch({ ...this.options, signal: this.#abort.signal });
      if (this.#state !== "starting") {
        // The cluster was closed while it was starting.
        await cluster.close();
        return;
      }
      this.#cluster = cluster;
      this.#moves = new MovesWatch(cluster);
      this.#recorder = new ClusterRecorder(cluster, (message) => this.#send(message));
      if (!(cluster instanceof AttachedCluster)) this.#faults = new InjectedFaults(cluster);
      this.#state = "running";
      this.#unsubscribe = cluster.onChange((change) => this.#onChange(change));
    } catch (error) {
      if (this.#state !== "starting") return;
      this.#state = "failed";
      this.#failure = error instanceof Error ? error.message : String(error);
    }
    if (this.keepsHistory || this.#listeners.size > 0) this.#startPolling();
    this.#send({ event: "cluster", data: this.detail() });
  }

  get state(): ClusterState {
    return this.#state;
  }

  get failure(): string | null {
    return this.#failure;
  }

  /** The underlying cluster; null unless it is running. */
  get cluster(): WatchedCluster | null {
    return this.#state === "running" ? this.#cluster : null;
  }

  get #attached(): AttachedCluster | null {
    return this.#cluster instanceof AttachedCluster ? this.#cluster : null;
  }

  /**
   * Returns the cluster with its processes. Throws a 409 {@link ProblemError} unless it is running
   * and this dashboard launched it.
   */
  requireLaunched(action: string): LaunchedCluster {
    if (this.#attached === null) return this.requireRunning() as LaunchedCluster;
    const reason =
      `'${this.id}' is attached, and the dashboard does that only in clusters that it started`;
    throw new ProblemError("conflict", `Cannot ${action}: ${reason}`);
  }

  /** Throws a 409 {@link ProblemError} unless the cluster is running. */
  requireRunning(): WatchedCluster {
    if (this.cluster !== null) return this.cluster;
    throw new ProblemError("conflict", `The cluster must be running: it is ${this.#state}`);
  }

  summary(): ClusterSummary {
    return {
      id: this.id,
      state: this.#state,
      isAttached: this.#attached !== null,
      failure: this.#failure,
      startedAt: this.startedAt.toISOString(),
      config: this.#cluster?.initialConfig.config ?? this.#config,
      latency: this.options.latency ?? null,
      loss: this.options.loss ?? 0,
      warnings: this.#warnings(),
      nodes: this.#nodes(),
      ...this.examined?.shown ?? NOT_EXAMINED,
    };
  }

  detail(): ClusterDetail {
    const moves = this.#moves;
    return {
      ...this.summary(),
      ring: moves?.ring ?? null,
      transfers: moves?.transfers ?? NO_TRANSFERS,
      faults: this.#faults?.active ?? [],
      autoscale: this.autoscaling.view,
    };
  }

  get history(): ClusterHistory {
    return this.#recorder?.history ?? NO_HISTORY;
  }

  /** Returns the warnings about the cluster's settings, recomputed only when its size changes. */
  #warnings(): readonly string[] {
    if (this.#attached !== null) return this.#attached.warnings;
    const nodes = this.#cluster?.nodes.length ?? this.options.nodes;
    if (this.#warned.nodes !== nodes) {
      const cluster = { config: this.#config, nodes, latency: this.options.latency };
      this.#warned = { nodes, warnings: warningsOf(cluster, availableMemory()) };
    }
    return this.#warned.warnings;
  }

  /** Returns all nodes: first the launched nodes, then the members that were started by hand. */
  #nodes(): NodeView[] {
    const launched = (this.#cluster?.nodes ?? []).map(({ id, url, pid, state, exit }) => {
      this.#launched.add(id);
      return { ...this.#shown(id), url, isLaunched: true, pid, state, exit };
    });
    const others = this.#startedByHand().map(({ id, url }) => {
      const isHeard = Date.now() - (this.#statuses.get(id)?.at ?? 0) < HEARD_MS;
      const state = isHeard ? "running" as const : "unreachable" as const;
      return { ...this.#shown(id), url, isLaunched: false, pid: null, state, exit: null };
    });
    return [...launched, ...others];
  }

  #shown(id: NodeId) {
    return { id, status: this.#statuses.get(id)?.status ?? null, mark: this.#markOf(id) };
  }

  /**
   * Returns the members that were not launched here. The ring may still list a launched node for a
   * moment after its process has ended, so all ids ever launched are left out.
   */
  #startedByHand(): readonly NodeAddress[] {
    if (this.#attached !== null) return this.#attached.members;
    return (this.#moves?.members ?? []).filter(({ id }) => !this.#launched.has(id));
  }

  #markOf(id: NodeId): number {
    const mark = this.#marks.get(id) ?? this.#marks.size;
    this.#marks.set(id, mark);
    return mark;
  }

  subscribe(listener: Listener): () => void {
    this.#listeners.add(listener);
    this.#startPolling();
    this.#followNodes();
    return () => {
      this.#listeners.delete(listener);
      if (this.#listeners.size > 0) return;
      this.#stopFollowing();
      if (!this.keepsHistory) this.#stopPolling();
    };
  }

  publish(message: LiveMessage): void {
    this.#send(message);
  }

  #send(message: LiveMessage | RawProtocolEvent): void {
    for (const listener of [...this.#listeners]) listener(message);
  }

  #startPolling(): void {
    if (this.cluster === null || this.#poll !== null) return;
    this.#poll = setInterval(() => this.#tick(), POLL_MS);
    this.#tick();
  }

  /** Asks the nodes for their status and for the figures of the last second. */
  async #tick(): Promise<void> {
    if (this.#ticking) return;
    this.#ticking = true;
    try {
      await this.refresh();
      await this.#recorder?.sample(this.#nodes());
    } finally {
      this.#ticking = false;
    }
  }

  #stopPolling(): void {
    if (this.#poll !== null) clearInterval(this.#poll);
    this.#poll = null;
  }

  #stopFollowing(): void {
    for (const { abort } of this.#streams.values()) abort.abort();
    this.#streams.clear();
  }

  #onChange(change: NodeChange): void {
    // Skip a node that is not shown yet: it has just joined, which is marked as a change of the
    // ring.
    if (this.#marks.has(change.node.id)) this.#recorder?.markNode(change);
    this.#faults?.onNodes().then(() => this.#sendFaults());
    this.#followNodes();
    this.#send({ event: "nodes", data: this.#nodes() });
  }

  /** Opens an event stream to each live process. A restarted node gets a new stream. */
  #followNodes(): void {
    if (this.#listeners.size === 0) return;
    if (this.cluster === null) return;
    for (const node of this.#nodes()) {
      const followed = this.#streams.get(node.id);
      const alive = node.state === "running" || node.state === "paused";
      if (followed !== undefined && (!alive || followed.pid !== node.pid)) {
        followed.abort.abort();
        this.#streams.delete(node.id);
      }
      if (!alive || this.#streams.has(node.id)) continue;
      const abort = new AbortController();
      const stream = { pid: node.pid, abort };
      this.#streams.set(node.id, stream);
      followEvents(
        `${node.url}/events`,
        abort.signal,
        (event, data) => this.#onNodeEvent(event, data),
        this.fetchFrom,
      ).then(() => {
        if (this.#streams.get(node.id) === stream) this.#streams.delete(node.id);
      });
    }
  }

  #onNodeEvent(event: string, json: string): void {
    if (event === "message") return;
    if (event === "dropped") {
      this.#window.dropped += Number((JSON.parse(json) as { count: unknown }).count) || 0;
      return;
    }
    const now = Date.now();
    if (now - this.#window.at >= WINDOW_MS) {
      this.#window = { at: now, passed: 0, dropped: this.#window.dropped };
    }
    if (this.#window.passed >= EVENTS_PER_WINDOW) {
      this.#window.dropped++;
      return;
    }
    this.#window.passed++;
    this.#send({ event: "protocol-json", json });
  }

  /** Polls all running nodes and informs the subscribers. Concurrent calls share one poll. */
  refresh(): Promise<void> {
    this.#polling ??= this.#askNodes().finally(() => this.#polling = null);
    return this.#polling;
  }

  /** Like {@link refresh}, but never shares a poll that began before this call. */
  async refreshAnew(): Promise<void> {
    await this.#polling;
    await this.refresh();
  }

  async #askNodes(): Promise<void> {
    const launched = (this.cluster?.nodes ?? []).filter((node) => node.state === "running");
    const nodes = [...launched, ...this.#startedByHand()];
    const ringVersions = await Promise.all(nodes.map((node) => this.#askNode(node)));
    const updates = await this.#pollMoves(nodes, ringVersions);
    this.#followNodes();
    this.#send({ event: "nodes", data: this.#nodes() });
    for (const message of updates) this.#send(message);
    if (this.#window.dropped > 0) {
      this.#send({ event: "dropped", data: { count: this.#window.dropped } });
      this.#window.dropped = 0;
    }
  }

  /** Updates the node's status and returns its ring version; null if it does not answer. */
  async #askNode({ id, url }: NodeAddress): Promise<string | null> {
    try {
      const status = await this.requireRunning().client
        .ask(url, "GET /status", { timeoutMs: STATUS_TIMEOUT_MS });
      if (this.#attached !== null && status.id !== id) {
        throw new Error(`Another node has the address of ${id}`);
      }
      const tooOld = whyTooOld(id, status.version);
      if (tooOld !== null) throw new Error(tooOld);
      this.#statuses.set(id, statusOf(status, this.#statuses.get(id)));
      await this.#attached?.learn({ id, url }, status);
      return status.ringVersion;
    } catch {
      // The node did not answer, so its last status stays. Its process's state shows whether it is
      // alive.
      await this.#attached?.learn({ id, url }, null);
      return null;
    }
  }

  async #pollMoves(
    nodes: readonly NodeAddress[],
    ringVersions: readonly (string | null)[],
  ): Promise<LiveMessage[]> {
    if (this.#moves === null) return [];
    const { ring, transfers } = this.#moves;
    const updates = await this.#moves.poll(nodes, ringVersions);
    this.#recorder?.markRing(ring, this.#moves.ring);
    this.#recorder?.markTransfers(transfers, this.#moves.transfers);
    const before = JSON.stringify(this.examined?.shown ?? NOT_EXAMINED);
    const secretFile = this.#cluster instanceof AttachedCluster ? null : this.#cluster?.secretFile;
    this.examined = examine(this.#moves.ring, this.summary(), secretFile ?? null);
    const data = this.examined.shown;
    if (JSON.stringify(data) !== before) updates.push({ event: "lost", data });
    return updates;
  }

  /** Injects a fault. Throws {@link ProblemError}. */
  async beginFault(order: FaultOrder): Promise<ActiveFault> {
    const fault = await this.#requireFaults().begin(order);
    this.#recorder?.mark("fault", describeFault(fault));
    this.#sendFaults();
    return fault;
  }

  /** Ends the fault with this id, or all faults without an id. Throws {@link ProblemError}. */
  async endFaults(id?: number): Promise<void> {
    const faults = this.#requireFaults();
    const ended = id === undefined ? await faults.endAll() : [await faults.end(id)];
    for (const fault of ended) this.#recorder?.mark("healed", `no longer: ${describeFault(fault)}`);
    this.#sendFaults();
  }

  #requireFaults(): InjectedFaults {
    this.requireLaunched("inject or end faults");
    return this.#faults as InjectedFaults;
  }

  #sendFaults(): void {
    this.#send({ event: "faults", data: this.#faults?.active ?? [] });
  }

  /** Ends all processes that were launched. Later calls return the same promise. */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    const cluster = this.#cluster;
    this.#state = "ending";
    this.#unsubscribe();
    this.#stopPolling();
    this.#stopFollowing();
    this.#send({ event: "ended", data: {} });
    this.#listeners.clear();
    // Abort a start that is still in progress. `#start` then closes the cluster.
    this.#abort.abort(new Error("The cluster was ended while it was starting"));
    await Promise.all([this.autoscaling.stop(), cluster === null ? this.settled : cluster.close()]);
  }
}
