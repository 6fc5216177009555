/**
 * Finds the cluster that meets a user's load and targets, for the `choose` command. The number of
 * nodes is plain arithmetic, the failures that it survives follow from docs/guarantees.md, and its
 * latency and freshness come from the WARS model.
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

/**
 * The advised limit on a node's open requests is this multiple of their mean number, to leave room
 * for a failure and for bursts.
 */
const OPEN_HEADROOM = 3;
const REQUESTS_MAX = 1_000_000;
export const COPIES_MAX = 5;
/** The most nodes with which a new cluster can be started. */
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
  /**
   * The worst failure that this cluster survives, up to the one that the user asked for. The
   * cluster is sized for that failure.
   */
  readonly survives: Failure;
  /**
   * True if the cluster has more nodes than the load needs, so that their queues are short enough
   * to meet the p99.
   */
  readonly grown?: true;
  readonly calm: Prediction;
  readonly misses: readonly Target[];
}

export interface Advice {
  readonly question: Question;
  /** The latency spec for all messages of the cluster, built from the question's latencies. */
  readonly latency: string;
  /** The advised cluster, or null if no candidate meets all targets. */
  readonly best: Candidate | null;
  /**
   * Two or three other clusters to show. Those that miss a target come first, each missing a
   * different set of targets. If there is no best cluster, they are the ones that come closest.
   */
  readonly alternatives: readonly Candidate[];
  /** All clusters that were considered, best first. */
  readonly candidates: readonly Candidate[];
  /**
   * Predicts a cluster's latency and freshness after a failure, which must be one that the cluster
   * survives.
   */
  predict(shape: Shape, failure: Failure, load?: Question): Prediction;
  /**
   * Predicts latency and freshness like `predict`, but with a confidence interval for each figure.
   */
  estimate(shape: Shape, failure: Failure, load?: Question): Prediction<Estimate>;
  /**
   * The best cluster if clients sent each request to an owner of its key. Null unless that would
   * need fewer nodes, or is the only way to meet the targets.
   */
  readonly withOwners: Candidate | null;
  configOf(
    shape: Shape,
  ): Pick<ClusterConfig, "n" | "r" | "w" | "sloppy" | "timeoutMs" | "partitions" | "requestsMax">;
}

let latest: Advice | null = null;

/**
 * Returns the advice for a question. The latest result is cached, because a run asks the same
 * question for each of its points and reports.
 */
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
    // The modelled size is capped. In a larger cluster nearly all requests are forwarded anyway, so
    // more nodes would not change the prediction.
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
  const evaluate = (shape: Omit<Candidate, "calm" | "misses">): Candidate => {
    const candidate = { ...shape, calm: predict(shape, "none") };
    return { ...candidate, misses: missesOf(candidate, question) };
  };
  const order = by((each: Candidate) => [each.misses.length, ...rankOf(each, question)]);
  const smallest = Array.from({ length: COPIES_MAX }, (_, i) => i + 1)
    .flatMap((n) => allQuorums(n).map((quorum) => ({ n, ...quorum })))
    .flatMap((quorum) => [true, false].map((sloppy) => sized({ ...quorum, sloppy }, question)))
    .map(evaluate).sort(order);
  const candidates = [...smallest, ...withShortQueues(smallest, question, evaluate)].sort(order);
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
      // Estimate a node's open requests. A request stays open until all replicas have answered, and
      // a forwarded one is open on two nodes.
      const { getMeanMs, putMeanMs } = predict({ nodes, n, r: n, w: n, sloppy }, "none");
      const open = 2 * question.rate / nodes * Math.max(getMeanMs, putMeanMs) / 1_000;
      const requestsMax = Math.min(
        REQUESTS_MAX,
        Math.max(clusterConfig().requestsMax, 2 ** Math.ceil(Math.log2(OPEN_HEADROOM * open))),
      );
      // Each node needs enough partitions, or the nodes' shares of the load would differ by more
      // than the headroom.
      const partitions = Math.max(clusterConfig().partitions, 8 * nodes);
      return { n, r, w, sloppy, timeoutMs, partitions, requestsMax };
    },
  };
}

/**
 * Returns what a failure does to the cluster, according to docs/guarantees.md: it `loses`
 * acknowledged writes, or `refuses` requests. Returns null if the cluster survives.
 */
export function failureEffectOf(
  { nodes, n, r, w, sloppy }: Shape,
  failure: Failure,
  zones: number,
): "loses" | "refuses" | null {
  const lost = lostNodes(nodes, failure, zones);
  const ownersLost = Math.min(lost, Math.ceil(n / zones));
  // Stand-ins ignore zones, so a sloppy write may be on any W nodes, all of which may be in the
  // lost zone.
  if (w <= (sloppy ? lost : ownersLost)) return "loses";
  // Only owners count towards availability, because stand-ins serve only until they reach their
  // limit of hints.
  return Math.max(r, w) > n - ownersLost ? "refuses" : null;
}

/**
 * Returns the higher of the p99 of gets and that of puts, ignoring a kind of request that the load
 * does not have.
 */
export function p99Of(
  { getP99Ms, putP99Ms }: Prediction,
  { puts }: Pick<Question, "puts">,
): number {
  return Math.max(puts < 1 ? getP99Ms : 0, puts > 0 ? putP99Ms : 0);
}

/**
 * Returns a share of fresh reads that can be relied on: 1 if strict quorums overlap, or else the
 * lower end of the model's confidence interval.
 */
export function guaranteedFreshShare(
  { n, r, w, sloppy, calm }: Shape & Pick<Candidate, "calm">,
): number {
  return !sloppy && r + w > n ? 1 : shareOf(Math.round(calm.fresh * TRIALS), TRIALS).low;
}

/**
 * Returns the smallest cluster with equal zones that has these quorums. It is sized for the worst
 * failure that the quorums can survive, up to the one asked for.
 */
function sized(
  quorums: Omit<Shape, "nodes">,
  question: Question,
): Omit<Candidate, "calm" | "misses"> {
  const { zones, survive, rate, nodeRate, keys, nodeKeys } = question;
  const { n } = quorums;
  // This is a lower bound on the nodes, which holds even without a failure. The keys set no bound
  // if a single node can hold them all.
  const needed = Math.max(rate / nodeRate, keys > LOAD_MAX * nodeKeys ? n * keys / nodeKeys : 0);
  for (let level = FAILURES.indexOf(survive);; level--) {
    const survives = FAILURES[level] as Failure;
    if (survives === "zone" && zones === 1) continue;
    const isTooSmall = (nodes: number) => !hasHeadroom({ nodes, n }, survives, question);
    let nodes = zones * Math.ceil(Math.max(n, needed) / zones);
    // Find the smallest size by binary search, because the load may need millions of nodes.
    for (let step = zones * 2 ** 40; step >= zones; step /= 2) {
      if (isTooSmall(nodes + step - zones)) nodes += step;
    }
    const shape = { ...quorums, nodes };
    if (failureEffectOf(shape, survives, zones) === null) return { ...shape, survives };
  }
}

/**
 * Returns enlarged versions of the candidates that miss only the p99, because more nodes have
 * shorter queues. A candidate is not enlarged beyond the size of the best cluster so far.
 */
function withShortQueues(
  candidates: readonly Candidate[],
  { zones }: Question,
  evaluate: (shape: Candidate) => Candidate,
): Candidate[] {
  const [first] = candidates;
  let most = first?.misses.length === 0
    ? first.nodes
    : CLUSTER_NODES_MAX - CLUSTER_NODES_MAX % zones;
  return candidates.filter(({ misses }) => `${misses}` === "p99").flatMap((least) => {
    const at = (nodes: number): Candidate => evaluate({ ...least, nodes, grown: true });
    if (least.nodes >= most || at(most).misses.includes("p99")) return [];
    let small = least.nodes;
    let large = most;
    while (large - small > zones) {
      const middle = small + zones * Math.floor((large - small) / zones / 2);
      if (at(middle).misses.includes("p99")) small = middle;
      else large = middle;
    }
    const grown = at(large);
    // Check again that the larger cluster survives. A sloppy quorum survives the loss of a zone
    // only while a zone has fewer than W nodes.
    if (grown.misses.length > 0 || failureEffectOf(grown, grown.survives, zones) !== null) {
      return [];
    }
    most = large;
    return [grown];
  });
}

function missesOf(candidate: Omit<Candidate, "misses">, question: Question): Target[] {
  const misses: Record<Target, boolean> = {
    size: candidate.nodes > CLUSTER_NODES_MAX,
    survive: candidate.survives !== question.survive,
    fresh: guaranteedFreshShare(candidate) < question.fresh,
    p99: question.p99Ms !== "" && p99Of(candidate.calm, question) > Number(question.p99Ms),
  };
  return (Object.keys(misses) as Target[]).filter((target) => misses[target]);
}

/**
 * Returns the sort key of a candidate, in which lower is better. The criteria, in order:
 *
 * 1. Fewer nodes.
 * 2. Reads that overlap writes.
 * 3. An N close to the one with which a node's rate was measured.
 * 4. Waiting for fewer replicas in the larger of R and W.
 * 5. A lower p99, and then a lower R + W.
 * 6. Sloppy quorums, which keep serving through more failures.
 */
function rankOf({ nodes, n, r, w, sloppy, calm }: Candidate, question: Question): number[] {
  const overlaps = r + w > n;
  return [
    nodes,
    overlaps ? 0 : 1,
    Math.abs(n - COPIES_MEASURED),
    Math.max(r, w),
    p99Of(calm, question),
    r + w,
    sloppy ? 0 : 1,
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
        each.misses.includes("fresh") ? -guaranteedFreshShare(each).toFixed(3) : 0,
      ]
      : [
        each.nodes,
        ...(["n", "r", "w"] as const).map((name) => Math.abs(each[name] - best[name])),
      ];
  const nearest = candidates.filter((each) => each.misses.length > 0 && gains(each))
    .sort(by((each) => [each.misses.length, -FAILURES.indexOf(each.survives), ...shortfall(each)]));
  const byMisses = Map.groupBy(nearest, ({ misses }) => misses.join());
  const found = [...byMisses.values()].map(([first]) => first as Candidate).slice(0, 3);
  // `found` has clusters that miss a target but gain something over the best one. If there are
  // fewer than two, add the next best candidates, which show what other quorums would cost.
  const others = candidates.filter((each) =>
    !found.includes(each) && each !== best && each.sloppy === (best ?? each).sloppy
  );
  return [...found, ...others].slice(0, Math.max(2, found.length));
}

/**
 * Returns the request timeout to advise: the default, or longer if the latency needs it. After a
 * quarter of the timeout a coordinator asks further nodes, and hardly any request should wait that
 * long.
 */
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

/**
 * Returns a comparator that orders items by their lists of numbers: the first number that differs
 * decides.
 */
function by<T>(numbersOf: (item: T) => readonly number[]): (a: T, b: T) => number {
  return (a, b) => {
    const others = numbersOf(b);
    return numbersOf(a).map((each, i) => each - (others[i] as number)).find(Boolean) ?? 0;
  };
}
