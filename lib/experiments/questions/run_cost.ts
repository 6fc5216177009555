/**
 * Estimates the time and the memory that one run of a scenario needs. The time is right within a
 * factor of a few, which is enough to tell seconds from hours. Most constants were measured with
 * `tools/bench/questions.ts`.
 */
import { isMembershipFault } from "../../faults/fault_traits.ts";
import { defaultsOf } from "../../random/keys.ts";
import { type Distribution, parseDistribution, parseLegs } from "../../random/latency.ts";
import type { Scenario } from "../../simulation/scenario/scenario.ts";
import { PRELOADS_AT_ONCE } from "../../simulation/workload/clients.ts";
import {
  ACTS,
  ACTS_WITH_VALUE,
  type MixedWorkload,
} from "../../simulation/workload/workload_plan.ts";
import { plural } from "../../text/format.ts";
import { needsRecord } from "../engines/scenario_outcome.ts";
import type { Engine } from "../experiment.ts";
import type { MemoryPart } from "../memory.ts";
import { columnsOf, operationsIn, type Trace } from "../../simulation/workload/trace.ts";
import { healsItself } from "../../simulation/unfinished.ts";

/**
 * The CPU time to simulate one call between nodes. `RUMOUR_MS` is that for one member's entry in a
 * gossip message.
 */
const CALL_MS = 0.02;
const RUMOUR_MS = 0.002;
/**
 * The CPU time to simulate the start of a node. `SCAN_MS` is that for one record in a scan, and
 * `BYTE_MS` for one byte of a put.
 */
const START_MS = 1;
const SCAN_MS = 0.0015;
const BYTE_MS = 3e-6;
/**
 * The CPU time of a membership change, per pair of ranges. The cost is quadratic because the nodes
 * go over all ranges whenever one has moved. The value is fitted to joins on 5 to 600 nodes.
 */
const CHANGE_MS = 0.007;
/**
 * The costs on real processes: of one call, of starting one process, and of comparing one copy of a
 * key.
 */
const LIVE = { callMs: 0.6, startMs: 300, copyMs: 0.7 };

/** The bytes that a call and its reply carry in addition to the value. */
const FRAME_BYTES = 300;

/**
 * The peak memory of each kind of thing in a simulation, including garbage that is not collected
 * yet. A *pair* is the state that one node keeps about another node.
 */
const BYTES = {
  node: 60e3,
  pair: 12,
  watchedPair: 200,
  heardPair: 600,
  changedRange: 400,
  heartbeat: 15,
  copy: 800,
  operation: 400,
  recordedOperation: 1_100,
  valueByte: 1.7,
};
/**
 * Lower bounds on the memory that V8 keeps alive for each kind of thing. A value is stored as
 * base64, and its replicas share one string.
 */
const LEAST_BYTES = { pair: 8, watchedPair: 140, copy: 100, valueByte: 4 / 3 };
/**
 * The size of the longest value that lives on the JavaScript heap. Deno keeps longer ones outside
 * it.
 */
const HEAP_VALUE_BYTES_MAX = 6_144;

export function runTimeMs(scenario: Scenario, engine: Engine): number {
  return timeMsWith(healingMsOf(scenario, engine), scenario, engine);
}

/**
 * Returns true if most of the estimated time is for healing after the faults. A run skips that
 * healing if its faults affected no write.
 */
export function mayEndSooner(scenario: Scenario, engine: Engine): boolean {
  const calmMs = healingMsOf({ ...scenario, faults: [] }, engine);
  return runTimeMs(scenario, engine) > 2 * timeMsWith(calmMs, scenario, engine);
}

function timeMsWith(healingMs: number, scenario: Scenario, engine: Engine): number {
  const { config, faults } = scenario;
  const nodes = scenario.nodes.length;
  const { operations, puts, keys, lastsMs } = loadOf(scenario);
  const calls = operations * (config.n + 1);
  const roundMs = 3 * config.timeoutMs;
  if (engine === "live") {
    return nodes * LIVE.startMs + Math.max(lastsMs, calls * LIVE.callMs) + healingMs +
      keys * config.n * LIVE.copyMs;
  }
  const times = (everyMs = 0): number => everyMs > 0 ? lastsMs / everyMs : 0;
  const restarts = faults.reduce((sum, { everyMs }) => sum + times(everyMs), 0);
  // A node's start, at which it begins to watch all its peers, costs about as much as a round of
  // gossip.
  const rounds = config.gossipIntervalMs > 0
    ? 1 + restarts + gossipRoundsIn(lastsMs + healingMs, scenario)
    : 0;
  const exchanges = nodes * times(config.antiEntropyIntervalMs);
  const rereads = healsItself(scenario) ? 0 : keys * healingMs / roundMs;
  return (nodes + restarts) * START_MS + (calls + exchanges + rereads) * CALL_MS +
    rounds * nodes * (CALL_MS + nodes * RUMOUR_MS) +
    faults.filter(isMembershipFault).length * rangesOf(scenario) ** 2 * CHANGE_MS +
    times(config.reapIntervalMs) * Math.min(keys, puts) * config.n * SCAN_MS +
    puts * scenario.workload.valueBytes * BYTE_MS;
}

function rangesOf(
  { nodes, config: { partitioning, partitions, tokensPerNode } }: Scenario,
): number {
  if (partitioning !== "random-tokens") return partitions;
  return nodes.reduce((sum, { weight }) => sum + weight * tokensPerNode, 0);
}

/**
 * Estimates how long a run goes on after its load, in the cluster's own time, which is virtual in a
 * simulation.
 */
function healingMsOf(scenario: Scenario, engine: Engine): number {
  const { faults, config: { mode, timeoutMs, readRepair, sloppy, hintedHandoff } } = scenario;
  // If nothing repairs the replicas, the run keeps comparing them until `convergeWithinMs` is over.
  const heals = (readRepair || healsItself(scenario)) && (!sloppy || hintedHandoff);
  if (faults.length > 0 && !heals) return scenario.convergeWithinMs;
  if (engine === "live") return faults.length > 0 ? 3 * timeoutMs : 0;
  return faults.length > 0 || mode !== "dvv" ? 6 * timeoutMs : 0;
}

export function runMemory(scenario: Scenario): MemoryPart[] {
  const { config, workload: { valueBytes } } = scenario;
  const nodes = scenario.nodes.length;
  const { operations, puts, keys, lastsMs } = loadOf(scenario);
  const gossips = config.gossipIntervalMs > 0;
  const isRecorded = needsRecord(scenario);
  const owners = Math.min(config.n, nodes);
  const records = Math.min(keys, puts);
  const rounds = gossipRoundsIn(lastsMs + healingMsOf(scenario, "simulated"), scenario);
  // The number of peers that a node has heard of triples with each round of gossip.
  const heard = Math.min(1, 3 ** rounds / nodes) * BYTES.heardPair +
    Math.min(rounds, config.phiWindow) * BYTES.heartbeat;
  const pair = BYTES.pair + (gossips ? BYTES.watchedPair + heard : 0);
  // All simulated nodes share the first ring in memory. After a membership change, each has its
  // own.
  const ring = scenario.faults.some(isMembershipFault)
    ? rangesOf(scenario) * BYTES.changedRange
    : 0;
  // The run's detailed record, if kept, holds every value. Otherwise only the disks hold values:
  // about two siblings of a key that is written often.
  const values = isRecorded ? puts : Math.min(puts, 2 * keys);
  const preloaded = surelyPreloaded(scenario);
  return [{
    cause: plural(nodes, gossips ? "gossiping node" : "node"),
    remedy: "use fewer nodes",
    bytes: nodes * (BYTES.node + ring + nodes * pair),
    leastBytes: nodes * (nodes - 1) * (gossips ? LEAST_BYTES.watchedPair : LEAST_BYTES.pair),
    isOnHeap: true,
  }, {
    cause: plural(Math.round(records), "key"),
    remedy: "use fewer keys",
    bytes: records * owners * BYTES.copy,
    leastBytes: preloaded * LEAST_BYTES.copy,
    isOnHeap: true,
  }, {
    cause: `values of ${plural(valueBytes, "byte")}`,
    remedy: "use smaller values",
    bytes: values * valueBytes * BYTES.valueByte,
    leastBytes: preloaded * valueBytes * LEAST_BYTES.valueByte,
    isOnHeap: valueBytes <= HEAP_VALUE_BYTES_MAX,
  }, {
    cause: "the operations",
    remedy: "use more runs of fewer operations",
    bytes: operations * (isRecorded ? BYTES.recordedOperation : BYTES.operation),
    leastBytes: 0,
    isOnHeap: true,
  }];
}

/**
 * Returns a lower bound on the keys that the preload stores before any fault can hinder it, even if
 * puts take ten times as long as usual. The load itself adds nothing to this bound, because it may
 * fail, delete, or touch few of its keys.
 */
function surelyPreloaded(scenario: Scenario): number {
  const { workload, config, capacity, faults, durationMs, nodes } = scenario;
  if (workload.kind !== "mix" || !workload.preload || capacity !== undefined) return 0;
  const putMs = 10 * (requestMs(scenario) + typicalMs(scenario.disk.load)) + 1;
  const timeoutMs = Math.min(...workload.options.map((each) => each.timeoutMs ?? config.timeoutMs));
  const mayRefuse = nodes.length < config.n || config.requestsMax < 2 * PRELOADS_AT_ONCE ||
    config.requestBytesMax < 4 * PRELOADS_AT_ONCE * workload.valueBytes;
  if (mayRefuse || putMs > timeoutMs) return 0;
  const calmMs = Math.min(durationMs, ...faults.map(({ atMs }) => atMs));
  return Math.min(keysOf(workload), PRELOADS_AT_ONCE * Math.floor(calmMs / putMs));
}

function gossipRoundsIn(ms: number, { config: { gossipIntervalMs } }: Scenario): number {
  return gossipIntervalMs > 0 ? ms / gossipIntervalMs : 0;
}

interface Load {
  /** The number of operations, including those of the preload and the warm-up. */
  readonly operations: number;
  readonly puts: number;
  readonly keys: number;
  /**
   * The time at which the measured requests begin. They end at `toMs`, and the run's load and
   * faults at `lastsMs`. All three are in the cluster's own time.
   */
  readonly fromMs: number;
  readonly toMs: number;
  readonly lastsMs: number;
}

/** Returns a rough estimate of the size and the duration of a scenario's load. */
export function loadOf(scenario: Scenario): Load {
  const { workload, network, durationMs, endWhenIdle } = scenario;
  const lasting = (busyMs: number): number =>
    endWhenIdle ? Math.min(busyMs, durationMs) : durationMs;
  if (workload.kind === "script") {
    const lastUs = workload.operations.reduce((last, { atUs }) => Math.max(last, atUs), 0);
    const operations = workload.operations.length;
    const puts = operations * putShareOf(workload.operations.map(({ act }) => act));
    const toMs = lastUs / 1_000;
    return { operations, puts, keys: operations, fromMs: 0, toMs, lastsMs: lasting(toMs) };
  }
  const { rate, trace, clients, think, preload, inserts = 0, startMs = 0, warmUpMs = 0 } = workload;
  // The time to send a value applies to the load only, because the bandwidth limit begins after the
  // preload.
  const sendMs = 1_000 * (FRAME_BYTES + workload.valueBytes) / (network.bytesPerSecond ?? Infinity);
  let apartMs = (requestMs(scenario) + sendMs + typicalMs(think)) / clients;
  if (trace !== undefined) apartMs = traceMs(trace) / operationsIn(trace);
  if (rate !== undefined) apartMs = 1_000 / rate;
  apartMs = Math.max(apartMs, 0.001);
  const measuredMs = Math.min(workload.forMs ?? Infinity, workload.operations * apartMs);
  const busyMs = Math.min(durationMs, warmUpMs + measuredMs);
  const preloaded = preload ? keysOf(workload) : 0;
  const preloadMs = preloaded / PRELOADS_AT_ONCE * requestMs(scenario);
  const beginMs = Math.max(startMs, preloadMs);
  const drawn = busyMs / apartMs;
  const puts = drawn *
    (trace ? putShareOf(columnsOf(trace).acts) : putShareOf(ACTS, workload.acts));
  return {
    operations: preloaded + drawn,
    puts: preloaded + puts,
    keys: Math.min(keysOf(workload), preloaded + distinctIn(drawn, workload)) + inserts * puts,
    fromMs: beginMs + warmUpMs,
    toMs: beginMs + busyMs,
    lastsMs: lasting(beginMs + busyMs),
  };
}

/**
 * Estimates how many distinct keys come up in `draws` draws, assuming an unlimited supply of keys.
 */
function distinctIn(draws: number, workload: MixedWorkload): number {
  const { pattern, keys, trace } = workload;
  if (pattern === undefined || pattern === "uniform" || trace !== undefined) return draws;
  const { skew = 0, hotKeys = 0, hotShare = 0 } = { ...defaultsOf(pattern, keys), ...workload };
  if (pattern === "hot-set") return Math.min(draws, hotKeys + (1 - hotShare) * draws);
  // Skewed draws follow Heaps' law. With a skew of 3, for example, eight times as many draws give
  // only twice as many distinct keys.
  return Math.min(draws, 2 * draws ** (1 / Math.max(1, skew)));
}

function keysOf({ trace, keys }: MixedWorkload): number {
  return trace === undefined ? keys : columnsOf(trace).distinctKeys.length;
}

/**
 * Returns the share of puts among the operations of a mix. An update counts as two operations: a
 * get and a put.
 */
function putShareOf(
  acts: typeof ACTS_WITH_VALUE,
  weights: Readonly<Record<string, number>> = {},
): number {
  let puts = 0;
  let operations = 0;
  for (const act of acts) {
    const weight = weights[act] ?? 1;
    if (ACTS_WITH_VALUE.includes(act)) puts += weight;
    operations += act === "update" ? 2 * weight : weight;
  }
  return puts / operations || 0;
}

function traceMs(trace: Trace): number {
  return (columnsOf(trace).timesUs.at(-1) ?? 0) / 1_000;
}

/**
 * Returns the mean of a latency distribution, or 100 ms for one with so heavy a tail that it has no
 * mean.
 */
function typicalMs(latency: Distribution | string): number {
  const mean = (typeof latency === "string" ? parseDistribution(latency) : latency).mean();
  return Number.isFinite(mean) ? mean : 100;
}

/** Estimates the latency of one put, as its client sees it. */
function requestMs({ network: { latency, clients, zones = {} }, disk }: Scenario): number {
  const { W, A, other, remoteMs } = parseLegs(latency);
  const farMs = Math.max(remoteMs, ...Object.values(zones).flatMap(Object.values).map(typicalMs));
  return [W, A, other, clients, clients, disk.store].map(typicalMs).reduce(
    (sum, ms) => sum + ms,
    2 * farMs,
  );
}
