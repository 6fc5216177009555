/**
 * Builds the scenario with which `choose` tests a cluster: the requested load, with the requested
 * failure halfway through. Also computes the figures of that scenario's run.
 */
import { clusterConfig } from "../../dynamo/types/config.ts";
import { US_PER_MS } from "../../faults/link_rules.ts";
import { parseScenario, type Scenario } from "../../simulation/scenario/scenario.ts";
import { type Operation, precedes } from "../../simulation/workload/history.ts";
import type { Engine } from "../experiment.ts";
import type { ScenarioOutcome } from "../engines/live_scenario.ts";
import { type Advice, p99Of, type Shape } from "../../choose/advice.ts";
import { type Estimate, latencyOfRun, shareOf, Z_999 } from "../../stats/intervals.ts";
import { stepsPerSecondOf } from "../../choose/load.ts";
import { isLost, type Question } from "../../choose/question.ts";
import { nameOf, zonesOf } from "../../choose/words.ts";

/**
 * The limits of a trial on real processes. They share one machine, so the cluster and the load are
 * small.
 */
export const LIVE = { nodes: 12, rate: 200, requests: 4_000, killMs: 500 };
/**
 * The largest cluster that is simulated. A larger one is scaled down to this size, with the same
 * load on each node.
 */
const NODES_MAX = 32;
/**
 * The number of requests that are measured before the failure, and again after it: for the best
 * cluster, and for the alternatives.
 */
const REQUESTS = { best: 6_000, other: 2_000 };
/**
 * The lowest rate of requests a second that a trial aims for. At a lower rate, the run would be
 * mostly gossip.
 */
const RATE_MIN = 20;
/**
 * The most requests that may be sent while a phase settles, before its measurement begins. If the
 * rate would need more, load and capacity are scaled down together.
 */
const SETTLING_REQUESTS_MAX = 4_000;
/**
 * The lowest `requestsMax` of a scaled-down node. That limit on open requests is scaled with the
 * load, but must leave room for random bursts.
 */
const OPEN_MIN = 256;
const STEPS_PER_SECOND_MAX = 1_000_000;
/**
 * The share of the requests that are *read-backs*: gets of a key that are sent as soon as its put
 * is acknowledged. It is lower if the load has fewer puts or fewer gets than that.
 */
const READ_BACKS = 0.25;

export interface Trial {
  readonly shape: Shape;
  /**
   * The user's question, with `rate` and `nodeRate` as scaled for this trial. On real processes,
   * `nodeRate` is infinite.
   */
  readonly question: Question;
  readonly scenario: Scenario;
  /**
   * The phases before and after the failure. Each begins at `atMs`, and measures the requests that
   * start between `fromMs` and `toMs`.
   */
  readonly phases: readonly Record<"atMs" | "fromMs" | "toMs", number>[];
}

export function trialOf(advice: Advice, whole: Shape, engine: Engine, seed: number): Trial {
  const { question: asked, latency } = advice;
  const { zones, survive, puts, routing } = asked;
  const isLive = engine === "live";
  const most = isLive ? LIVE.nodes : NODES_MAX;
  const shape = { ...whole, nodes: Math.min(whole.nodes, most - most % zones) };
  // Each phase first needs time to settle: nodes must hear of each other or of the failure, and
  // requests must be in flight.
  const idle = advice.predict({ ...shape, r: shape.n, w: shape.n }, "none", { ...asked, rate: 0 });
  const settleMs = (isLive ? 2_000 : 50) + 1.5 * p99Of(idle, { puts: 0.5 });
  const wanted = asked.rate * shape.nodes / whole.nodes;
  const scale = Math.min(
    1,
    1_000 * SETTLING_REQUESTS_MAX / settleMs / wanted,
    STEPS_PER_SECOND_MAX / (stepsPerSecondOf(asked) + 10),
  );
  const question = isLive
    ? { ...asked, rate: Math.min(wanted, LIVE.rate), nodeRate: Infinity }
    : { ...asked, rate: scale * wanted, nodeRate: scale * asked.nodeRate };
  const requests = isLive ? LIVE.requests : REQUESTS[whole === advice.best ? "best" : "other"];
  const offered = Math.max(question.rate, Math.min(RATE_MIN, question.nodeRate / RATE_MIN));
  const countedMs = Math.ceil(1_000 * requests / offered);
  // The failure comes only after the last measured request of the first phase has had time to
  // finish.
  const failureMs = Math.ceil(2 * settleMs + countedMs);
  const phases = (survive === "none" ? [0] : [0, failureMs])
    .map((atMs) => ({ atMs, fromMs: atMs + settleMs, toMs: atMs + settleMs + countedMs }));
  const endMs = phases.at(-1)?.toMs ?? 0;
  const config = advice.configOf(shape);
  const requestsMax = Math.max(OPEN_MIN, Math.ceil(scale * advice.configOf(whole).requestsMax));
  const readBacks = Math.min(READ_BACKS, puts, 1 - puts);
  const stepsPerSecond = stepsPerSecondOf(question);
  const zoneOf = zonesOf(shape.nodes, zones);
  const nodes = zoneOf.map((zone, i) => ({ id: `n${i + 1}`, ...zones > 1 && { zone } }));
  const roundedRate = offered < 10 ? Number(offered.toPrecision(2)) : Math.round(offered);
  const scenario = parseScenario({
    name: `${nameOf(shape)}, at ${roundedRate} requests a second`,
    seed,
    nodes,
    // The default configuration is the base, so that all background work runs as on real nodes.
    config: clusterConfig({ ...config, ...!isLive && { requestsMax } }),
    network: { latency },
    disk: { load: "0", store: "0" },
    // Each node can queue about half a second of work, so that only an overload fills its queue.
    ...!isLive && { capacity: { stepsPerSecond, queueMax: Math.ceil(500 + stepsPerSecond / 2) } },
    workload: {
      clients: 1,
      openLoop: true,
      think: `exp(${Number((offered * (1 - readBacks) / 1_000).toPrecision(6))})`,
      operations: Math.round(offered * endMs / 1_000),
      keys: 1_000_000,
      acts: { get: 1 - puts - readBacks, put: puts },
      readBack: puts === 0 ? 0 : readBacks / puts,
      ...routing === "any" ? { routing: "balancer" } : { routing: "primaries", failover: true },
    },
    durationMs: Math.min(86_400_000, 10 * Math.ceil(endMs)),
    faults: nodes.filter((_, i) => isLost(i, survive, zones))
      .map(({ id }) => ({ kind: "wipe", node: id, atMs: failureMs, downMs: 86_400_000 })),
  });
  return { shape, question: { ...question, rate: offered }, scenario, phases };
}

/**
 * Returns the measured figures of each phase, by name: before the failure, and after it if there is
 * one.
 */
export function figuresOf(
  { scenario, phases }: Trial,
  { history, checks }: ScenarioOutcome,
  engine: Engine,
): Record<string, Estimate>[] {
  const lost = scenario.faults.flatMap((fault) => "node" in fault ? fault.node : []);
  const isLeft = (node: string) => !lost.includes(node) || lost.length === scenario.nodes.length;
  const all = history.operations.filter(({ healing }) => !healing);
  const acknowledged = all.filter(({ kind, outcome }) => kind === "put" && outcome === "ok");
  const putsOf = new Map(acknowledged.map((put) => [put.key, put]));
  // The checker counts each excused loss once, but any other loss once for each owner of the put.
  const { found = 0, excused = 0 } = checks.find(({ name }) => name === "no-lost-write") ?? {};
  const owners = Math.min(scenario.config.n, scenario.nodes.length);
  const keptPuts = acknowledged.length - found / owners - excused;
  return phases.map(({ atMs, fromMs, toMs }, phase) => {
    const nextUs = (phases[phase + 1]?.atMs ?? Infinity) * US_PER_MS;
    // Two kinds of request are not counted: those that the failure cut off while in progress, and
    // those sent to a lost node, after which the client asks another node.
    const startedFrom = (ms: number): Operation[] =>
      all.filter(({ startedAt, endedAt, node, outcome }) =>
        startedAt >= ms * US_PER_MS && startedAt < toMs * US_PER_MS &&
        (endedAt < nextUs || outcome === "ok") && (phase === 0 || isLeft(node))
      );
    const counted = startedFrom(fromMs);
    const offered = phase === 0
      ? counted
      : startedFrom(atMs + (engine === "live" ? LIVE.killMs : 0));
    const timesOf = (kind: string): [Estimate, Estimate] =>
      latencyOfRun(counted.filter((each) => each.kind === kind && !hasError(each)).map(tookMs));
    const [getMeanMs, getP99Ms] = timesOf("get");
    const [putMeanMs, putP99Ms] = timesOf("put");
    const readBacks = counted.filter((get) => {
      const put = putsOf.get(get.key);
      if (get.kind !== "get" || get.outcome !== "ok" || put === undefined) return false;
      return precedes(put, get) && get.startedAt - put.endedAt < US_PER_MS;
    });
    const fresh = readBacks.filter(({ key, returned }) =>
      returned.includes(putsOf.get(key)?.id ?? 0)
    );
    const refusedOf = (requests: readonly Operation[]): Estimate =>
      shareOf(requests.filter(hasError).length, requests.length, Z_999);
    return {
      getMeanMs,
      getP99Ms,
      putMeanMs,
      putP99Ms,
      fresh: shareOf(fresh.length, readBacks.length, Z_999),
      refused: refusedOf(offered),
      getRefused: refusedOf(offered.filter(({ kind }) => kind === "get")),
      putRefused: refusedOf(offered.filter(({ kind }) => kind === "put")),
      ...phase > 0 && { kept: shareOf(keptPuts, acknowledged.length, Z_999) },
    };
  });
}

function tookMs({ startedAt, endedAt }: Operation): number {
  return (endedAt - startedAt) / US_PER_MS;
}

/**
 * Returns true if the client got an error before its timeout. A write with an error may still be
 * stored. A request that timed out counts as slow, and not as an error.
 */
function hasError(operation: Operation): boolean {
  return operation.outcome !== "ok" && tookMs(operation) < operation.options.timeoutMs;
}
