/**
 * Reproduces section 6.1 of the Dynamo paper: acknowledging writes from memory gives up some
 * durability for a shorter tail of latency.
 */
import { DURABILITIES } from "../../dynamo/types/config.ts";
import { parseLegs } from "../../random/latency.ts";
import {
  checkAtLeast,
  defineExperiment,
  type Experiment,
  numberIn,
  rounded,
  type Row,
} from "../experiment.ts";
import { integer, latency, requireAtMost, type Values } from "../../config/parameters.ts";
import { type Load, measureLoad, PUTS } from "../engines/scenario_load.ts";
import { statedLoad } from "./stated_load.ts";
import { failureWarnings } from "./sentences.ts";

const PARAMETERS = {
  store: latency({
    default: "mix(0.98*exp(0.5)+0.02*exp(0.02))",
    about: "how long the disk takes for a store, ms (the W leg of the spec is used)",
  }),
  latency: latency({ default: "exp(2)", about: "of messages between nodes" }),
  n: integer({ default: 3, least: 2, most: 20, about: "copies of each key" }),
  w: integer({ default: 2, least: 1, most: 20, about: "nodes that must store a put" }),
  clients: integer({ default: 20, least: 1, most: 1_000, about: "number of clients" }),
  operations: integer({ default: 160_000, least: 100, most: 10_000_000, about: "puts" }),
};

export const WRITE_BUFFER: Experiment = defineExperiment({
  name: "write-buffer",
  title: "Buffered against committed writes",
  question:
    "How does acknowledging from memory, while one node still commits, affect the tail of writes?",
  reproduces: "Dynamo (SOSP 2007), section 6.1 and Figure 5",
  engines: ["simulated"],
  parameters: PARAMETERS,
  varies: "when a put is acknowledged: after the commit, or once it is in memory",
  reading:
    "With commits, a put waits for W disks, one of them the coordinator's. With buffering, one owner other than the coordinator commits first, and the rest answer from memory. A put then needs that owner's answer only if W=N. It can still wait behind an earlier store of the same key. The gain depends on the disks; Amazon saw a factor of five at peak.",
  columns: {
    durability: "when a put is acknowledged",
    mean: "mean of puts, ms",
    p50: "median of puts, ms",
    p99: "p99 of puts, ms",
    p999: "p99.9 of puts, ms",
  },
  headline: {
    title: "The 99.9th percentile of puts (ms)",
    by: ["durability"],
    figures: ["p999", "p99", "mean"],
  },
  plots: [{
    name: "percentiles",
    title: "Puts, buffered and committed",
    from: "percentiles",
    mark: "line",
    x: "percentile",
    y: "ms",
    color: "durability",
    xScale: "point",
    xLabel: "percentile",
    yLabel: "ms",
    yScale: "log",
  }],
  validate({ n, w }) {
    requireAtMost("w", w, "N", n);
  },
  points: () => DURABILITIES,
  async run(durability, values, context) {
    const { put } = await measureLoad(loadOf(durability, values), context);
    const row: Row = { durability, ...put.pick("mean", "p50", "p99", "p999") };
    const percentiles = [10, 25, 50, 75, 90, 95, 99, 99.9].map((percentile): Row => ({
      durability,
      percentile: `${percentile}`,
      ms: rounded(put.latency.percentileMs(percentile)),
    }));
    return {
      rows: [row],
      series: { percentiles },
      warnings: failureWarnings(put.value("served") < 100),
    };
  },
  asQuestion: (values, seed) =>
    statedLoad(WRITE_BUFFER, seed, {
      load: loadOf("commit", values),
      vary: { "config.durability": DURABILITIES },
      plots: [{ y: "p999" }, { x: "distribution", y: "slower" }],
    }),
  claims: { "99.9th percentile, committed divided by buffered": null },
  checks({ rows, values: { n, w } }) {
    const p999 = (durability: string) =>
      numberIn(rows.find((row) => row.durability === durability), "p999");
    return [checkAtLeast(
      "99.9th percentile, committed divided by buffered (5 at Amazon's peak)",
      p999("commit") / p999("buffered"),
      // With W=N, a buffered put still waits for one disk, so no gain is required there.
      w < n ? 2 : 1,
      "times",
    )];
  },
});

function loadOf(durability: typeof DURABILITIES[number], values: Values<typeof PARAMETERS>): Load {
  const { store, latency, n, w, clients, operations } = values;
  return {
    nodes: Math.max(5, n),
    network: { latency },
    disk: { load: "0.05", store: parseLegs(store).W.spec },
    config: { n, r: 1, w, durability, timeoutMs: 60_000, patienceMs: 60_000 },
    workload: { acts: PUTS, clients, operations, keys: 5_000, routing: "primaries" },
  };
}
