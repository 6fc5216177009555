/**
 * A cluster of node processes that runs on this machine: its nodes, the actions on them, and changes of
 * its membership. A node that is killed here is as dead as one on another machine.
 */
import { whilePlansAreOutdated } from "../../lib/client/node_requests.ts";
import type { Member, NodeId } from "../../lib/dynamo/types/ids.ts";
import type { InitialClusterConfig } from "../../lib/dynamo/types/initial_config.ts";
import { warningsOf, whyImpossible } from "../../lib/config/cluster_fits.ts";
import type { FaultRequest } from "../../nodes/faults/fault_settings.ts";
import { availableMemory } from "../../nodes/system/operating_system.ts";
import { freePorts } from "../../nodes/system/ports.ts";
import { ClusterClient, type ClusterTransfers, pollDelay } from "../client/cluster_client.ts";
import type { ClusterDirectory } from "./cluster_directory.ts";
import { HOST, portsOf } from "./cluster_ports.ts";
import { LaunchError } from "./launch_error.ts";
import type { LaunchOptions } from "./launch_options.ts";
import { currentMembers, nextId, StoredMemberList } from "./member_list.ts";
import {
  type ChangePlan,
  type ChangeRequest,
  type ChangingCluster,
  MembershipChanges,
} from "./membership.ts";
import { type NodeProcess, type NodeState, SupervisedNode } from "./supervised_node.ts";

export interface NodeChange {
  readonly node: NodeProcess;
  readonly before: NodeState;
}

/**
 * The causes of one node's failure that abort the start of a whole stored cluster. `launchCluster`
 * may remove them and try again: it fetches a missing package, and chooses other ports if any will
 * do.
 */
const FATAL_CAUSES: readonly LaunchError["reason"][] = ["package-missing", "port-taken"];

const PEERS_UP_MS_MAX = 3_000;

export class RunningCluster {
  /** Sends requests to the nodes, with the cluster's secret. */
  readonly client: ClusterClient;
  private readonly supervised: Map<NodeId, SupervisedNode>;
  private readonly listeners = new Set<(change: NodeChange) => void>();
  /** The ids of started nodes that are not members yet. Listeners are not told about them. */
  private readonly joiningNodes = new Set<NodeId>();
  private readonly changes: MembershipChanges;
  private readonly memberList: StoredMemberList;
  private closing: Promise<void> | null = null;
  /** The error message of each node that failed to start when a stored cluster was reopened. */
  readonly failures: string[] = [];

  /** Do not call this constructor directly: use `launchCluster`. */
  constructor(
    readonly options: LaunchOptions,
    readonly initialConfig: InitialClusterConfig,
    private readonly directory: ClusterDirectory,
    private readonly program: string,
    private readonly spares: readonly Member[] = [],
  ) {
    this.client = new ClusterClient({ secretFile: directory.secretFile });
    this.memberList = new StoredMemberList(
      directory.storedMemberList,
      (list) => directory.writeMemberList(list),
    );
    const members = currentMembers(initialConfig.members, this.memberList.current);
    this.supervised = new Map(
      [...members, ...spares].map(({ id, url }) => [id, this.supervise(id, url)]),
    );
    this.changes = new MembershipChanges(this.changingCluster());
  }

  /** The cluster's name. */
  get id(): string {
    return this.initialConfig.config.cluster;
  }

  get secretFile(): string {
    return this.directory.secretFile;
  }

  get dataDir(): string {
    return this.directory.path;
  }

  /** True if {@link close} deletes the cluster's data. */
  get temporary(): boolean {
    return this.directory.temporary;
  }

  /** Members whose address has changed since the cluster's last start. */
  get moved(): { readonly id: NodeId; readonly from: string; readonly to: string }[] {
    const before = this.directory.stored?.members ?? [];
    return before.flatMap(({ id, url }) => {
      const now = this.supervised.get(id)?.start.url ?? url;
      return now === url ? [] : [{ id, from: url, to: now }];
    });
  }

  /** Warnings about settings of this cluster that may surprise its user, as sentences. */
  get warnings(): string[] {
    const { config } = this.initialConfig;
    const cluster = { config, nodes: this.nodes.length, latency: this.options.latency };
    // A stored cluster with too few nodes gets a warning and not an error, as it may have more
    // nodes elsewhere.
    const impossible = this.reopened ? whyImpossible(cluster) : null;
    const warnings = warningsOf(cluster, availableMemory());
    return impossible === null ? warnings : [`No request can succeed: ${impossible}.`, ...warnings];
  }

  /** The members of a reopened cluster whose data is missing from its directory. */
  get withoutData(): readonly NodeId[] {
    return this.directory.withoutData;
  }

  /** True if the cluster was started from the data of an earlier run. */
  get reopened(): boolean {
    return this.directory.stored !== null;
  }

  /** All nodes that are not gone, in this order: initial members, spares, and nodes that joined. */
  get nodes(): NodeProcess[] {
    return [...this.supervised.values()].map((node) => node.process);
  }

  /**
   * Returns the current state of the node's process. Throws {@link LaunchError} if there is no such
   * node.
   */
  node(id: NodeId): NodeProcess {
    return this.find(id).process;
  }

  // Actions on a node. Each throws LaunchError if the node's state does not allow it.

  /**
   * Kills the node with SIGKILL, like a crash or a power failure. Resolves when the process is
   * gone.
   */
  async kill(id: NodeId): Promise<void> {
    await this.find(id).kill();
  }

  /**
   * Stops the node after it has completed its requests, or kills it if that takes too long.
   * Resolves when the process is gone.
   */
  async stop(id: NodeId): Promise<void> {
    await this.find(id).stop();
  }

  /**
   * Suspends the node, like a long pause of its machine: connections stay open, but nothing is
   * answered.
   */
  async pause(id: NodeId): Promise<void> {
    await this.find(id).pause();
  }

  /** Resumes a paused node. */
  async resume(id: NodeId): Promise<void> {
    await this.find(id).resume();
  }

  /** Starts a new process with the same id, data and port. Resolves when it serves. */
  async restart(id: NodeId): Promise<void> {
    await this.find(id).restart();
  }

  /** Restarts the node with an empty disk. Resolves when it serves. */
  async wipe(id: NodeId): Promise<void> {
    await this.find(id).wipe();
  }

  /** Sets the faults that a running node injects; null ends them. The cluster needs `allowFaults`. */
  async setFaults(id: NodeId, settings: FaultRequest | null): Promise<void> {
    await this.client.setFaults(this.node(id), settings);
  }

  // Membership changes: see `membership.ts`.

  /**
   * Plans a membership change, without moving any data. Throws a `ClusterError` that says why if
   * the change is not possible.
   */
  planChange(request: ChangeRequest): Promise<ChangePlan> {
    return this.changes.plan(request);
  }

  /**
   * Commits a plan. Resolves when the change is accepted and a new node has been admitted. Throws
   * `ClusterError`.
   */
  commitChange(planId: string): Promise<ChangePlan> {
    return this.changes.commit(planId);
  }

  /** Discards an uncommitted plan, and ends any node that was started only for it. */
  discardChange(planId: string): Promise<void> {
    return this.changes.discard(planId);
  }

  /** Adds a node with the next free id. Data still moves after this resolves: see {@link transfers}. */
  addNode(options: { readonly weight?: number; readonly zone?: string } = {}): Promise<ChangePlan> {
    return this.change({ kind: "add", ...options });
  }

  /**
   * Takes a node out of the cluster. A running node hands its data over and leaves, and then its
   * process ends. A dead node is removed.
   */
  removeNode(id: NodeId): Promise<ChangePlan> {
    return this.change({ kind: "remove", node: id });
  }

  /** Starts a new node that takes the place of the dead node `id`. */
  replaceNode(id: NodeId): Promise<ChangePlan> {
    return this.change({ kind: "replace", node: id });
  }

  /**
   * Returns an id that no node of the cluster ever had, including nodes that this launcher did not
   * start. Throws `ClusterError`.
   */
  async unusedId(): Promise<NodeId> {
    const { members } = await this.transfers();
    return this.nextId(members.map(({ id }) => id));
  }

  /**
   * Returns the members that were started by hand or on other machines, and not by this launcher.
   * Throws `ClusterError`.
   */
  async otherMembers(): Promise<readonly Member[]> {
    const { members } = await this.transfers();
    return members.filter(({ id, memberStatus }) =>
      !this.supervised.has(id) && (memberStatus === "member" || memberStatus === "leaving")
    );
  }

  private nextId(taken: readonly NodeId[]): NodeId {
    const others = [...this.spares.map(({ id }) => id), ...taken];
    return nextId(this.initialConfig.members, this.memberList.current, others);
  }

  /**
   * Returns the progress of membership changes. `left` is 0 once every range has its new owners.
   */
  transfers(): Promise<ClusterTransfers> {
    return this.client.slowestTransfers(this.nodes.filter(({ state }) => state === "running"));
  }

  private change(request: ChangeRequest): Promise<ChangePlan> {
    return whilePlansAreOutdated(async () => {
      const { planId } = await this.planChange(request);
      return await this.commitChange(planId);
    });
  }

  /** Calls `listener` at every change of a node's state. Returns a function that unsubscribes it. */
  onChange(listener: (change: NodeChange) => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  /** Ends every node and removes a temporary directory. A second call waits for the first. */
  close(): Promise<void> {
    this.closing ??= this.changes.close()
      .then(() => this.endAll("SIGTERM"))
      .then(() => this.directory.close());
    return this.closing;
  }

  /**
   * Starts all nodes; only `launchCluster` calls this. For a new cluster, throws {@link
   * LaunchError} if any node does not start. A reopened cluster needs only one node to start: the
   * others may have a full or failing disk, which is what the replicas are for.
   *
   * All nodes start at once. Started in groups, a hundred nodes take twice as long, because the
   * nodes that already serve take CPU time from those that are starting.
   */
  async begin(): Promise<void> {
    const { signal } = this.options;
    signal?.throwIfAborted();
    const aborted = Promise.withResolvers<never>();
    aborted.promise.catch(() => {});
    const abort = () => aborted.reject(signal?.reason);
    signal?.addEventListener("abort", abort);
    try {
      const members = [...this.supervised.values()]
        .filter(({ start }) => !this.spares.some(({ id }) => id === start.id));
      const begun = members.map((node) => node.begin(members.length - 1));
      for (const start of begun) start.catch(() => {});
      const all = this.reopened ? this.anyOf(begun) : Promise.all(begun);
      await Promise.race([all, aborted.promise]);
      await this.untilPeersSeemUp();
      this.changes.resume();
    } finally {
      signal?.removeEventListener("abort", abort);
    }
  }

  /**
   * Waits briefly until every node believes all others to be up. A node that called a peer before
   * the peer was listening believes it to be down, and would hand the first puts to stand-ins. A
   * large cluster on few cores may need longer than this wait, and serves meanwhile.
   */
  private async untilPeersSeemUp(): Promise<void> {
    const running = this.nodes.filter(({ state }) => state === "running");
    const deadlineMs = performance.now() + PEERS_UP_MS_MAX;
    const suspicion = () => this.client.suspicionAmong(running).catch(() => null);
    while (await suspicion() !== null && performance.now() < deadlineMs) {
      await pollDelay(this.options.signal);
    }
  }

  /**
   * Waits for all starts, and records the nodes that failed. Throws only if every node has failed,
   * or one has failed with an unexpected error or for one of the `FATAL_CAUSES`.
   */
  private async anyOf(begun: readonly Promise<void>[]): Promise<void> {
    const failures = (await Promise.allSettled(begun))
      .flatMap((start) => start.status === "rejected" ? [start.reason as unknown] : []);
    const mustSucceed = failures.find((error) =>
      !(error instanceof LaunchError) || FATAL_CAUSES.includes(error.reason)
    );
    if (mustSucceed !== undefined || failures.length === begun.length) {
      throw mustSucceed ?? failures[0];
    }
    this.failures.push(...failures.map((error) => (error as LaunchError).message));
  }

  /**
   * Ends every node's process, and leaves the directory as it is. `launchCluster` calls this after
   * a failed start.
   */
  async endAll(how: "SIGTERM" | "SIGKILL"): Promise<void> {
    await Promise.all([...this.supervised.values()].map((node) => node.close(how)));
  }

  private changingCluster(): ChangingCluster {
    const { directory, supervised } = this;
    return {
      nodes: () => this.nodes,
      memberList: this.memberList,
      client: this.client,
      // A caller that passes spares is responsible for the membership.
      followsMembers: this.options.spares === undefined,
      createJoiningNode: async (taken) => {
        const id = this.nextId(taken);
        await directory.createNodeDirectory(id);
        this.joiningNodes.add(id);
        const [port] = freePorts(HOST, 1, portsOf(this.nodes));
        return this.supervise(id, `http://${HOST}:${port}`);
      },
      addJoined: (node) => {
        this.joiningNodes.delete(node.start.id);
        supervised.set(node.start.id, node);
        this.notify({ node: node.process, before: "starting" });
      },
      removeNode: async (id) => {
        const node = this.find(id);
        const { state: before, pid } = node.process;
        supervised.delete(id);
        await node.close("SIGTERM");
        // Listeners are notified here only for a node without a process. Otherwise the process's
        // exit has already notified them.
        if (pid === null) this.notify({ node: node.process, before });
      },
      discardJoiningNode: async (node) => {
        await node.close("SIGTERM");
        this.joiningNodes.delete(node.start.id);
        await directory.removeNodeDirectory(node.start.id);
      },
    };
  }

  private supervise(id: NodeId, url: string): SupervisedNode {
    const { latency, loss, allowFaults, listKeys, allowOrigins, profileDir, onOutput } =
      this.options;
    return new SupervisedNode({
      id,
      program: this.program,
      url,
      directory: this.directory.nodeDirectory(id),
      initialConfigFile: this.directory.initialConfigFile,
      secretFile: this.directory.secretFile,
      latency,
      zoneMatrix: this.options.zoneMatrix,
      loss,
      allowFaults,
      listKeys,
      allowOrigins,
      profileDir,
      restored: this.options.restored,
    }, {
      onState: (node, before) => this.notify({ node, before }),
      onOutput: (node, line) => onOutput?.(node, line),
    });
  }

  private notify(change: NodeChange): void {
    if (this.joiningNodes.has(change.node.id)) return;
    for (const listener of [...this.listeners]) listener(change);
  }

  private find(id: NodeId): SupervisedNode {
    const node = this.supervised.get(id);
    if (node !== undefined) return node;
    const ids = [...this.supervised.keys()].join(", ");
    throw new LaunchError(
      "unfit",
      `There is no node '${id}' in cluster ${this.id}: there are ${ids}`,
    );
  }
}
