/** Laws of the network: nothing is faster than its delays and its bandwidth allow. */
import { type Leg, parseLegs } from "../../lib/random/latency.ts";
import type { Scenario } from "../../lib/simulation/scenario/scenario.ts";
import { figure, type QuestionAnswer, warnsOf } from "./answer.ts";
import { atLeast, atMost, type Law, meanOf } from "./law.ts";
import { isServed } from "./replay.ts";
import { minMs, shapeOf } from "./specs.ts";

type Zone = string | undefined;

export const roundTrips: Law = {
  name: "no latency is below the round trips that its quorum needs",
  domain: "every run that is not ordered, as latencies do not count in those",
  appliesTo: ({ order }) => order === undefined,
  claims(answer) {
    const served = answer.replays().flatMap(({ measured }) => measured).filter(isServed);
    return [...Map.groupBy(served, ({ last }) => last.kind)].flatMap(([kind, requests]) => {
      const quorums = requests.map(({ last: { options } }) => options[kind === "get" ? "r" : "w"]);
      const floorMs = fastestMs(answer.scenario, kind, Math.min(...quorums));
      const shortestUs = Math.min(...requests.map(({ last }) => last.endedAt - last.startedAt));
      return [
        atLeast(`the fastest ${kind}`, shortestUs / 1_000, floorMs),
        atLeast(`${kind} p50`, figure(answer, kind, "p50"), floorMs),
        atLeast(`${kind} mean`, figure(answer, kind, "mean"), floorMs),
      ];
    });
  },
};

/**
 * Returns the lowest possible latency: the round trip to the nearest node, plus the round trip from
 * the best coordinator to the last replica of its quorum.
 */
function fastestMs(scenario: Scenario, kind: string, quorum: number): number {
  const { network, nodes, spares, workload } = scenario;
  const legs = parseLegs(network.latency);
  const regional = (from: Zone, to: Zone): string | undefined =>
    network.zones?.[from ?? ""]?.[to ?? ""] ?? network.zones?.[to ?? ""]?.[from ?? ""];
  const clientMs = (from: Zone, to: Zone): number =>
    minMs(shapeOf(regional(from, to) ?? network.clients));
  const legMs = (leg: Leg, from: Zone, to: Zone): number => {
    const spec = regional(from, to);
    if (spec !== undefined) return minMs(shapeOf(spec));
    if (from !== undefined && from === to) return minMs(legs[leg].shape);
    return minMs((legs.far ?? legs)[leg].shape) + legs.remoteMs;
  };
  const [out, back]: [Leg, Leg] = kind === "get" ? ["R", "S"] : ["W", "A"];
  const zones = [...nodes, ...spares].map(({ zone }) => zone);
  const toQuorum = zones.map((from, i) => {
    const trips = zones.map((to, j) => i === j ? 0 : legMs(out, from, to) + legMs(back, to, from));
    return trips.sort((a, b) => a - b)[Math.min(quorum, trips.length) - 1] as number;
  });
  const toNode = zones.map((zone) => clientMs(workload.zone, zone) + clientMs(zone, workload.zone));
  return Math.min(...toNode) + Math.min(...toQuorum);
}

export const bytesOverLinks: Law = {
  name: "no more bytes are counted than all links can carry until the copies are equal",
  domain: "a bandwidth on all links, and no fault that duplicates messages",
  appliesTo: ({ faults }) => !faults.some(({ kind }) => kind === "duplicate"),
  claims(answer) {
    const { nodes, spares } = answer.scenario;
    const machines = nodes.length + spares.length;
    const loadMs = meanOf(answer.replays().map(({ toMs }) => toMs));
    const tookMs = loadMs + figure(answer, "all", "convergeMs");
    const bytesMax = machines * (machines - 1) * bytesPerMs(answer) * tookMs;
    return [atMost("bytes", figure(answer, "all", "bytes"), bytesMax)];
  },
};

export const refillTime: Law = {
  name: "no node gets its data back faster than its links can carry it",
  domain: "a bandwidth on all links; one wipe or replacement after a preload; no delete; N above 1",
  appliesTo: ({ config, nodes }) => Math.min(config.n, nodes.length) > 1,
  claims(answer) {
    const { faults, nodes, workload } = answer.scenario;
    const [loss, ...others] = faults.filter(({ kind }) => kind !== "bandwidth");
    if (loss?.kind !== "wipe" && loss?.kind !== "replace") return [];
    const runs = answer.replays();
    const isPlain = runs.every(({ operations, fromMs, toMs }) =>
      fromMs < loss.atMs && loss.atMs < toMs && !operations.some(({ kind }) => kind === "delete")
    );
    if (!isPlain || others.length > 0 || loss.everyMs !== undefined) return [];
    const keys = runs.map(({ preload, ownersOf }) =>
      preload.filter((put) => isServed(put) && ownersOf(put.last.key).includes(loss.node)).length
    );
    const bytes = meanOf(keys) * workload.valueBytes;
    const neededMs = bytes / ((nodes.length - 1) * bytesPerMs(answer));
    const underLoadMs = meanOf(runs.map(({ toMs }) => toMs - loss.atMs));
    return [
      atLeast("convergeMs", figure(answer, "all", "convergeMs"), neededMs - underLoadMs),
      // With a bandwidth fault as well, `recoverMs` counts from the end of that fault, so the bound
      // does not apply.
      ...faults.length === 1
        ? [atLeast("recoverMs", figure(answer, "all", "recoverMs"), neededMs)]
        : [],
    ];
  },
};

/**
 * Returns the bandwidth that limits each link until the copies are equal, or NaN if there is no
 * limit. A bandwidth fault counts if it is set to last that long, and no warning names it.
 */
function bytesPerMs(answer: QuestionAnswer): number {
  const { network, faults } = answer.scenario;
  const convergeMs = figure(answer, "all", "convergeMs");
  const [ofFault] = faults.flatMap((fault, i) => {
    if (fault.kind !== "bandwidth" || warnsOf(answer, `faults[${i}]`)) return [];
    const isPartial = fault.from || fault.to || fault.legs || fault.everyMs;
    const lasts = answer.replays().every(({ fromMs, toMs }) =>
      fault.atMs <= fromMs && fault.atMs + fault.forMs > toMs + convergeMs
    );
    return lasts && !isPartial ? [fault.bytesPerSecond] : [];
  });
  return (network.bytesPerSecond ?? ofFault ?? NaN) / 1_000;
}
