/**
 * Laws that compare an answer with a model: the WARS model of `pbs`, or the reference store in
 * `quorum_store.ts`.
 */
import { parseLegs } from "../../lib/random/latency.ts";
import { SeededRandom } from "../../lib/random/seeded.ts";
import type { Scenario } from "../../lib/simulation/scenario/scenario.ts";
import type { MixedWorkload } from "../../lib/simulation/workload/workload_plan.ts";
import { runWars } from "../../lib/wars/wars.ts";
import { figure } from "./answer.ts";
import type { Question } from "./drawn_question.ts";
import { type Claim, type Law, meanOf, near, percentileOf } from "./law.ts";
import { CLIENT, QuorumStore, type Setup } from "./quorum_store.ts";

/** The relative difference from a model that is tolerated in addition to random error. */
const AGREEMENT = 0.01;
const AGREEMENT_OF_TAIL = 0.04;
const WARS_TRIALS = 5_000;
/**
 * The number of runs of the reference store. It is cheap, and several runs remove most of its
 * random error.
 */
const STORE_RUNS = 3;

const PBS_FIELDS = {
  config: ["n", "r", "w"],
  network: ["latency", "clients"],
  disk: ["load", "store"],
  workload: ["operations", "rate", "acts", "inserts", "readBack"],
};

export const agreesWithPbs: Law = {
  name: "stale and the mean latencies agree with pbs",
  domain: "N nodes, instant disks, a constant way to the clients, and new keys that are read back",
  isStatistical: true,
  appliesTo: ({ nodes, config, disk, network, workload }, question) =>
    setsOnly(question, PBS_FIELDS) && nodes.length === config.n &&
    disk.load === "0" && disk.store === "0" && Number(network.clients) >= 0 &&
    workload.kind === "mix" && workload.inserts === 1 && hasOnlyActs(workload, ["put"]),
  claims(answer) {
    const { config: { n, r, w }, network } = answer.scenario;
    const model = { n, legs: parseLegs(network.latency), pairs: [{ r, w }] };
    const random = SeededRandom.from(answer.seed);
    const wars = runWars({ ...model, coordinator: "replica" }, WARS_TRIALS, random);
    // Between a put and its get, the put's answer travels to the client, and the get travels back.
    const clientMs = 2 * Number(network.clients);
    const stale = 100 * (1 - wars.pConsistent({ r, w }, clientMs));
    const oneGet = 100 / figure(answer, "get", "operations");
    const mean = (kind: string, ms: number): Claim =>
      near(`${kind} mean`, figure(answer, kind, "mean"), ms, AGREEMENT * ms + 0.001);
    return [
      near("get stale", figure(answer, "get", "stale"), stale, oneGet),
      mean("get", clientMs + wars.readMean(r)),
      mean("put", clientMs + wars.writeMean(w)),
    ];
  },
};

const CALM_FIELDS = {
  config: ["n", "r", "w", "readRepair"],
  network: ["latency", "clients", "zones"],
  workload: ["operations", "rate", "keys", "acts", "zone", "routing"],
};

export const agreesWithReferenceStore: Law = {
  name: "latency, stale and messages agree with a store that shares no code with the product",
  domain: "only nodes, N, R, W, delays, a rate, and gets, puts and updates; with regions, N nodes",
  isStatistical: true,
  appliesTo: ({ nodes, config, network, workload }, question) =>
    setsOnly(question, CALM_FIELDS) && /^all=(exp|uniform)?[\d.,()]+$/.test(network.latency) &&
    (network.zones ? nodes.length === config.n : nodes.length >= config.n) &&
    workload.kind === "mix" && workload.rate !== undefined && workload.routing !== "sticky" &&
    hasOnlyActs(workload, ["get", "put", "update"]),
  claims(answer) {
    const random = SeededRandom.from(answer.seed);
    const stores = Array.from(
      { length: STORE_RUNS },
      () => new QuorumStore(setupOf(answer.scenario), () => random.float()).run(),
    );
    const agrees = (kind: string, name: string, of: (store: QuorumStore) => number): Claim => {
      const expected = meanOf(stores.map(of));
      const oneGet = name === "stale" ? 100 / figure(answer, "get", "operations") : 0;
      const slack = expected * (name === "p99" ? AGREEMENT_OF_TAIL : AGREEMENT) + oneGet;
      return near(`${kind} ${name}`, figure(answer, kind, name), expected, slack);
    };
    return [
      agrees("all", "messages", (store) => store.messages),
      agrees("get", "stale", (store) => 100 * store.staleGets / store.latenciesMs.get.length),
      ...(["get", "put"] as const).flatMap((kind) => [
        agrees(kind, "mean", (store) => meanOf(store.latenciesMs[kind])),
        agrees(kind, "p50", (store) => percentileOf(store.latenciesMs[kind], 0.5)),
        agrees(kind, "p99", (store) => percentileOf(store.latenciesMs[kind], 0.99)),
      ]),
    ];
  },
};

function setupOf({ nodes, config, network, workload }: Scenario): Setup {
  const { keys, operations, rate = NaN, acts, routing, zone } = workload as MixedWorkload;
  const zoneOf = (end: number): string => (end === CLIENT ? zone : nodes[end]?.zone) ?? "";
  const asked = [...nodes.keys()].filter((node) => routing !== "nearest" || zoneOf(node) === zone);
  const betweenNodes = network.latency.slice("all=".length);
  return {
    ...config,
    nodes: nodes.length,
    keys,
    operations,
    rate,
    acts,
    entries: routing === "primaries" ? null : asked,
    spec: (from, to) =>
      network.zones?.[zoneOf(from)]?.[zoneOf(to)] ?? network.zones?.[zoneOf(to)]?.[zoneOf(from)] ??
        (from === CLIENT || to === CLIENT ? network.clients : betweenNodes),
  };
}

/** True if the question sets no fields other than its nodes and those listed in `known`. */
function setsOnly(question: Question, known: Record<string, readonly string[]>): boolean {
  const { name: _name, question: _question, nodes: _nodes, ...sections } = question;
  return Object.entries(sections).every(([section, fields]) =>
    section in known &&
    Object.keys(fields as object).every((name) => known[section]?.includes(name))
  );
}

function hasOnlyActs({ acts }: MixedWorkload, known: readonly string[]): boolean {
  return Object.entries(acts).every(([act, weight]) => weight === 0 || known.includes(act));
}
