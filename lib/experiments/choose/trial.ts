/**
 * Takes a cluster through a failure, simulated or as real processes. Each client puts a new key at a
 * running node, and at the acknowledgement gets it at one.
 */
import { type ClusterConfig, clusterConfig } from "../../dynamo/types/config.ts";
import { pick } from "../../dynamo/types/random.ts";
import { liveGet, livePut } from "../engines/live_requests.ts";
import { SimulatedCluster, type Steps } from "../engines/simulated_cluster.ts";
import type { PointContext } from "../experiment.ts";
import { type Estimate, latencyOfSamples, shareOf } from "./intervals.ts";
import { type Failure, isLost } from "./question.ts";
import { zonesOf } from "./words.ts";

/** Puts and gets together. */
export const TRIAL_RATE = 200;
const CLIENTS_PER_PHASE = 2_000;
/** Clients that warm the nodes up, and as many that write just before the failure. */
const CLIENTS_UNCOUNTED = 200;

interface TrialPlan {
  readonly nodes: number;
  readonly zones: number;
  readonly latency: string;
  readonly config: Partial<ClusterConfig> & Pick<ClusterConfig, "timeoutMs">;
  readonly failure: Failure;
}

/** By the names of the figures. */
type Estimates = Readonly<Record<string, Estimate>>;

interface Done {
  readonly outcome: string;
  readonly tookMs: number;
  readonly isFound?: boolean;
}

/** A client is a generator, which either engine resumes when its request has ended. */
type Client<T = void> = Generator<unknown, T, unknown>;

interface Engine {
  put(node: number, key: string): Client<Done>;
  get(node: number, key: string): Client<Done>;
  /** Starts the client, and lets the time until the next one pass. */
  start(client: Client, pauseMs: number): unknown;
  /** Until all clients have ended. */
  drain(): unknown;
  destroy(node: number): unknown;
  close(): unknown;
}

/** The figures in calm, and after the failure if there is one. */
export async function runTrial(plan: TrialPlan, context: PointContext): Promise<Estimates[]> {
  const { nodes, zones, failure, config: { timeoutMs } } = plan;
  const engine = context.engine === "live" ? await live(plan, context) : simulated(plan, context);
  const all = Array.from({ length: nodes }, (_, node) => node);
  let running = all;
  let started = 0;
  const total = (failure === "none" ? 1 : 2) * (CLIENTS_PER_PHASE + CLIENTS_UNCOUNTED);
  const offer = async (clients: number): Promise<Phase> => {
    const phase = new Phase(engine, timeoutMs, () => pick(context.random, running));
    for (let i = 0; i < clients; i++) {
      context.signal.throwIfAborted();
      if (started % 100 === 0) context.onProgress(started / total);
      await engine.start(phase.putAndGet(`k${started++}`), 2_000 / TRIAL_RATE);
    }
    return phase;
  };
  try {
    await offer(CLIENTS_UNCOUNTED);
    const calm = await offer(CLIENTS_PER_PHASE);
    await engine.drain();
    if (failure === "none") return [calm.estimates()];
    const last = await offer(CLIENTS_UNCOUNTED);
    const before = [...calm.acknowledged, ...last.acknowledged].slice(-CLIENTS_UNCOUNTED);
    const left = all.filter((node) => !isLost(node, failure, zones));
    // With no node left, clients still ask one.
    if (left.length > 0) running = left;
    await Promise.all(all.filter((node) => !left.includes(node)).map(engine.destroy));
    const during = await offer(CLIENTS_PER_PHASE);
    const readBack = new Phase(engine, timeoutMs, () => pick(context.random, running));
    for (const key of before) await engine.start(readBack.get(key), 1_000 / TRIAL_RATE);
    await engine.drain();
    const kept = shareOf(readBack.found, before.length);
    return [calm.estimates(), { ...during.estimates(), kept }];
  } finally {
    await engine.close();
  }
}

class Phase {
  readonly acknowledged: string[] = [];
  found = 0;
  private readonly getsMs: number[] = [];
  private readonly putsMs: number[] = [];
  private refused = 0;

  constructor(
    private readonly engine: Engine,
    private readonly timeoutMs: number,
    private readonly anyNode: () => number,
  ) {}

  *putAndGet(key: string): Client {
    const put = yield* this.engine.put(this.anyNode(), key);
    this.count(put, this.putsMs);
    if (put.outcome !== "ok") return;
    this.acknowledged.push(key);
    yield* this.get(key);
  }

  *get(key: string): Client {
    const got = yield* this.engine.get(this.anyNode(), key);
    this.count(got, this.getsMs);
    if (got.isFound === true) this.found++;
  }

  estimates(): Estimates {
    const { getsMs, putsMs, found, refused } = this;
    const [getMeanMs, getP99Ms] = latencyOfSamples(getsMs);
    const [putMeanMs, putP99Ms] = latencyOfSamples(putsMs);
    return {
      getMeanMs,
      getP99Ms,
      putMeanMs,
      putP99Ms,
      fresh: shareOf(found, getsMs.length),
      refused: shareOf(refused, refused + getsMs.length + putsMs.length),
    };
  }

  /** A request that has timed out was not refused: it counts as a slow one. */
  private count({ outcome, tookMs }: Done, timesMs: number[]): void {
    if (outcome === "ok" || tookMs >= this.timeoutMs) timesMs.push(tookMs);
    else this.refused++;
  }
}

function simulated({ nodes, zones, latency, config }: TrialPlan, { seed }: PointContext): Engine {
  const cluster = new SimulatedCluster({
    nodes,
    ...zones > 1 && { zones: zonesOf(nodes, zones) },
    latency,
    seed,
    // All background work runs, as on real nodes.
    config: clusterConfig(config),
  });
  const { ids, simulation } = cluster;
  return {
    put: (node, key) => cluster.put(ids[node] as string, key, btoa(key)),
    *get(node, key) {
      const read = yield* cluster.get(ids[node] as string, key);
      return { ...read, isFound: read.values.length > 0 };
    },
    start(client, pauseMs) {
      cluster.spawn(client as Steps<void>);
      cluster.runFor(pauseMs);
    },
    drain: () => cluster.run(),
    destroy: (node) => simulation.processes.destroy(simulation.machine(node)),
    close() {},
  };
}

async function live(plan: TrialPlan, { launch, seed }: PointContext): Promise<Engine> {
  if (launch === undefined) throw new Error("the live engine needs a launcher");
  const { zones, latency, config } = plan;
  const { nodes, kill, close } = await launch({
    nodes: plan.nodes,
    ...zones > 1 && { zones: zonesOf(plan.nodes, zones) },
    latency,
    config,
    seed: `${seed}`,
  });
  const at = (node: number) => nodes[node] as typeof nodes[number];
  const clients: Promise<void>[] = [];
  async function follow(client: Client): Promise<void> {
    for (let step = client.next(); !step.done;) step = client.next(await step.value);
  }
  return {
    *put(node, key) {
      return (yield livePut(at(node).url, key, key)) as Done;
    },
    *get(node, key) {
      return (yield liveGet(at(node).url, key)) as Done;
    },
    start(client, pauseMs) {
      clients.push(follow(client));
      return new Promise((resolve) => setTimeout(resolve, pauseMs));
    },
    drain: () => Promise.all(clients),
    destroy: (node) => kill(at(node).id),
    close,
  };
}
