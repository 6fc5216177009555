/** The clusters of this dashboard, by name. All of them are ended when the dashboard ends. */
import { LAUNCH_LIMITS } from "../../contract/forms/launch_fields.ts";
import type { LaunchOptions } from "../../cluster/launcher/launcher.ts";
import { ProblemError } from "../../nodes/http/problems.ts";
import { waitAtMost } from "../../nodes/system/wait_at_most.ts";
import { NAME } from "../api/schemas.ts";
import type { AttachedCluster } from "./attached_cluster.ts";
import { type Launch, LiveCluster } from "./live_cluster.ts";
import { LoadRuns, type LoadSender } from "./load_runs.ts";

const CLUSTERS_MAX = 8;
/** The most nodes in all clusters together. A node takes 60 to 80 MB of memory. */
const NODES_TOTAL_MAX = 64;

/**
 * Launch options in which the number of nodes is required, so that it can be checked against the
 * limit.
 */
export type SizedOptions = LaunchOptions & { readonly nodes: number };

export interface Registered {
  readonly live: LiveCluster;
  readonly loads: LoadRuns;
}

interface RegistryOptions {
  readonly launch: Launch;
  readonly loadSender: LoadSender;
  /** Sends requests to nodes; tests pass a fake one. */
  readonly fetch?: typeof fetch;
  /** True if a cluster's history is recorded even while no page shows it. */
  readonly keepsHistory?: boolean;
}

export class ClusterRegistry {
  readonly #clusters = new Map<string, Registered>();
  readonly #options: RegistryOptions;
  #lastNumber = 0;

  constructor(options: RegistryOptions) {
    this.#options = options;
  }

  list(): Registered[] {
    return [...this.#clusters.values()];
  }

  /**
   * Returns the cluster with this id. If there is none, throws a 404 {@link ProblemError} that
   * lists the clusters.
   */
  find(id: string): Registered {
    const found = this.#clusters.get(id);
    if (found !== undefined) return found;
    const ids = [...this.#clusters.keys()];
    const others = ids.length === 0 ? "none is running" : `the clusters are ${ids.join(", ")}`;
    throw new ProblemError("not-found", `There is no cluster '${id}': ${others}`);
  }

  /** Waits until no cluster is starting, at most for the given time. */
  async startsDone(timeoutMs: number): Promise<void> {
    await waitAtMost(timeoutMs, Promise.all(this.list().map(({ live }) => live.settled)));
  }

  /**
   * Starts a cluster, by default under the name in its configuration or else a free name.
   * `live.settled` resolves when it is running or has failed. Throws a 409 {@link ProblemError} if
   * the name is taken, or there would be too many clusters or nodes.
   */
  launch(options: SizedOptions, name = options.config?.cluster): Registered {
    this.#removeFailed();
    this.#requireRoomForCluster(options.nodes);
    const id = name ?? this.#freeName();
    if (this.#clusters.has(id)) {
      throw new ProblemError(
        "conflict",
        `name must not be the name of another cluster: '${id}' is taken`,
      );
    }
    const config = { ...options.config, cluster: id };
    const { launch, keepsHistory = false } = this.#options;
    const live = new LiveCluster(
      id,
      { ...options, config, allowFaults: true, listKeys: true },
      launch,
      this.#options.fetch ?? fetch,
      keepsHistory,
    );
    return this.#register(live);
  }

  /**
   * Registers a cluster that runs elsewhere, under its own name if that is valid in a URL and not
   * taken.
   */
  attach(cluster: AttachedCluster): Registered {
    const { config } = cluster.initialConfig;
    const isFit = NAME.test(config.cluster) && !this.#clusters.has(config.cluster);
    const id = isFit ? config.cluster : this.#freeName();
    const { keepsHistory = false } = this.#options;
    const launch = () => Promise.resolve(cluster);
    return this.#register(new LiveCluster(id, { nodes: 0 }, launch, cluster.fetch, keepsHistory));
  }

  #register(live: LiveCluster): Registered {
    const loads = new LoadRuns(live, this.#options.loadSender);
    this.#clusters.set(live.id, { live, loads });
    return { live, loads };
  }

  /** Throws a 409 {@link ProblemError} if the cluster cannot have another node. */
  requireRoomForNode(live: LiveCluster): void {
    const nodes = sizeOf(live);
    if (nodes >= LAUNCH_LIMITS.nodes) {
      throw new ProblemError(
        "conflict",
        `A cluster can have at most ${LAUNCH_LIMITS.nodes} nodes: '${live.id}' has ${nodes}`,
      );
    }
    this.#requireRoomForNodes(1);
  }

  #requireRoomForCluster(nodes: number): void {
    if (this.#clusters.size >= CLUSTERS_MAX) {
      throw new ProblemError(
        "conflict",
        `At most ${CLUSTERS_MAX} clusters can run at once: ${this.#clusters.size} exist. End one first`,
      );
    }
    this.#requireRoomForNodes(nodes);
  }

  #requireRoomForNodes(nodes: number): void {
    const total = this.list().reduce((sum, { live }) => sum + sizeOf(live), 0);
    if (total + nodes > NODES_TOTAL_MAX) {
      throw new ProblemError(
        "conflict",
        `At most ${NODES_TOTAL_MAX} nodes can run at once: ${total} are running, ${nodes} more requested`,
      );
    }
  }

  /**
   * Removes the clusters that failed to start. They stay listed until the next launch, so that
   * their error can be read.
   */
  #removeFailed(): void {
    for (const [id, { live }] of this.#clusters) {
      if (live.state === "failed") this.#clusters.delete(id);
    }
  }

  #freeName(): string {
    this.#lastNumber++;
    while (this.#clusters.has(`cluster-${this.#lastNumber}`)) this.#lastNumber++;
    return `cluster-${this.#lastNumber}`;
  }

  /** Ends a cluster and removes it. Throws a 404 {@link ProblemError} if it does not exist. */
  async end(id: string): Promise<void> {
    const { live, loads } = this.find(id);
    this.#clusters.delete(id);
    loads.stopAll();
    await live.close();
  }

  /** Ends all clusters. */
  async close(): Promise<void> {
    const ids = [...this.#clusters.keys()];
    await Promise.all(ids.map((id) => this.end(id)));
  }
}

/** Returns the number of node processes that the cluster has or is going to start. */
function sizeOf(live: LiveCluster): number {
  return live.cluster?.nodes.length ?? live.options.nodes;
}
