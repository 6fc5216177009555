/**
 * One run of the experiment `routing`. Its clients choose nodes with the client library's own
 * `NodeSelection`. Like a real context token, they tell each write which owner answered the
 * preceding read fastest.
 */
import { RingView } from "../../client/ring_view.ts";
import { NodeSelection } from "../../client/routing.ts";
import type { ClusterConfig, CoordinatorChoice } from "../../dynamo/types/config.ts";
import { type CausalContext, EMPTY_CONTEXT, hasSeen } from "../../dynamo/versions/versions.ts";
import { parseLegs } from "../../random/latency.ts";
import type { SeededRandom } from "../../random/seeded.ts";
import { SimulatedCluster, type Steps } from "../engines/simulated_cluster.ts";
import { type PointContext, rounded, type Row } from "../experiment.ts";
import type { Quorums } from "../../config/parameters.ts";
import { LatencyRecorder } from "../../stats/histogram.ts";
import { hotSet, uniform } from "../../random/keys.ts";
import { poissonArrivals } from "../workload/load.ts";

export const SITUATIONS = ["even", "hot-key", "slow-node"] as const;
/** Who chooses the coordinator: the node that a request happens to reach, or the client. */
export const CHOOSERS = ["node", "client"] as const;

export interface Variant {
  readonly situation: typeof SITUATIONS[number];
  readonly chooser: typeof CHOOSERS[number];
  readonly coordinator: CoordinatorChoice;
  readonly readFanout: ClusterConfig["readFanout"];
}

interface Setting extends Quorums {
  readonly nodes: number;
  readonly latency: string;
  readonly stepMs: number;
  readonly slowdown: number;
  readonly hotShare: number;
  readonly clients: number;
  readonly rate: number;
  readonly updateShare: number;
  readonly operations: number;
}

const KEYS = 1_000;
const SLOW_NODE = "n1";
const VALUE = btoa("value");
/** The duration of a fault that lasts for the whole run. */
const FOREVER_MS = 1e10;

export class RoutingTrial {
  private readonly cluster: SimulatedCluster;
  private readonly ring: RingView | null;
  private readonly gets = new LatencyRecorder();
  private readonly puts = new LatencyRecorder();
  private readonly steps = new Map<string, number>();
  private readonly counts = {
    requests: 0,
    failed: 0,
    readBacks: 0,
    stale: 0,
    forwardedPuts: 0,
    hintsFollowed: 0,
    slowPuts: 0,
  };

  constructor(
    private readonly variant: Variant,
    private readonly setting: Setting,
    private readonly context: PointContext,
  ) {
    const { chooser, coordinator, readFanout } = variant;
    const { nodes, latency, n, r, w } = setting;
    // Timeouts are long, so that a long queue shows as latency and not as failed requests.
    const patient = { timeoutMs: 60_000, patienceMs: 60_000, siblingsMax: 10_000 };
    const { W, A, R, S, remoteMs } = parseLegs(latency);
    const legs = `W=${W.spec};A=${A.spec};R=${R.spec};S=${S.spec};remote=${remoteMs}`;
    this.cluster = new SimulatedCluster({
      nodes,
      // Forwarded requests use the latency of the leg `other`, which is 0 unless the spec sets it.
      latency: `${legs};other=${W.spec}`,
      clientLatency: W.spec,
      seed: context.seed,
      config: { n, r, w, coordinator, readFanout, readRepair: true, ...patient },
    });
    const { simulation, ids } = this.cluster;
    for (const node of ids) {
      const stepMs = this.stepMsOf(node);
      simulation.inject({ kind: "slow-node", atMs: 0, forMs: FOREVER_MS, node, stepMs });
    }
    simulation.tracer = {
      stepped: (node) => {
        this.steps.set(node, (this.steps.get(node) ?? 0) + 1);
      },
    };
    // The URL of a simulated node is simply its id.
    const members = ids.map((id) => ({ id, url: id, weight: 1 }));
    this.ring = chooser === "node" ? null : RingView.from({ ...simulation.ring.state, n, members });
  }

  /** Runs the load to its end, and returns the figures. */
  run(): Row {
    const { cluster, gets, puts, counts, setting } = this;
    cluster.spawn(this.arrive(this.context.random.child("load")));
    cluster.run();
    const steps = [...this.steps.values()];
    const allSteps = steps.reduce((sum, count) => sum + count, 0);
    const busyMs = [...this.steps].map(([node, count]) => count * this.stepMsOf(node));
    const percent = (part: number, whole: number) => rounded(100 * part / whole, 3);
    return {
      getP50: rounded(gets.percentileMs(50), 3),
      getP99: rounded(gets.percentileMs(99), 3),
      putP99: puts.count === 0 ? null : rounded(puts.percentileMs(99), 3),
      busiest: rounded(Math.max(...steps) * setting.nodes / allSteps, 3),
      utilisation: percent(Math.max(...busyMs), cluster.nowMs),
      eventsPerRequest: rounded(allSteps / counts.requests, 3),
      stale: percent(counts.stale, counts.readBacks),
      hintsFollowed: percent(counts.hintsFollowed, counts.forwardedPuts),
      putsAtSlowNode: this.variant.situation === "slow-node"
        ? percent(counts.slowPuts, puts.count)
        : null,
      failed: counts.failed,
    };
  }

  private stepMsOf(node: string): number {
    const isSlow = this.variant.situation === "slow-node" && node === SLOW_NODE;
    return this.setting.stepMs * (isSlow ? this.setting.slowdown : 1);
  }

  /**
   * Starts operations at the times of a Poisson process. In this open loop, every variant gets the
   * same load however slowly it answers.
   */
  private *arrive(random: SeededRandom): Steps<void> {
    const { cluster, setting: { clients, rate, operations, hotShare, updateShare } } = this;
    const keys = this.variant.situation === "hot-key"
      ? hotSet(KEYS, { hotKeys: 1, hotShare })
      : uniform(KEYS);
    const selections = Array.from(
      { length: clients },
      (_, i) => new NodeSelection(cluster.ids, random.child(`client ${i}`)),
    );
    let begun = 0;
    for (const atMs of poissonArrivals(rate, random.child("arrivals"))) {
      yield* cluster.sleep(atMs - cluster.nowMs);
      const client = selections[Math.floor(random.float() * clients)] as NodeSelection;
      cluster.spawn(this.operate(client, keys.next(random), random.float() < updateShare));
      if (++begun === operations) return;
      if (begun % 1_000 === 0) this.context.onProgress(begun / operations);
    }
  }

  /**
   * Performs a get. If `isUpdate`, it then writes over what it has read, and reads its own write
   * back.
   */
  private *operate(client: NodeSelection, key: string, isUpdate: boolean): Steps<void> {
    const { cluster, counts } = this;
    const get = () => this.send(client, key, this.gets, (node) => cluster.get(node, key));
    const { outcome, context, fastest } = yield* get();
    if (!isUpdate || outcome !== "ok") return;
    const options = { context, ...(fastest === undefined ? {} : { fastest }) };
    const put = yield* this.send(
      client,
      key,
      this.puts,
      (node) => cluster.put(node, key, VALUE, options),
    );
    if (put.context === null) return;
    if (put.coordinator === SLOW_NODE) counts.slowPuts++;
    if (put.coordinator !== put.node) {
      counts.forwardedPuts++;
      if (put.coordinator === fastest) counts.hintsFollowed++;
    }
    const readBack = yield* get();
    if (readBack.outcome !== "ok") return;
    counts.readBacks++;
    if (!covers(readBack.context ?? EMPTY_CONTEXT, put.context)) counts.stale++;
  }

  /**
   * Sends a request to the node that the client's `NodeSelection` chooses, and reports the latency
   * back to that selection.
   */
  private *send<Done extends { readonly outcome: string; readonly tookMs: number }>(
    client: NodeSelection,
    key: string,
    latency: LatencyRecorder,
    request: (node: string) => Steps<Done>,
  ): Steps<Done & { readonly node: string }> {
    const { cluster, ring, variant, counts } = this;
    const node = client.order(key, ring, variant.coordinator, cluster.nowMs)[0] as string;
    client.sent(node);
    const done = yield* request(node);
    client.answered(node, done.tookMs);
    counts.requests++;
    if (done.outcome === "ok") latency.record(done.tookMs);
    else counts.failed++;
    return { ...done, node };
  }
}

/**
 * Returns true if a read has seen the write, or a later version that replaces it. Other clients may
 * have written the key in between.
 */
function covers(read: CausalContext, written: CausalContext): boolean {
  return [...written.clock, ...written.dots ?? []]
    .every(([actor, counter]) => hasSeen(read, [actor, counter]));
}
