/**
 * What a run of a scenario costs. The time is right within a factor of a few: it tells seconds from hours.
 * Most constants are from `tools/bench/questions.ts`.
 */
import { isMembershipFault } from "../../faults/faults.ts";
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

/** The simulator's time for one call between nodes, and for one member in a round of gossip. */
const CALL_MS = 0.02;
const RUMOUR_MS = 0.002;
/** For the start of a node, for one record in a scan, and for one byte of a put. */
const START_MS = 1;
const SCAN_MS = 0.0015;
const BYTE_MS = 3e-6;
/**
 * A change of members takes this long for each pair of ranges, because the nodes go over all ranges
 * whenever one has moved. It is fitted to joins on 5 to 600 nodes.
 */
const CHANGE_MS = 0.007;
/** For real processes: a call, the start of one, and the comparison of one copy of a key. */
const LIVE = { callMs: 0.6, startMs: 300, copyMs: 0.7 };

/** What a call and its reply carry besides a value. */
const FRAME_BYTES = 300;

/** Peak memory, with the garbage that is not yet collected. A *pair* is what one node keeps of another. */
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
/** Less than what V8 keeps alive for each. A value is base64, and its replicas share one string. */
const LEAST_BYTES = { pair: 8, watchedPair: 140, copy: 100, valueByte: 4 / 3 };
/** Deno keeps longer values outside the heap. */
const HEAP_VALUE_BYTES_MAX = 6_144;

export function runTimeMs(scenario: Scenario, engine: Engine): number {
  return timeMsWith(healingMsOf(scenario, engine), scenario, engine);
}

/** Whether most of that time is for a healing, which a run is spared if its faults meet no write. */
export function mayEndSooner(scenario: Scenario, engine: Engine): boolean {
  const calmMs = healingMsOf({ ...scenario, faults: [] }, engine);
  return runTimeMs(scenario, engine) > 2 * timeMsWith(calmMs, scenario, engine);
}

function timeMsWith(healingMs: number, scenario: Scenario, engine: Engine): number {
  const { nodes: { length: nodes }, config, faults } = scenario;
  const { operations, puts, keys, lastsMs } = loadOf(scenario);
  const calls = operations * (config.n + 1);
  const roundMs = 3 * config.timeoutMs;
  if (engine === "live") {
    return nodes * LIVE.startMs + Math.max(lastsMs, calls * LIVE.callMs) + healingMs +
      keys * config.n * LIVE.copyMs;
  }
  const times = (everyMs = 0): number => everyMs > 0 ? lastsMs / everyMs : 0;
  const restarts = faults.reduce((sum, { everyMs }) => sum + times(everyMs), 0);
  // To begin watching all peers costs about as much as a round.
  const rounds = Math.sign(config.gossipIntervalMs) *
    (1 + restarts + gossipRoundsIn(lastsMs + healingMs, scenario));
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

/** How long a run goes on after its load, in the cluster's own time. */
function healingMsOf(scenario: Scenario, engine: Engine): number {
  const { faults, config: { mode, timeoutMs, readRepair, sloppy, hintedHandoff } } = scenario;
  // Replicas that nothing repairs are compared again and again, up to the scenario's limit.
  const heals = (readRepair || healsItself(scenario)) && (!sloppy || hintedHandoff);
  if (faults.length > 0 && !heals) return scenario.convergeWithinMs;
  if (engine === "live") return faults.length > 0 ? 3 * timeoutMs : 0;
  return faults.length > 0 || mode !== "dvv" ? 6 * timeoutMs : 0;
}

export function runMemory(scenario: Scenario): MemoryPart[] {
  const { nodes: { length: nodes }, config, workload: { valueBytes } } = scenario;
  const { operations, puts, keys, lastsMs } = loadOf(scenario);
  const [gossips, isRecorded] = [config.gossipIntervalMs > 0, needsRecord(scenario)];
  const [owners, records] = [Math.min(config.n, nodes), Math.min(keys, puts)];
  const rounds = gossipRoundsIn(lastsMs + healingMsOf(scenario, "simulated"), scenario);
  // The number of nodes that one has heard of triples with each round.
  const heard = Math.min(1, 3 ** rounds / nodes) * BYTES.heardPair +
    Math.min(rounds, config.phiWindow) * BYTES.heartbeat;
  const pair = BYTES.pair + (gossips ? BYTES.watchedPair + heard : 0);
  // Nodes share their first ring, but no later one.
  const ring = scenario.faults.some(isMembershipFault)
    ? rangesOf(scenario) * BYTES.changedRange
    : 0;
  // The record keeps every value. A disk keeps a few siblings of a key that is written often.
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
 * How many keys the preload stores before anything can hinder it, even if puts take ten times as long as
 * usual. What a load stores is never certain: it may fail, delete, or draw few of its keys.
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
  /** With those of the preload and the warm-up. */
  readonly operations: number;
  readonly puts: number;
  readonly keys: number;
  /** When the measured requests begin, and when they end. These three are in the cluster's own time. */
  readonly fromMs: number;
  readonly toMs: number;
  readonly lastsMs: number;
}

/** A rough estimate. */
export function loadOf(scenario: Scenario): Load {
  const { workload, network, durationMs, endWhenIdle } = scenario;
  const lasting = (busyMs: number): number =>
    endWhenIdle ? Math.min(busyMs, durationMs) : durationMs;
  if (workload.kind === "script") {
    const lastUs = workload.operations.reduce((last, { atUs }) => Math.max(last, atUs), 0);
    const { length } = workload.operations;
    const puts = length * putShareOf(workload.operations.map(({ act }) => act));
    const toMs = lastUs / 1_000;
    return { operations: length, puts, keys: length, fromMs: 0, toMs, lastsMs: lasting(toMs) };
  }
  const { rate, trace, clients, think, preload, inserts = 0, startMs = 0, warmUpMs = 0 } = workload;
  // The limit of the bandwidth begins after the preload.
  const sendMs = 1_000 * (FRAME_BYTES + workload.valueBytes) / (network.bytesPerSecond ?? Infinity);
  let apartMs = (requestMs(scenario) + sendMs + typicalMs(think)) / clients;
  if (trace !== undefined) apartMs = traceMs(trace) / operationsIn(trace);
  if (rate !== undefined) apartMs = 1_000 / rate;
  apartMs = Math.max(apartMs, 0.001);
  const busyMs = Math.min(durationMs, warmUpMs + workload.operations * apartMs);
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

/** Roughly how many different keys so many draws give, if there is no lack of keys. */
function distinctIn(draws: number, workload: MixedWorkload): number {
  const { pattern, keys, trace } = workload;
  if (pattern === undefined || pattern === "uniform" || trace !== undefined) return draws;
  const { skew = 0, hotKeys = 0, hotShare = 0 } = { ...defaultsOf(pattern, keys), ...workload };
  if (pattern === "hot-set") return Math.min(draws, hotKeys + (1 - hotShare) * draws);
  // Heaps' law: with a skew of 3, for example, eight times the draws give only twice the keys.
  return Math.min(draws, 2 * draws ** (1 / Math.max(1, skew)));
}

function keysOf({ trace, keys }: MixedWorkload): number {
  return trace === undefined ? keys : columnsOf(trace).distinctKeys.length;
}

/** An update is a get and a put. */
function putShareOf(
  acts: typeof ACTS_WITH_VALUE,
  weights: Readonly<Record<string, number>> = {},
): number {
  let [puts, operations] = [0, 0];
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

/** A heavy tail may have no mean. */
function typicalMs(latency: Distribution | string): number {
  const mean = (typeof latency === "string" ? parseDistribution(latency) : latency).mean();
  return Number.isFinite(mean) ? mean : 100;
}

/** Of a put. */
function requestMs({ network: { latency, clients, zones = {} }, disk }: Scenario): number {
  const { W, A, other, remoteMs } = parseLegs(latency);
  const farMs = Math.max(remoteMs, ...Object.values(zones).flatMap(Object.values).map(typicalMs));
  return [W, A, other, clients, clients, disk.store].map(typicalMs).reduce(
    (sum, ms) => sum + ms,
    2 * farMs,
  );
}
