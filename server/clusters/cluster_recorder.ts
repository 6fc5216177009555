/**
 * Records the last minutes of a cluster: a sample each second, and a marker for each thing that was
 * done to it. So a page that is opened later, or has lost its connection, shows the same history as
 * other pages.
 */
import type {
  ClusterHistory,
  LiveMessage,
  Marker,
  NodeView,
  TransfersView,
} from "../../contract/api.ts";
import { NO_HISTORY, withMarker, withSample } from "../../contract/cluster/cluster_history.ts";
import { hintsHeld } from "../../contract/cluster/suspicion.ts";
import type { RingState } from "../../lib/dynamo/ring/ring_state.ts";
import { DivergenceWatch } from "../../cluster/client/divergence.ts";
import type { NodeChange } from "../../cluster/launcher/launcher.ts";
import type { WatchedCluster } from "./launched_cluster.ts";
import { RequestRates } from "./request_rates.ts";

export class ClusterRecorder {
  #history: ClusterHistory = NO_HISTORY;
  /** The last known state of each member that this dashboard did not launch. */
  readonly #states = new Map<string, NodeView["state"]>();
  readonly #rates: RequestRates;
  readonly #divergence: DivergenceWatch;

  constructor(
    private readonly cluster: WatchedCluster,
    private readonly publish: (message: LiveMessage) => void,
  ) {
    this.#rates = new RequestRates(cluster.client);
    this.#divergence = new DivergenceWatch(cluster.client);
  }

  get history(): ClusterHistory {
    return this.#history;
  }

  /** Records one sample of the running nodes, including nodes that were started by hand. */
  async sample(nodes: readonly NodeView[]): Promise<void> {
    for (const node of nodes) if (!node.isLaunched) this.#markAnswering(node);
    const running = nodes.filter(({ state }) => state === "running");
    const [rates, divergentKeys] = await Promise.all([
      this.#rates.poll(running),
      this.#divergence.poll(running.map(({ url }) => url)),
    ]);
    const hints = running.reduce((sum, { status }) => sum + hintsHeld(status?.hints ?? {}), 0);
    const sample = { at: Date.now(), ...rates, nodes: running.length, hints, divergentKeys };
    this.#history = withSample(this.#history, sample);
    this.publish({ event: "sample", data: sample });
  }

  mark(kind: Marker["kind"], text: string): void {
    const marker = { at: Date.now(), kind, text };
    this.#history = withMarker(this.#history, marker);
    this.publish({ event: "marker", data: marker });
  }

  /** Adds a marker for a change in the state of a node's process. */
  markNode({ node: { id, state } }: NodeChange): void {
    // A node that has left the cluster is stopped too, which should not be marked as a fault.
    if (!this.cluster.nodes.some((node) => node.id === id)) return;
    const mark = MARKED_STATES[state];
    if (mark !== undefined) this.mark(mark.kind, `${id} ${mark.text}`);
  }

  #markAnswering({ id, state, status }: NodeView): void {
    // A new member has no status until it is first polled.
    if (status === null) return;
    const before = this.#states.get(id) ?? state;
    this.#states.set(id, state);
    if (state === before) return;
    if (state === "running") this.mark("healed", `${id} answers again`);
    else this.mark("fault", `${id} does not answer`);
  }

  markRing(before: RingState, after: RingState): void {
    const ids = ({ members }: RingState) => new Set(members.map(({ id }) => id));
    for (const id of ids(after).difference(ids(before))) this.mark("membership", `${id} joins`);
    for (const id of ids(before).difference(ids(after))) this.mark("membership", `${id} leaves`);
  }

  markTransfers(before: TransfersView, after: TransfersView): void {
    if (before.left > 0 && after.left === 0) this.mark("membership", "all data has moved");
  }
}

/**
 * The marker for each state of a process. `starting` has none, because a start is marked when the
 * node is running.
 */
const MARKED_STATES: {
  readonly [state in NodeView["state"]]?: Pick<Marker, "kind" | "text">;
} = {
  killed: { kind: "fault", text: "crashed" },
  crashed: { kind: "fault", text: "ended by itself" },
  stopped: { kind: "fault", text: "was stopped" },
  paused: { kind: "fault", text: "was paused" },
  running: { kind: "healed", text: "runs again" },
};
