/**
 * Compares ways to route a request: which owner coordinates it, whether the client or a node
 * chooses that owner, and how many replicas a get asks.
 */
import { choices, decimal, integer, latency, requireAtMost } from "../../config/parameters.ts";
import { COORDINATOR_CHOICES, READ_FANOUTS } from "../../dynamo/types/config.ts";
import { mean } from "../../stats/totals.ts";
import {
  type Check,
  checkAtLeast,
  checkAtMost,
  checkThat,
  defineExperiment,
  numberIn,
  rounded,
  type Row,
  type SummaryPart,
} from "../experiment.ts";
import { CHOOSERS, RoutingTrial, SITUATIONS, type Variant } from "./routing_trial.ts";
import { failureWarnings } from "./sentences.ts";

const NAMES = {
  "even": "even load",
  "hot-key": "a hot key",
  "slow-node": "a slow node",
} as const;
/**
 * The report also names every way to route whose p99 is at most this many percent above the best
 * one.
 */
const NEAR_PERCENT = 15;

const plot = (name: string, title: string, y: string, yLabel: string) =>
  ({
    name,
    title,
    from: "figures",
    mark: "dot",
    x: "coordinator",
    y,
    color: "chosen by, fan-out",
    facet: "situation",
    xScale: "point",
    xLabel: "coordinator",
    yLabel,
  }) as const;

export const ROUTING = defineExperiment({
  name: "routing",
  title: "Which owner to ask",
  question:
    "Which coordinator, routing and read fan-out are best under even load, with a hot key and with a slow node?",
  reproduces:
    "no published figure; the choices are from Dynamo (SOSP 2007), sections 4.5, 5 and 6.4",
  engines: ["simulated"],
  parameters: {
    situations: choices(SITUATIONS, { default: SITUATIONS, about: "what the cluster faces" }),
    nodes: integer({ default: 8, least: 2, most: 100, about: "number of nodes in the cluster" }),
    n: integer({ default: 3, least: 2, most: 20, about: "copies of each key" }),
    r: integer({ default: 2, least: 1, most: 20, about: "nodes that must answer a get" }),
    w: integer({
      default: 1,
      least: 1,
      most: 20,
      about: "nodes that must store a put; gets can be stale only if R + W is at most N",
    }),
    latency: latency({
      default: "exp(2)",
      about: "of messages; forwards and those of clients take as long as the W leg",
    }),
    stepMs: decimal({ default: 0.1, least: 0, most: 100, about: "time a node needs for an event" }),
    slowdown: decimal({
      default: 2.5,
      least: 1,
      most: 100,
      about: "slow-node: how many times as long one node needs",
    }),
    hotShare: decimal({
      default: 0.5,
      least: 0,
      most: 1,
      about: "hot-key: share of the operations on one key",
    }),
    clients: integer({
      default: 4,
      least: 1,
      most: 1_000,
      about: "number of clients; each learns only from its own requests",
    }),
    rate: integer({ default: 1_800, least: 1, most: 100_000, about: "operations a second" }),
    updateShare: decimal({
      default: 0.25,
      least: 0.01,
      most: 1,
      about: "share of the operations that are updates: a get, a put and a get",
    }),
    operations: integer({
      default: 8_000,
      least: 100,
      most: 1_000_000,
      about: "gets and updates for each variant",
    }),
  },
  varies:
    "the situation, who chooses the coordinator, by which rule, and how many nodes a get asks",
  delaysForwards: true,
  reading:
    "Chosen by the node: the client asks all nodes in turn. An owner of the key coordinates the request itself, and any other node forwards it by the cluster's setting coordinator. Chosen by the client: with the routing partition-aware, the client asks an owner by its own option coordinator. The fan-out is the cluster's setting readFanout. A node handles one event at a time, and operations arrive at a fixed rate. Where a node is at work most of the time, the tail differs much from seed to seed. Where it cannot keep up, its queue grows for as long as the run lasts. A get is stale if it misses the put that its client has just made, which is the hardest case.",
  columns: {
    situation: "even load, a hot key or a slow node",
    chooser: "who chooses the coordinator",
    coordinator: "the rule for that choice",
    readFanout: "whether a get asks all owners, or R at first",
    getP50: "median of gets, ms",
    getP99: "99th percentile of gets, ms",
    putP99: "99th percentile of puts, ms",
    busiest: "events of the busiest node, over the mean of the nodes",
    utilisation: "time that the most occupied node is at work, %",
    eventsPerRequest: "the work of all nodes for one request",
    stale: "gets that miss the put just before them, %",
    hintsFollowed: "forwarded puts that went to the owner that answered their get first, %",
    putsAtSlowNode: "puts that the slow node coordinated, %",
    failed: "requests that failed",
  },
  plots: [
    plot("tail", "The 99th percentile of gets", "getP99", "ms"),
    plot("imbalance", "The busiest node", "busiest", "times the mean"),
    plot("staleness", "Gets that miss the put just before them", "stale", "%"),
  ],
  validate({ nodes, n, r, w }) {
    requireAtMost("n", n, "nodes", nodes);
    requireAtMost("r", r, "N", n);
    requireAtMost("w", w, "N", n);
  },
  points: ({ situations }): Variant[] =>
    situations.flatMap((situation) =>
      CHOOSERS.flatMap((chooser) =>
        COORDINATOR_CHOICES.flatMap((coordinator) =>
          READ_FANOUTS.map((readFanout) => ({ situation, chooser, coordinator, readFanout }))
        )
      )
    ),
  run(variant, values, context) {
    const row: Row = { ...variant, ...new RoutingTrial(variant, values, context).run() };
    const { getP99 = null, busiest = null, stale = null } = row;
    const { situation, coordinator, chooser, readFanout } = variant;
    const line = { "chosen by, fan-out": `${chooser}, ${readFanout}` };
    const figures = [{ situation, coordinator, ...line, getP99, busiest, stale }];
    return { rows: [row], series: { figures }, warnings: failureWarnings(row.failed !== 0) };
  },
  claims: {
    "no request fails": null,
    "a client that always asks the first owner reads its own writes": null,
    "with R + W > N, no get is stale": "R + W > N",
    "the fan-out quorum saves work": "R below N",
    "a client that chooses saves the forward": "more nodes than N",
    "a forwarded put goes to the owner that answered its get first": "more nodes than N",
    "random spreads a hot key better than first":
      "the situation hot-key, and hotShare of 0.25 or more",
    "fastest avoids a slow node more than random":
      "the situation slow-node, a slowdown of 2 or more, and a node at work half of the time",
  },
  checks({ rows, values: { situations, nodes, n, r, w, hotShare, slowdown } }) {
    const most = (column: string, where: Where) => Math.max(...figuresOf(rows, column, where));
    const lower = (
      claim: string,
      column: string,
      where: Where,
      from: Where,
      to: Where,
      by = 0,
    ): Check => {
      const [before, after] = [from, to].map((side) =>
        rounded(mean(figuresOf(rows, column, { ...where, ...side })), 3)
      ) as [number, number];
      const accepted = by === 0 ? "lower" : `lower by more than ${by}`;
      return checkThat(claim, after < before - by, `${before} → ${after}`, accepted);
    };
    const checks = [
      checkAtMost("no request fails", most("failed", {}), 0),
      checkAtMost(
        "a client that always asks the first owner reads its own writes",
        most("stale", { chooser: "client", coordinator: "first" }),
        0,
        "%",
      ),
    ];
    if (r + w > n) {
      checks.push(checkAtMost("with R + W > N, no get is stale", most("stale", {}), 0, "%"));
    }
    if (r < n) {
      // The saving must exceed half an event per request. Not asking a replica saves several
      // events, while chance alone saves a fraction of one.
      const claim = "the fan-out quorum saves work, events for a request";
      checks.push(
        lower(claim, "eventsPerRequest", {}, { readFanout: "all" }, { readFanout: "quorum" }, 0.5),
      );
    }
    // The checks on forwarding need more nodes than N. If every node is an owner, nothing is
    // forwarded.
    if (n < nodes) {
      checks.push(
        lower(
          "a client that chooses saves the forward, events for a request",
          "eventsPerRequest",
          {},
          { chooser: "node" },
          { chooser: "client" },
        ),
        checkAtLeast(
          "fastest: a forwarded put goes to the owner that answered its get first",
          Math.min(
            ...figuresOf(rows, "hintsFollowed", { chooser: "node", coordinator: "fastest" }),
          ),
          100,
          "%",
        ),
      );
    }
    if (situations.includes("hot-key") && hotShare >= 0.25) {
      checks.push(lower(
        "random spreads a hot key better than first, busiest node over the mean",
        "busiest",
        { situation: "hot-key" },
        { coordinator: "first" },
        { coordinator: "random" },
      ));
    }
    // A slow node can be recognised only by its queue, so the check needs a node that is busy at
    // least half of the time.
    if (slowdown >= 2 && most("utilisation", { situation: "slow-node" }) >= 50) {
      checks.push(lower(
        "fastest avoids a slow node more than random, % of puts coordinated there",
        "putsAtSlowNode",
        { situation: "slow-node" },
        { coordinator: "random" },
        { coordinator: "fastest" },
      ));
    }
    return checks;
  },
  answer,
  summary: (rows) => rows.length === 0 ? [] : [ranking(rows)],
});

type Where = Partial<Variant>;

function figuresOf(rows: readonly Row[], column: string, where: Where): number[] {
  return rows.filter((row) => Object.entries(where).every(([name, value]) => row[name] === value))
    .map((row) => numberIn(row, column));
}

/**
 * Groups the rows by way to route, and sorts the ways by their worst p99 of gets in any situation,
 * best first.
 */
function waysOf(rows: readonly Row[]) {
  return [...Map.groupBy(rows, nameOf)].map(([name, own]) => {
    const worst = (column: string) => {
      // A figure may be missing, for example because a short run had no put.
      const known = figuresOf(own, column, {}).filter(Number.isFinite);
      return known.length === 0 ? null : Math.max(...known);
    };
    return { name, own, worst, tailMs: worst("getP99") ?? Infinity };
  }).sort((a, b) => a.tailMs - b.tailMs);
}

function answer(rows: readonly Row[]): string {
  // Only ways with the most rows are ranked. In a stopped run, a way that has not been through the
  // hardest situation would look best.
  const all = waysOf(rows);
  const ways = all.filter(({ own }) => all.every((other) => other.own.length <= own.length));
  const [best] = ways as [typeof ways[number]];
  const near = ways.slice(1).filter(({ tailMs }) =>
    tailMs <= best.tailMs * (1 + NEAR_PERCENT / 100)
  );
  const usual = ways.find(({ name }) => name === "node, first, all");
  if (best.tailMs === Infinity) return "No get succeeded. So no way to route can be ranked.";
  const usualStale = usual?.worst("stale") ?? 0;
  return [
    `In its worst situation, “${best.name}” (who chooses, the rule, the read fan-out) has the shortest 99th percentile of gets: ${best.tailMs} ms, ` +
    `and up to ${best.worst("stale") ?? 0}% of its gets miss the put just before them.`,
    near.length === 0 ? "" : `Within ${NEAR_PERCENT}% of it: ` +
      `${near.map(({ name }) => `“${name}”`).join(", ")}.`,
    usual === undefined || usual.tailMs === Infinity
      ? ""
      : `The default routing, “${usual.name}”, has ${usual.tailMs} ms and ${usualStale}%.`,
  ].filter((sentence) => sentence !== "").join(" ");
}

function ranking(rows: readonly Row[]): SummaryPart {
  return {
    title: "What to choose",
    text: "Each line names who chooses the coordinator, by which rule, and the read fan-out. " +
      "A client chooses if its routing is partition-aware.",
    rows: waysOf(rows).map(({ name, own, worst }) => ({
      "chosen by, rule, fan-out": name,
      ...Object.fromEntries(own.map((row) => [
        `99th percentile of gets with ${NAMES[row.situation as Variant["situation"]]}, ms`,
        row.getP99 ?? null,
      ])),
      "99th percentile of puts at worst, ms": worst("putP99"),
      "busiest node at worst, times the mean": worst("busiest"),
      "stale gets at worst, %": worst("stale"),
    })),
  };
}

function nameOf({ chooser, coordinator, readFanout }: Row): string {
  return `${chooser}, ${coordinator}, ${readFanout}`;
}
