/**
 * Which cluster answers a question. Its size is arithmetic, what it survives follows from
 * docs/guarantees.md, and its latency and freshness come from the model.
 */
import { type ClusterConfig, clusterConfig, TIMEOUT_MS_MAX } from "../dynamo/types/config.ts";
import { legDelayMs, type Legs, parseLegs } from "../random/latency.ts";
import { SeededRandom } from "../random/seeded.ts";
import { allQuorums } from "../wars/wars.ts";
import { type Prediction, predictor, type Situation, TRIALS } from "./forwarded_wars.ts";
import { type Estimate, quantileOf, shareOf } from "../stats/intervals.ts";
import {
  COPIES_MEASURED,
  hasHeadroom,
  LOAD_MAX,
  lostNodes,
  stepsPerSecondOf,
  utilisationOf,
} from "./load.ts";
import { type Failure, FAILURES, latencyOf, type Question } from "./question.ts";

/** The limit of open requests is so many times their mean, for a failure and for bursts. */
const OPEN_HEADROOM = 3;
const REQUESTS_MAX = 1_000_000;
export const COPIES_MAX = 5;
/** The most nodes with which a cluster can be founded. */
export const CLUSTER_NODES_MAX = 100;

export interface Shape {
  readonly nodes: number;
  readonly n: number;
  readonly r: number;
  readonly w: number;
  readonly sloppy: boolean;
}

export type Target = "size" | "survive" | "fresh" | "p99";

export interface Candidate extends Shape {
  /** The worst failure that it survives, up to the one asked for. It is sized for that one. */
  readonly survives: Failure;
  /** It has more nodes than the load takes, so that their queues are short enough for the p99. */
  readonly grown?: true;
  readonly calm: Prediction;
  readonly misses: readonly Target[];
}

export interface Advice {
  readonly question: Question;
  /** The spec for every message. */
  readonly latency: string;
  /** Null if no candidate meets all targets. */
  readonly best: Candidate | null;
  /** Each misses other targets. Without a best one, they miss as little as they can. */
  readonly alternatives: readonly Candidate[];
  /** The best first. */
  readonly candidates: readonly Candidate[];
  /** Only for a failure that the cluster survives. */
  predict(shape: Shape, failure: Failure, load?: Question): Prediction;
  /** The same with intervals. */
  estimate(shape: Shape, failure: Failure, load?: Question): Prediction<Estimate>;
  /** The best cluster if clients asked the owners; null unless only that fits, or takes fewer nodes. */
  readonly withOwners: Candidate | null;
  configOf(
    shape: Shape,
  ): Pick<ClusterConfig, "n" | "r" | "w" | "sloppy" | "timeoutMs" | "partitions" | "requestsMax">;
}

let latest: Advice | null = null;

/** The same question gets the same advice. A run asks for each of its points and reports. */
export function adviceFor(question: Question): Advice {
  if (JSON.stringify(latest?.question) !== JSON.stringify(question)) latest = advise(question);
  return latest as Advice;
}

function advise(question: Question): Advice {
  const latency = latencyOf(question);
  const legs = parseLegs(latency);
  const predictors = new Map<string, ReturnType<typeof predictor>>();
  const estimate = ({ nodes, n, r, w, sloppy }: Shape, failure: Failure, load = question) => {
    const { zones, routing } = load;
    sloppy &&= failure !== "none";
    const stepMs = 1_000 / stepsPerSecondOf(load);
    const queue = { stepMs, utilisation: utilisationOf({ nodes, n, sloppy }, failure, load) };
    // Beyond this size nearly all requests are forwarded, and more nodes change no path.
    nodes = Math.min(nodes, zones * CLUSTER_NODES_MAX);
    const situation: Situation = { nodes, zones, n, sloppy, failure, routing, queue };
    const key = JSON.stringify(situation);
    if (!predictors.has(key)) predictors.set(key, predictor(legs, situation));
    return (predictors.get(key) as ReturnType<typeof predictor>)({ r, w });
  };
  const predict = (shape: Shape, failure: Failure, load = question): Prediction => {
    const figures = Object.entries(estimate(shape, failure, load));
    return Object.fromEntries(figures.map(([name, { measured }]) => [name, measured])) as never;
  };
  const judged = (shape: Omit<Candidate, "calm" | "misses">): Candidate => {
    const candidate = { ...shape, calm: predict(shape, "none") };
    return { ...candidate, misses: missesOf(candidate, question) };
  };
  const order = by((each: Candidate) => [each.misses.length, ...rankOf(each, question)]);
  const smallest = Array.from({ length: COPIES_MAX }, (_, i) => i + 1)
    .flatMap((n) => allQuorums(n).map((quorum) => ({ n, ...quorum })))
    .flatMap((quorum) => [true, false].map((sloppy) => sized({ ...quorum, sloppy }, question)))
    .map(judged).sort(order);
  const candidates = [...smallest, ...withShortQueues(smallest, question, judged)].sort(order);
  const best = candidates.find(({ misses }) => misses.length === 0) ?? null;
  const timeoutMs = timeoutFor(legs);
  const isSlow = smallest
    .some(({ misses, nodes }) => `${misses}` === "p99" && nodes < (best?.nodes ?? Infinity));
  const routed = isSlow && question.routing === "any"
    ? advise({ ...question, routing: "owners" }).best
    : null;
  return {
    question,
    latency,
    best,
    alternatives: alternativesTo(best, candidates, question),
    candidates,
    predict,
    estimate,
    withOwners: routed !== null && routed.nodes < (best?.nodes ?? Infinity) ? routed : null,
    configOf: ({ nodes, n, r, w, sloppy }) => {
      // A request stays open until all replicas have answered, and a forwarded one on two nodes.
      const { getMeanMs, putMeanMs } = predict({ nodes, n, r: n, w: n, sloppy }, "none");
      const open = 2 * question.rate / nodes * Math.max(getMeanMs, putMeanMs) / 1_000;
      const requestsMax = Math.min(
        REQUESTS_MAX,
        Math.max(clusterConfig().requestsMax, 2 ** Math.ceil(Math.log2(OPEN_HEADROOM * open))),
      );
      // With few partitions for each node, their shares would differ by more than the headroom.
      const partitions = Math.max(clusterConfig().partitions, 8 * nodes);
      return { n, r, w, sloppy, timeoutMs, partitions, requestsMax };
    },
  };
}

/** What the failure does to the cluster, as the guarantees have it; null if it survives. */
export function harmOf(
  { nodes, n, r, w, sloppy }: Shape,
  failure: Failure,
  zones: number,
): "loses" | "refuses" | null {
  const lost = lostNodes(nodes, failure, zones);
  const ownersLost = Math.min(lost, Math.ceil(n / zones));
  // Stand-ins ignore zones, so any W nodes may be all that have a sloppy write.
  if (w <= (sloppy ? lost : ownersLost)) return "loses";
  // Stand-ins do not count: they serve only until they hold as many hints as they may.
  return Math.max(r, w) > n - ownersLost ? "refuses" : null;
}

/** Of the kinds of requests that there are. */
export function p99Of(
  { getP99Ms, putP99Ms }: Prediction,
  { puts }: Pick<Question, "puts">,
): number {
  return Math.max(puts < 1 ? getP99Ms : 0, puts > 0 ? putP99Ms : 0);
}

/** The share of fresh reads that can be vouched for: the guarantee, or what the trials show. */
export function surelyFresh({ n, r, w, sloppy, calm }: Shape & Pick<Candidate, "calm">): number {
  return !sloppy && r + w > n ? 1 : shareOf(Math.round(calm.fresh * TRIALS), TRIALS).low;
}

/** The smallest cluster with equal zones for the worst failure that these quorums can survive. */
function sized(
  quorums: Omit<Shape, "nodes">,
  question: Question,
): Omit<Candidate, "calm" | "misses"> {
  const { zones, survive, rate, nodeRate, keys, nodeKeys } = question;
  const { n } = quorums;
  // No smaller cluster carries the load even in calm. Keys need no more nodes if each holds all.
  const needed = Math.max(rate / nodeRate, keys > LOAD_MAX * nodeKeys ? n * keys / nodeKeys : 0);
  for (let level = FAILURES.indexOf(survive);; level--) {
    const survives = FAILURES[level] as Failure;
    if (survives === "zone" && zones === 1) continue;
    const isTooSmall = (nodes: number) => !hasHeadroom({ nodes, n }, survives, question);
    let nodes = zones * Math.ceil(Math.max(n, needed) / zones);
    // Large steps first, because the load may ask for millions of nodes.
    for (let step = zones * 2 ** 40; step >= zones; step /= 2) {
      if (isTooSmall(nodes + step - zones)) nodes += step;
    }
    const shape = { ...quorums, nodes };
    if (harmOf(shape, survives, zones) === null) return { ...shape, survives };
  }
}

/** More nodes have shorter queues. Each candidate that misses only the p99 grows, while it can still win. */
function withShortQueues(
  candidates: readonly Candidate[],
  { zones }: Question,
  judged: (shape: Candidate) => Candidate,
): Candidate[] {
  const [first] = candidates;
  let most = first?.misses.length === 0
    ? first.nodes
    : CLUSTER_NODES_MAX - CLUSTER_NODES_MAX % zones;
  return candidates.filter(({ misses }) => `${misses}` === "p99").flatMap((least) => {
    const at = (nodes: number): Candidate => judged({ ...least, nodes, grown: true });
    if (least.nodes >= most || at(most).misses.includes("p99")) return [];
    let [small, large] = [least.nodes, most];
    while (large - small > zones) {
      const middle = small + zones * Math.floor((large - small) / zones / 2);
      if (at(middle).misses.includes("p99")) small = middle;
      else large = middle;
    }
    const grown = at(large);
    // A sloppy quorum survives the loss of a zone only while that has fewer than W nodes.
    if (grown.misses.length > 0 || harmOf(grown, grown.survives, zones) !== null) return [];
    most = large;
    return [grown];
  });
}

function missesOf(candidate: Omit<Candidate, "misses">, question: Question): Target[] {
  const misses: Record<Target, boolean> = {
    size: candidate.nodes > CLUSTER_NODES_MAX,
    survive: candidate.survives !== question.survive,
    fresh: surelyFresh(candidate) < question.fresh,
    p99: question.p99Ms !== "" && p99Of(candidate.calm, question) > Number(question.p99Ms),
  };
  return (Object.keys(misses) as Target[]).filter((target) => misses[target]);
}

/**
 * Of equally small clusters, the best is one whose reads overlap its writes, then one with the copies
 * that a node's rate was measured with, then one that waits for fewer replicas, then the fastest,
 * then a sloppy one, as it outlasts more.
 */
function rankOf({ nodes, n, r, w, sloppy, calm }: Candidate, question: Question): number[] {
  const overlaps = r + w > n;
  return [
    nodes,
    Number(!overlaps),
    Math.abs(n - COPIES_MEASURED),
    Math.max(r, w),
    p99Of(calm, question),
    r + w,
    Number(!sloppy),
  ];
}

function alternativesTo(
  best: Candidate | null,
  candidates: readonly Candidate[],
  question: Question,
): Candidate[] {
  const isFaster = (ms: number, than: number) => ms < 0.9 * than;
  const gains = ({ nodes, calm, sloppy, n, r, w }: Candidate) =>
    best === null || nodes < best.nodes || isFaster(calm.getP99Ms, best.calm.getP99Ms) ||
    isFaster(calm.putP99Ms, best.calm.putP99Ms) ||
    (sloppy && !best.sloppy && n === best.n && r === best.r && w === best.w);
  const shortfall = (each: Candidate) =>
    best === null
      ? [
        each.misses.includes("p99") ? Number(p99Of(each.calm, question).toPrecision(2)) : 0,
        each.misses.includes("fresh") ? -surelyFresh(each).toFixed(3) : 0,
      ]
      : [
        each.nodes,
        ...(["n", "r", "w"] as const).map((name) => Math.abs(each[name] - best[name])),
      ];
  const nearest = candidates.filter((each) => each.misses.length > 0 && gains(each))
    .sort(by((each) => [each.misses.length, -FAILURES.indexOf(each.survives), ...shortfall(each)]));
  const byMisses = Map.groupBy(nearest, ({ misses }) => misses.join());
  const found = [...byMisses.values()].map(([first]) => first as Candidate).slice(0, 3);
  // Where little is missed, the next best ones show what other quorums would cost.
  const others = candidates.filter((each) =>
    !found.includes(each) && each !== best && each.sloppy === (best ?? each).sloppy
  );
  return [...found, ...others].slice(0, Math.max(2, found.length));
}

/** The default, or so long that hardly any request waits a quarter of it, when others are asked. */
function timeoutFor(legs: Legs): number {
  const random = SeededRandom.from("timeout");
  const delayMs = (leg: "W" | "A" | "R" | "S" | "other") => legDelayMs(legs, leg, random, false);
  const tripsMs = Array.from(
    { length: TRIALS },
    () =>
      Math.max(delayMs("W") + delayMs("A"), delayMs("R") + delayMs("S")) + delayMs("other") +
      delayMs("other"),
  );
  const seconds = Math.ceil(4.4 * quantileOf(tripsMs, 0.999).measured / 1_000);
  return Math.min(TIMEOUT_MS_MAX, Math.max(clusterConfig().timeoutMs, 1_000 * seconds));
}

/** Compares by the first number that differs. */
function by<T>(numbersOf: (item: T) => readonly number[]): (a: T, b: T) => number {
  return (a, b) => {
    const others = numbersOf(b);
    return numbersOf(a).map((each, i) => each - (others[i] as number)).find(Boolean) ?? 0;
  };
}
