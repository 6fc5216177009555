/**
 * Formats the advice of `choose` as sentences and tables, for both the terminal and the web page.
 */
import { clusterConfig } from "../dynamo/types/config.ts";
import type { Row, SummaryPart } from "../tables/rows.ts";
import { commandLine, quoted } from "../text/command.ts";
import { formatCount, formatMs, formatShare, formatSpan, listed, plural } from "../text/format.ts";
import {
  type Advice,
  type Candidate,
  CLUSTER_NODES_MAX,
  COPIES_MAX,
  failureEffectOf,
  guaranteedFreshShare,
  p99Of,
  type Shape,
  type Target,
} from "./advice.ts";
import { type Prediction, TRIALS } from "./forwarded_wars.ts";
import { LOAD_MAX, loadAfterRemoval, loadOf, REMOVED_LOAD_MAX } from "./load.ts";
import type { Failure, Question } from "./question.ts";

/** Returns a cluster's short name, such as "6 nodes, 3/2/2 strict". */
export function nameOf({ nodes, n, r, w, sloppy }: Shape): string {
  return `${plural(nodes, "node")}, ${n}/${r}/${w} ${sloppy ? "sloppy" : "strict"}`;
}

export function phaseOf(failure: Failure): string {
  return failure === "none" ? "in calm" : `without a ${failure}`;
}

export function zonesOf(nodes: number, zones: number): string[] {
  return Array.from({ length: nodes }, (_, i) => "abcdefghi".charAt(i % zones));
}

/**
 * Returns the advice in one or two sentences: the cluster to use or, if none fits, which targets to
 * relax.
 */
export function answerFor(advice: Advice): string {
  const { best, alternatives, withOwners, question } = advice;
  const { zones, survive } = question;
  const routed = withOwners && routingAdvice(withOwners, question);
  if (best !== null) {
    const { nodes, n, r, w, sloppy } = best;
    const where = zones > 1 ? ` in ${zones} zones` : "";
    const alternative = routed ? ` Or ${routed}.` : "";
    return `Use ${plural(nodes, "node")}${where} with N=${n}, R=${r}, W=${w} and ` +
      `${sloppy ? "sloppy" : "strict"} quorums.${alternative}`;
  }
  const fewest = alternatives[0]?.misses.length;
  const ways = alternatives.filter(({ misses }) => misses.length === fewest)
    .map((each) => listed(each.misses.map((target) => relaxationFor(target, each, question))));
  if (routed) ways.unshift(routed);
  const why = survive === "zone" && zones < 3
    ? ", as surviving a zone takes three. Ask again with three zones; or"
    : ":";
  return `No cluster meets all targets${why} ${[...new Set(ways)].join("; or ")}.`;
}

function routingAdvice(withOwners: Candidate, question: Question): string {
  const p99 = formatMs(p99Of(withOwners.calm, question));
  return "let clients ask the owners, as the client library can (--routing owners): " +
    `${nameOf(withOwners)} then have a p99 of ${p99}`;
}

/**
 * Returns the command that starts the advised cluster on one machine, or null if no cluster fits.
 */
export function commandFor(
  { best, configOf, latency, question: { zones } }: Advice,
): string | null {
  if (best === null) return null;
  const { n, r, w, sloppy, timeoutMs, partitions, requestsMax } = configOf(best);
  const usual = clusterConfig();
  return commandLine([
    `cluster --nodes ${best.nodes} --n ${n} --r ${r} --w ${w} --sloppy ${sloppy}`,
    ...zones > 1 ? [`--zones ${zonesOf(best.nodes, zones).join()}`] : [],
    ...partitions === usual.partitions ? [] : [`--partitions ${partitions}`],
    ...timeoutMs === usual.timeoutMs ? [] : [`--timeout-ms ${timeoutMs}`],
    ...requestsMax === usual.requestsMax ? [] : [`--requests-max ${requestsMax}`],
    `--latency ${quoted(latency)}`,
  ].join(" "));
}

/**
 * Returns the tables of the advice: the latency and load of the best cluster, and the nearest
 * alternatives.
 */
export function partsFor(advice: Advice): SummaryPart[] {
  const { best, alternatives } = advice;
  const rows = alternatives.map((each) => ({
    "cluster, N/R/W": nameOf(each),
    "what it misses": each.misses.map((target) => missOf(target, each, advice)).join("; ") ||
      "nothing",
    "get p99": formatMs(each.calm.getP99Ms),
    "put p99": formatMs(each.calm.putP99Ms),
    "fresh reads": formatShare(each.calm.fresh),
  }));
  const nearest = { title: "The nearest alternatives, in calm", text: "", rows };
  return best === null ? [nearest] : [costs(best, advice), nearest];
}

function costs(best: Candidate, { predict, question }: Advice): SummaryPart {
  const { survive, p99Ms } = question;
  const row = (failure: Failure): Row => {
    const predicted = predict(best, failure);
    const load = loadOf(best, failure, question);
    return {
      "when": phaseOf(failure),
      "get mean": formatMs(predicted.getMeanMs),
      "get p99": formatMs(predicted.getP99Ms),
      "put mean": formatMs(predicted.putMeanMs),
      "put p99": formatMs(predicted.putP99Ms),
      "fresh reads": formatShare(predicted.fresh),
      "rate used": formatShare(load.requests),
      "keys used": formatShare(load.keys),
    };
  };
  const during: Prediction = predict(best, survive);
  const removed = survive === "none" ? null : loadAfterRemoval(best, question);
  const notes = [
    overlapSentence(best),
    ...best.w === 1 ? ["With W=1, one lost disk loses the writes that only it has stored."] : [],
    ...best.grown ? ["Fewer nodes would carry the load, but their queues miss the p99."] : [],
    ...removed === null ? [] : [
      "If a lost node is removed and not replaced, the others of its zone use " +
      `${formatShare(removed.requests)} of their rate and ` +
      `${formatShare(removed.keys)} of their keys.`,
    ],
    ...p99Ms !== "" && p99Of(during, question) > Number(p99Ms)
      ? [`During the failure, p99 is above your ${formatSpan(Number(p99Ms))}.`]
      : [],
  ];
  const rows = [...new Set(["none", survive] as const)].map(row);
  return { title: "What it costs", text: notes.join(" "), rows };
}

function overlapSentence({ n, r, w, sloppy }: Shape): string {
  if (r + w <= n) return "Reads and writes need not overlap, so reads can be stale.";
  if (sloppy) return "Reads overlap writes unless stand-ins take over, as in a partition.";
  return "Every read sees every acknowledged write; a node that is cut off cannot serve requests.";
}

function missOf(target: Target, candidate: Candidate, { question }: Advice): string {
  const { survive, zones, fresh, p99Ms } = question;
  switch (target) {
    case "size":
      return `the limit of ${CLUSTER_NODES_MAX} nodes`;
    case "p99":
      return `a p99 of ${formatSpan(Number(p99Ms))}`;
    case "fresh": {
      if (candidate.calm.fresh < fresh) return `${percent(fresh)} fresh reads`;
      const reason = fresh < 1 ? "too few trials to be sure" : "no guarantee";
      return `${percent(fresh)} fresh reads: ${reason}`;
    }
    case "survive": {
      const loses = failureEffectOf(candidate, survive, zones) === "loses";
      const stops = `cannot serve requests${candidate.sloppy ? " once no stand-in can help" : ""}`;
      return `losing a ${survive}: it ${loses ? "can lose acknowledged writes" : stops}`;
    }
  }
}

/** Describes how the user could relax a target so that the candidate meets it. */
function relaxationFor(target: Target, candidate: Candidate, question: Question): string {
  const { survives, nodes, calm } = candidate;
  switch (target) {
    case "size":
      return `use stronger nodes, as this load takes ${formatCount(nodes)} and a cluster starts ` +
        `with at most ${CLUSTER_NODES_MAX}`;
    case "p99":
      // The suggested p99 is 5% higher before rounding, so that the candidate really meets it.
      return `allow a p99 of ${Number((1.05 * p99Of(calm, question)).toPrecision(2))} ms`;
    case "fresh":
      return `accept ${Math.floor(1_000 * guaranteedFreshShare(candidate)) / 10}% fresh reads`;
    case "survive":
      return survives === "none" ? "survive no failure" : "survive only a node";
  }
}

export function assumptionsFor({ question }: Advice): string[] {
  const { rate, puts, routing, nodeRate, nodeKeys, zones, zoneLatency, survive } = question;
  const between = zonesAssumption(zones, zoneLatency);
  const afterFailure = survive === "none" ? "" : " after the failure";
  const afterRemoval = zones > 1 && survive !== "none"
    ? `, or ${percent(REMOVED_LOAD_MAX)} of its rate after a removal`
    : "";
  const loadCommand = commandLine(
    `load URL… --clients 64 --workload ${workloadFor(puts)} --value-bytes SIZE`,
  );
  const whomClientsAsk = routing === "any"
    ? "Clients ask any running node, which forwards to an owner"
    : 'Clients ask an owner (routing: "partition-aware"), which may be in another zone than they are';
  return [
    `A node sustains ${formatCount(nodeRate)} requests a second and ${plural(nodeKeys, "key")}, ` +
    `and uses at most ${percent(LOAD_MAX)} of either${afterFailure}${afterRemoval}. ` +
    "The headroom must also cover forwards, which add up to a quarter to the work, and the ring, " +
    "whose busiest node can have an eighth more. N above 3 costs N/3 times as much, and N up to " +
    `${COPIES_MAX} is tried.`,
    `Of the ${plural(rate, "request")} a second, ${percent(puts)} are puts, spread over many keys.`,
    "The size of values and the speed of disks are not modelled, and count only through a node's " +
    "rate. To measure that, start three nodes with 3/2/2 on machines of your kind, run " +
    `"${loadCommand}", and give a third of its rate as --node-rate.`,
    `${whomClientsAsk}. Times count from that node, and include messages and the nodes' queues.` +
    between,
    `Latency and freshness are drawn ${formatCount(TRIALS)} times ` +
    "(WARS with forwards and queues). Their targets hold in calm.",
    ...survive === "none" ? [] : [
      "Lost machines refuse connections, and clients fail over. Requests in progress on them can end without a result, and silent machines delay requests until gossip has noticed them.",
    ],
  ];
}

/**
 * Returns the workload of the `load` command whose share of puts is the lowest that is at least
 * `puts`.
 */
function workloadFor(puts: number): string {
  if (puts === 0) return "gets";
  if (puts <= 0.05) return "B";
  return puts <= 0.5 ? "A" : "puts";
}

/** Returns the sentence on what is assumed about zones, with a leading space, or "" if nothing is. */
function zonesAssumption(zones: number, zoneLatency: string): string {
  if (zones === 1) {
    return zoneLatency === ""
      ? ""
      : " There is one zone, so the latency between zones is not used.";
  }
  return zoneLatency === ""
    ? " The zones have equally many nodes, and are as near as the nodes of one zone."
    : " The zones have equally many nodes.";
}

function percent(share: number): string {
  return `${Number((100 * share).toPrecision(10))}%`;
}
