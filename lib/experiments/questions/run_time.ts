/** How long a run of a scenario takes, within a factor of a few. It tells seconds from hours. */
import { type Distribution, parseDistribution, parseLegs } from "../../random/latency.ts";
import type { Scenario } from "../../simulation/scenario/scenario.ts";
import type { Engine } from "../experiment.ts";
import { operationsIn, type Trace } from "../../simulation/workload/trace.ts";
import { healsItself } from "../../simulation/unfinished.ts";

/** The simulator's time for one call between nodes, and for one member in a round of gossip. */
const CALL_MS = 0.03;
const RUMOUR_MS = 0.004;
/** The same for real processes, with the start of one and the comparison of one copy of a key. */
const LIVE = { callMs: 0.6, startMs: 300, copyMs: 0.7 };

export function runTimeMs(scenario: Scenario, engine: Engine): number {
  const { nodes: { length: nodes }, config, faults } = scenario;
  const { operations, keys, lastsMs } = loadOf(scenario);
  const calls = operations * (config.n + 1);
  // Replicas that nothing repairs are compared again and again, up to the scenario's limit.
  const heals = (config.readRepair || healsItself(scenario)) &&
    (!config.sloppy || config.hintedHandoff);
  const roundMs = 3 * config.timeoutMs;
  const healingMs = faults.length === 0 ? 0 : heals ? roundMs : scenario.convergeWithinMs;
  if (engine === "live") {
    return nodes * LIVE.startMs + Math.max(lastsMs, calls * LIVE.callMs) + healingMs +
      keys * config.n * LIVE.copyMs;
  }
  const times = (everyMs = 0): number => everyMs > 0 ? lastsMs / everyMs : 0;
  const rounds = [
    config.gossipIntervalMs,
    config.antiEntropyIntervalMs,
    ...faults.map(({ everyMs }) => everyMs),
  ]
    .reduce((sum: number, everyMs) => sum + times(everyMs), 1);
  const rereads = keys * healingMs / roundMs;
  return (calls + rereads) * CALL_MS + rounds * nodes * (CALL_MS + nodes * RUMOUR_MS);
}

interface Load {
  /** With those of the preload and the warm-up. */
  readonly operations: number;
  readonly keys: number;
  /** In the cluster's own time. */
  readonly lastsMs: number;
}

function loadOf(scenario: Scenario): Load {
  const { workload, durationMs, endWhenIdle } = scenario;
  const lasting = (busyMs: number): number =>
    endWhenIdle ? Math.min(busyMs, durationMs) : durationMs;
  if (workload.kind === "script") {
    const lastUs = workload.operations.reduce((last, { atUs }) => Math.max(last, atUs), 0);
    const { length } = workload.operations;
    return { operations: length, keys: length, lastsMs: lasting(lastUs / 1_000) };
  }
  const { rate, trace, clients, think, keys, preload, startMs = 0, warmUpMs = 0 } = workload;
  let apartMs = (requestMs(scenario) + typicalMs(think)) / clients;
  if (trace !== undefined) apartMs = traceMs(trace) / operationsIn(trace);
  if (rate !== undefined) apartMs = 1_000 / rate;
  apartMs = Math.max(apartMs, 0.001);
  const busyMs = Math.min(durationMs, warmUpMs + workload.operations * apartMs);
  const operations = busyMs / apartMs + (preload ? keys : 0);
  return { operations, keys: Math.min(keys, operations), lastsMs: lasting(startMs + busyMs) };
}

/** The last row begins with its time in µs. */
function traceMs({ rows }: Trace): number {
  return (parseInt(rows.slice(rows.trimEnd().lastIndexOf("\n") + 1)) || 0) / 1_000;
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
