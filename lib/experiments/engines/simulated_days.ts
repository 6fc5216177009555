/**
 * Simulates days of varying load on a cluster whose nodes have a limited capacity, and whose size
 * an autoscaler may change. A write counts as lost if a final read finds neither that write nor one
 * that has replaced it.
 */
import type { Policy } from "../../autoscale/policy.ts";
import { pick } from "../../dynamo/types/random.ts";
import type { LoadCurve } from "../../random/load_curve.ts";
import type { SeededRandom } from "../../random/seeded.ts";
import type { FaultHook } from "../../simulation/world/fault_hook.ts";
import { poissonArrivals } from "../workload/load.ts";
import { SimulatedCluster, type SimulatedRead, type Steps } from "./simulated_cluster.ts";
import { type Moment, SimulatedScaler } from "./simulated_scaling.ts";

interface DaysPlan {
  readonly nodes: number;
  /** The autoscaler's policy, or null for a cluster of fixed size. */
  readonly policy: Policy | null;
  readonly capacityPerSecond: number;
  /** The shape of the load over one day. Every day has the same shape. */
  readonly curve: LoadCurve;
  readonly peakPerSecond: number;
  /** The rate of additional reads of one hot key. They begin in the middle of the first day. */
  readonly hotPerSecond: number;
  readonly dayMs: number;
  readonly days: number;
  /** The number of keys in each partition that the load reads and writes. */
  readonly keysPerPartition: number;
  /**
   * The number of *cold* keys in each partition. They are written once before the first day and
   * never touched again, so only a transfer can bring them to a new owner.
   */
  readonly coldKeysPerPartition?: number;
  /** The second node crashes at this time of each day, and starts again after `downMs`. */
  readonly outage?: { readonly atMs: number; readonly downMs: number } | undefined;
  readonly hook?: FaultHook | undefined;
  readonly seed: number;
  readonly random: SeededRandom;
  readonly onProgress: (share: number) => void;
}

interface DaysResult {
  /** The state of the cluster over time, with `SAMPLES_PER_DAY` entries for each day. */
  readonly moments: readonly Moment[];
  /**
   * Counts of the last day's requests. `slow` includes the failed requests, and `failed` includes
   * the refused ones.
   */
  readonly requests: { sent: number; slow: number; failed: number };
  readonly acknowledged: number;
  readonly lost: number;
  /**
   * The number of copies of cold keys that were missing from an owner's disk at any sampling time.
   */
  readonly missingCopies: number;
}

export const REPLICAS = 3;
export const SAMPLES_PER_DAY = 120;
/**
 * A request counts as slow above this latency. It is the service level that the Dynamo paper gives
 * as its example (SOSP 2007, section 2.2).
 */
export const SLOW_MS = 300;
export const PARTITIONS = 40;
export const HOT_KEY = "key-0";
const PUT_SHARE = 0.25;
/**
 * The number of steps that all nodes together take for one request of this load, including their
 * background work.
 */
const STEPS_PER_REQUEST = 10;
/** A node refuses clients when its queue holds this many seconds of work. */
const QUEUE_SECONDS = 0.5;
/**
 * The most attempts at the final read of a key. The read is repeated because the nodes may still be
 * working off their queues and transfers.
 */
const LAST_READS_MAX = 100;

export function runDays(plan: DaysPlan): DaysResult {
  const { nodes, policy, dayMs, days, curve, random } = plan;
  const stepsPerSecond = plan.capacityPerSecond * STEPS_PER_REQUEST;
  const cluster = new SimulatedCluster({
    nodes,
    spares: (policy?.nodesMax ?? nodes) - nodes,
    seed: plan.seed,
    hook: plan.hook,
    latency: "exp(1)",
    capacity: { stepsPerSecond, queueMax: Math.ceil(stepsPerSecond * QUEUE_SECONDS) },
    config: {
      n: REPLICAS,
      partitions: PARTITIONS,
      sloppy: true,
      hintedHandoff: true,
      readRepair: true,
      gossipIntervalMs: 1_000,
      // The scrub and reaping are off, because they would read a large part of the small data set
      // in every simulated hour.
      scrubIntervalMs: 0,
      reapIntervalMs: 0,
    },
  });
  const scaler = new SimulatedScaler(cluster, policy);
  const clients = new Clients(cluster);
  const keys = evenKeys(cluster, "key", plan.keysPerPartition);
  const coldKeys = evenKeys(cluster, "cold", plan.coldKeysPerPartition ?? 0);
  cluster.spawn(clients.fill([...keys, ...coldKeys]));
  cluster.run();

  const startMs = cluster.nowMs;
  const { outage } = plan;
  if (outage !== undefined) {
    const faults = Array.from({ length: days }, (_, day) => {
      const atMs = startMs + day * dayMs + outage.atMs;
      return { ...outage, kind: "crash", node: "n2", atMs } as const;
    });
    cluster.simulation.scheduleActs({ faults });
  }
  const requests = { sent: 0, slow: 0, failed: 0 };
  function* request(key: string, isPut: boolean): Steps<void> {
    const isCounted = cluster.nowMs - startMs >= (days - 1) * dayMs;
    const node = clients.nodeOf(key);
    scaler.offer(node, key);
    const { outcome, tookMs } = yield* isPut ? clients.put(node, key) : clients.get(node, key);
    if (!isCounted) return;
    requests.sent++;
    if (outcome !== "ok") requests.failed++;
    if (outcome !== "ok" || tookMs > SLOW_MS) requests.slow++;
  }
  function* arrive(rate: number, timeOf: (evenMs: number) => number, next: () => Steps<void>) {
    for (const evenMs of poissonArrivals(rate, random)) {
      const atMs = timeOf(evenMs);
      if (atMs >= days * dayMs) return;
      yield* cluster.sleep(startMs + atMs - cluster.nowMs);
      cluster.spawn(next());
    }
  }
  cluster.spawn(arrive(
    plan.peakPerSecond,
    (ms) => dayMs * curve.positionOf(ms / dayMs),
    () => request(pick(random, keys), random.float() < PUT_SHARE),
  ));
  if (plan.hotPerSecond > 0) {
    cluster.spawn(
      arrive(plan.hotPerSecond, (ms) => dayMs / 2 + ms, () => request(HOT_KEY, false)),
    );
  }
  const missing = new Set<string>();
  cluster.spawn(
    watchCopies(cluster, coldKeys, days * SAMPLES_PER_DAY, dayMs / SAMPLES_PER_DAY, missing),
  );
  cluster.spawn(scaler.run(days * SAMPLES_PER_DAY, dayMs / SAMPLES_PER_DAY));
  cluster.run(() => plan.onProgress(Math.min(1, (cluster.nowMs - startMs) / (days * dayMs))));

  cluster.spawn(clients.audit());
  cluster.run();
  const moments = scaler.moments.map((moment) => ({ ...moment, atMs: moment.atMs - startMs }));
  const { acknowledged, lost } = clients;
  return { moments, requests, acknowledged, lost, missingCopies: missing.size };
}

/**
 * Checks the owners' disks `count` times, and adds each absent copy of the keys to `missing`. A
 * final read would not reveal these gaps, because former owners and read repair fill them later.
 */
function* watchCopies(
  cluster: SimulatedCluster,
  keys: readonly string[],
  count: number,
  intervalMs: number,
  missing: Set<string>,
): Steps<void> {
  const { machines, ring } = cluster.simulation;
  const byRange = Map.groupBy(keys, (key) => ring.rangeOfKey(key));
  for (let i = 0; i < count; i++) {
    yield* cluster.sleep(intervalMs);
    for (const { id, replica, disk } of machines) {
      const owned = replica?.ring.rangesOf(id).flatMap((range) => byRange.get(range) ?? []) ?? [];
      for (const key of owned) if (!disk.peek(key)) missing.add(`${id} ${key}`);
    }
  }
}

/**
 * Returns keys that are spread evenly, with the same number in each partition. A set this small
 * would load the nodes unevenly if it were chosen at random.
 */
function evenKeys(
  { simulation: { ring } }: SimulatedCluster,
  prefix: string,
  perPartition: number,
): string[] {
  const counts = new Map<number, number>();
  const keys: string[] = [];
  for (let i = 0; keys.length < PARTITIONS * perPartition; i++) {
    const range = ring.rangeOfKey(`${prefix}-${i}`);
    const count = (counts.get(range) ?? 0) + 1;
    counts.set(range, count);
    if (count <= perPartition) keys.push(`${prefix}-${i}`);
  }
  return keys;
}

class Clients {
  acknowledged = 0;
  lost = 0;
  /**
   * Maps each write to the writes that its client had read, and that it therefore replaces. A write
   * is identified by its value.
   */
  private readonly replaced = new Map<string, readonly string[]>();
  private readonly written = new Map<string, string[]>();
  private readonly lastRead = new Map<string, SimulatedRead>();

  constructor(private readonly cluster: SimulatedCluster) {}

  /**
   * Returns the first running owner of the key. The clients know the ring, and ask that node
   * directly.
   */
  nodeOf(key: string): string {
    const owners = this.cluster.primaries(key);
    return owners.find((id) => this.cluster.isUp(id)) ?? owners[0] as string;
  }

  *get(node: string, key: string): Steps<SimulatedRead> {
    const read = yield* this.cluster.get(node, key);
    if (read.outcome === "ok") this.lastRead.set(key, read);
    return read;
  }

  *put(node: string, key: string) {
    const { values = [], context = null } = this.lastRead.get(key) ?? {};
    const write = btoa(`${this.replaced.size}`);
    this.replaced.set(write, values);
    const done = yield* this.cluster.put(node, key, write, { context });
    if (done.outcome === "ok") {
      this.acknowledged++;
      this.written.set(key, [...this.written.get(key) ?? [], write]);
    }
    return done;
  }

  *fill(keys: readonly string[]): Steps<void> {
    for (const key of keys) yield* this.put(this.nodeOf(key), key);
  }

  /**
   * Reads every key, and counts the acknowledged writes that are lost. If a key cannot be read, all
   * its writes count as lost.
   */
  *audit(): Steps<void> {
    const { cluster } = this;
    for (const [key, writes] of this.written) {
      let missing = writes;
      for (let reads = 0; missing.length > 0 && reads < LAST_READS_MAX; reads++) {
        if (reads > 0) yield* cluster.sleep(1_000);
        const { values } = yield* cluster.get(this.nodeOf(key), key, { r: REPLICAS });
        const found = new Set(values);
        for (const write of found) this.replaced.get(write)?.forEach((older) => found.add(older));
        missing = writes.filter((write) => !found.has(write));
      }
      this.lost += missing.length;
    }
  }
}
