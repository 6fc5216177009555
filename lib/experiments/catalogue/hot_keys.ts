/**
 * Reproduces Figure 3 of the original Dynamo Simulator with a few hot keys, whose owners get more
 * work than the other nodes.
 */
import {
  type Check,
  checkThat,
  defineExperiment,
  type Experiment,
  numberIn,
  rounded,
} from "../experiment.ts";
import {
  bucketMs,
  choices,
  decimal,
  integer,
  quorums,
  quorumsOf,
  requireAtMost,
  requireNodes,
  type Values,
} from "../../config/parameters.ts";
import { DURATION_MS_MAX } from "../../faults/faults.ts";
import type { KeyPattern } from "../../random/keys.ts";
import { GETS_AND_PUTS, type Load, measureLoad, nodeIds } from "../engines/scenario_load.ts";
import { statedLoad } from "./stated_load.ts";
import { FIGURES } from "../figures/figures.ts";
import { failureWarnings } from "./sentences.ts";

const PATTERNS: readonly KeyPattern[] = ["uniform", "zipfian", "hot-set"];
const HOT = "the patterns uniform and hot-set, a hotShare above the even one, and N below nodes";

const PARAMETERS = {
  patterns: choices(PATTERNS, { default: PATTERNS, about: "how keys are drawn" }),
  quorums: quorums({ default: ["3/1/3", "3/3/1"], about: "configurations, N/R/W" }),
  nodes: integer({ default: 8, least: 3, most: 100, about: "number of nodes in the cluster" }),
  keys: integer({ default: 1_000, least: 10, most: 100_000, about: "number of different keys" }),
  hotKeys: integer({ default: 4, least: 1, most: 1_000, about: "hot-set: number of hot keys" }),
  hotShare: decimal({
    default: 0.9,
    least: 0,
    most: 1,
    about: "hot-set: share of requests for hot keys",
  }),
  stepMs: decimal({
    default: 0.1,
    least: 0,
    most: 100,
    about: "time a node needs for each event; without it, busy nodes have no queue",
  }),
  clients: integer({ default: 32, least: 1, most: 1_000, about: "number of clients" }),
  operations: integer({
    default: 8_000,
    least: 10,
    most: 1_000_000,
    about: "number of operations: half gets, half puts",
  }),
  bucketMs: bucketMs(0.5),
};

export const HOT_KEYS: Experiment = defineExperiment({
  name: "hot-keys",
  title: "A few hot keys",
  question: "How do a few popular keys affect response times and the balance of the nodes?",
  reproduces: "the original Dynamo Simulator, Figure 3 (hot keys)",
  engines: ["simulated"],
  parameters: PARAMETERS,
  varies: "how keys are drawn, and N, R and W",
  reading:
    "Each line is a histogram of gets. A node handles one event at a time, so requests can queue at the nodes that hold popular keys. The table compares the busiest node with the mean of all nodes: 1 is an even load. The checks compare the hot set with uniform keys.",
  columns: {
    keys: "how keys are drawn",
    quorums: "N/R/W",
    operation: "get or put",
    mean: "latency, ms",
    p99: "its 99th percentile, ms",
    p999: "its 99.9th percentile, ms",
    busiest: FIGURES.busiest.about,
  },
  headline: {
    title: "Mean latency (ms)",
    by: ["keys", "quorums", "operation"],
    figures: ["mean", "p99", "busiest"],
  },
  plots: [{
    name: "distribution",
    title: "Response times of gets",
    from: "histogram",
    mark: "line",
    x: "ms",
    y: "share",
    color: "keys",
    facet: "quorums",
    xLabel: "ms",
    yLabel: "share of gets",
  }],
  validate({ quorums, nodes, patterns, keys, hotKeys }) {
    requireNodes(quorums, nodes);
    if (patterns.includes("hot-set")) requireAtMost("hotKeys", hotKeys, "keys", keys);
  },
  points: ({ patterns, quorums }) =>
    quorums.flatMap((quorum) => patterns.map((pattern) => ({ pattern, quorum }))),
  async run({ pattern, quorum }, values, context) {
    const { nodes, stepMs } = values;
    const pools = await measureLoad({
      ...loadOf(pattern, quorumsOf(quorum), values),
      faults: nodeIds(nodes).map((node) => ({
        kind: "slow-node",
        atMs: 0,
        forMs: DURATION_MS_MAX,
        node,
        stepMs,
      })),
    }, context);
    const point = { keys: pattern, quorums: quorum };
    const rows = (["get", "put"] as const).map((operation) => ({
      ...point,
      operation,
      ...pools[operation].pick("mean", "p99", "p999", "busiest"),
    }));
    const histogram = pools.get.histogram(values.bucketMs).map((row) => ({ ...point, ...row }));
    return {
      rows,
      series: { histogram },
      warnings: failureWarnings(pools.all.value("served") < 100),
    };
  },
  asQuestion(values, seed) {
    const { patterns, quorums, stepMs } = values;
    const load = loadOf(patterns.includes("hot-set") ? "hot-set" : "uniform", {}, values);
    // The question uses a `capacity` instead of a `slow-node` fault for each node, so that it also
    // applies to nodes that the user adds.
    const capacity = { stepsPerSecond: rounded(1_000 / stepMs, 6), queueMax: 1_000_000 };
    return statedLoad(HOT_KEYS, seed, {
      load: stepMs > 0 ? { ...load, capacity } : load,
      vary: { "workload.pattern": patterns, quorums },
      plots: [{ y: "mean" }, { x: "distribution", operation: "get" }, { y: "busiest" }],
      note: "Each seed puts the popular keys on other nodes, so single runs differ widely.",
    });
  },
  claims: {
    "hot keys load the busiest node more": HOT,
    "hot keys raise the 99th percentile of gets": `${HOT}; also two clients, and stepMs above 0`,
  },
  checks({ rows, values }) {
    if (!values.patterns.includes("uniform") || !values.patterns.includes("hot-set")) return [];
    // If the hot keys get no more than their even share of the requests, there is nothing to check.
    if (values.hotShare <= values.hotKeys / values.keys) return [];
    return values.quorums.flatMap((quorum): Check[] => {
      const higher = (claim: string, column: string, unit: string) => {
        const [even, hot] = ["uniform", "hot-set"].map((keys) =>
          numberIn(
            rows.find((row) =>
              row.keys === keys && row.quorums === quorum && row.operation === "get"
            ),
            column,
          )
        ) as [number, number];
        const measured = `${even} → ${hot} ${unit}`;
        return checkThat(
          `${quorum}: ${claim}`,
          hot > even,
          measured,
          "higher than with uniform keys",
        );
      };
      // If every node holds every key, hot keys load all nodes equally.
      if (quorumsOf(quorum).n === values.nodes) return [];
      const busier = higher("hot keys load the busiest node more", "busiest", "times the mean");
      // Requests can queue only if events take time and there are at least two clients.
      if (values.stepMs === 0 || values.clients === 1) return [busier];
      return [busier, higher("hot keys raise the 99th percentile of gets", "p99", "ms")];
    });
  },
});

function loadOf(
  pattern: KeyPattern,
  quorum: Load["config"],
  values: Values<typeof PARAMETERS>,
): Load {
  const { nodes, clients, operations, keys, hotKeys, hotShare } = values;
  const hot = pattern === "hot-set" && { hotKeys, hotShare };
  return {
    nodes,
    network: { latency: "exp(1)" },
    config: { ...quorum, timeoutMs: 60_000, patienceMs: 60_000 },
    workload: { acts: GETS_AND_PUTS, clients, operations, keys, pattern, ...hot },
  };
}
