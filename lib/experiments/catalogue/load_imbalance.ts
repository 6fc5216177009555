/**
 * Reproduces section 6.2 and Figure 6 of the Dynamo paper: how many nodes get far more or fewer
 * requests than the mean, over a day of varying load.
 */
import { PARTITIONINGS } from "../../dynamo/ring/ring_state.ts";
import { type LoadCurve, parseCurve } from "../../random/load_curve.ts";
import { SimulatedCluster } from "../engines/simulated_cluster.ts";
import { runSimulatedLoad } from "../engines/simulated_load.ts";
import {
  type Check,
  checkAtMost,
  checkThat,
  defineExperiment,
  numberIn,
  rounded,
  type Row,
} from "../experiment.ts";
import {
  choice,
  choices,
  curve,
  decimal,
  integer,
  requireAtMost,
} from "../../config/parameters.ts";
import { type KeySource, uniform, zipfian } from "../../random/keys.ts";
import { sum } from "../../stats/totals.ts";
import { COUNT_MAX } from "../workload/load.ts";
import { getsAndPuts } from "../workload/mixes.ts";
import { loadsOf } from "./load_balance.ts";
import { percentRange } from "./sentences.ts";

const PATTERNS = ["uniform", "zipfian", "active"] as const;
const N = 3;
const WINDOWS = 48;
const WINDOW_MS = 1_800_000;
/**
 * "Low load" and "high load" each cover this many half-hour windows: those with the fewest and with
 * the most requests.
 */
const EXTREMES = 6;
const KEYS = 1_000_000;
const RING = { partitions: 4_096, tokens: 32 } as const;
/** The parameter of the ring that each kind of partitioning ignores, if any. */
const UNUSED_PARAMETER: Readonly<Record<string, keyof typeof RING>> = {
  "equal-partitions": "tokens",
  "random-tokens": "partitions",
};
/**
 * Parameters that were fitted so that the mean imbalance over many rings is near the paper's two
 * figures, 20% and 10%.
 */
const FITTED = { partitioning: "random-tokens", tokens: 40, activeKeys: 12_000 } as const;
const FITTED_TEXT = Object.entries(FITTED).map((pair) => pair.join("=")).join(", ");
const OVER_THE_DAY = {
  from: "windows",
  mark: "line",
  x: "hour",
  xLabel: "hour",
  color: "keys",
} as const;

export const LOAD_IMBALANCE = defineExperiment({
  name: "load-imbalance",
  title: "Nodes out of balance over a day",
  question: "Are more nodes out of balance at low load than at high load, and why?",
  reproduces: "the direction of Figure 6 in Dynamo (SOSP 2007), section 6.2, but not its level",
  engines: ["simulated"],
  parameters: {
    patterns: choices(PATTERNS, { default: PATTERNS, about: "how keys are drawn" }),
    curve: curve({ default: "day", about: "the load over 24 hours" }),
    nodes: integer({ default: 30, least: 4, most: 100, about: "number of nodes in the cluster" }),
    partitioning: choice(PARTITIONINGS, { default: "equal-partitions", about: "the kind of ring" }),
    partitions: integer({
      default: RING.partitions,
      least: 1,
      most: 65_536,
      about: "Q, the equal partitions; not used by random-tokens",
    }),
    tokens: integer({
      default: RING.tokens,
      least: 1,
      most: 1_024,
      about: "T, random tokens per node; not used by equal-partitions",
    }),
    peakRequests: integer({
      default: 2_000,
      least: 100,
      most: 1_000_000,
      about: "gets in half an hour at the peak",
    }),
    activeKeys: integer({
      default: 1_000,
      least: 100,
      most: 1_000_000,
      about: "active: keys in use during half an hour at the peak",
    }),
    threshold: decimal({
      default: 15,
      least: 1,
      most: 100,
      about: "a node that is further from the mean load is out of balance, %",
    }),
  },
  varies: "how keys are drawn",
  reading:
    "As in the paper, each node's requests are counted for every half hour of a day, with N=3. Low and high load are the six half hours with the fewest and the most requests. An uneven ring keeps nodes out of balance at any load. Uniform keys add only chance, which matters less as the requests grow in number. Zipfian keys have the same favourites all day. Active keys follow the paper's explanation: the number of keys in use rises and falls with the load. Each way to draw keys runs on a ring of its own, and another seed draws other rings.",
  columns: {
    keys: "how keys are drawn",
    load: "low load, high load, or the whole day",
    requests: "gets in half an hour",
    imbalance: "nodes out of balance, %",
    chance: "expected by chance alone, on an even ring, %",
    ring: "expected from this ring alone, if load is in proportion to a node's share, %",
    ringAndChance: "expected from this ring and chance together, with uniform keys, %",
    received: "requests that nodes received, for each get",
  },
  plots: [
    {
      ...OVER_THE_DAY,
      name: "imbalance",
      title: "Nodes out of balance",
      y: "imbalance",
      yLabel: "% of nodes",
      yDomain: [0, 100],
    },
    {
      ...OVER_THE_DAY,
      name: "load",
      title: "The load",
      y: "requests",
      yLabel: "gets in half an hour",
    },
  ],
  reference: {
    source: "Dynamo, SOSP 2007, section 6.2: a threshold of 15%, and a low load of 1/8 of the peak",
    note:
      "The paper's figures can be matched by a choice of parameters, so a match confirms nothing.",
    whyFar: { imbalance: "the paper does not give its ring, its keys or its number of requests" },
    rows: [
      { keys: "active", load: "low", imbalance: 20 },
      { keys: "active", load: "high", imbalance: 10 },
    ],
    keys: ["keys", "load"],
    compared: ["imbalance"],
  },
  validate({ partitioning, nodes, partitions }) {
    if (partitioning === "equal-partitions") {
      requireAtMost("nodes", nodes, "partitions", partitions);
    }
  },
  points: ({ patterns }) => patterns,
  run(pattern, values, { seed, random, onProgress }) {
    const { nodes, threshold, partitioning, partitions, tokens } = values;
    const cluster = new SimulatedCluster({
      nodes,
      latency: "1",
      seed,
      config: { n: N, r: 2, w: 2, partitioning, partitions, tokensPerNode: tokens },
    });
    const shares = loadsOf(cluster.simulation.ring);
    const windows = Array.from({ length: WINDOWS }, (): Window => ({
      requests: 0,
      received: new Map(cluster.ids.map((node) => [node, 0])),
    }));
    const now = () => Math.min(WINDOWS - 1, Math.floor(cluster.nowMs / WINDOW_MS));
    cluster.simulation.tracer = {
      stepped(node, { kind }) {
        if (kind !== "client" && kind !== "peer") return;
        const { received } = windows[now()] as Window;
        received.set(node, (received.get(node) ?? 0) + 1);
      },
    };
    const day = parseCurve(values.curve);
    runSimulatedLoad(cluster, {
      mix: getsAndPuts(1),
      arrivals: {
        kind: "open",
        ratePerSecond: 1_000 * values.peakRequests / WINDOW_MS,
        curve: day,
      },
      count: COUNT_MAX,
      durationMs: WINDOWS * WINDOW_MS,
      keys: pattern === "active"
        ? activeKeys(values.activeKeys, day, now)
        : (pattern === "uniform" ? uniform : zipfian)(KEYS),
      valueBytes: 0,
      random: random.child("load"),
      node: (key, random) => {
        if ((windows[now()] as Window).requests++ === 0) onProgress(now() / WINDOWS);
        return cluster.primary(key, random);
      },
    });
    const figures = (some: readonly Window[]) => {
      const mean = (of: (window: Window) => number) => sum(some.map(of)) / some.length;
      const requests = mean(({ requests }) => requests);
      const expected = (shares: readonly number[]) =>
        rounded(mean(({ requests }) => byChance(requests, shares, threshold)), 3);
      return {
        requests: rounded(requests),
        imbalance: rounded(
          mean(({ received }) => imbalanceOf([...received.values()], threshold)),
          3,
        ),
        chance: expected([N / nodes]),
        ring: rounded(imbalanceOf(shares, threshold), 3),
        ringAndChance: expected(shares),
        received: rounded(mean(({ received }) => sum([...received.values()])) / requests),
      };
    };
    // Windows without requests are left out, because they have no mean load to deviate from.
    const used = windows.filter(({ requests }) => requests > 0);
    const sorted = used.toSorted((a, b) => a.requests - b.requests);
    const loads = { low: sorted.slice(0, EXTREMES), high: sorted.slice(-EXTREMES), day: used };
    return {
      rows: Object.entries(loads).map(([load, some]) => ({
        keys: pattern,
        load,
        ...figures(some),
      })),
      series: {
        windows: windows.map((window, i): Row => {
          const { requests, imbalance } = figures([window]);
          return {
            keys: pattern,
            hour: (i + 0.5) / 2,
            requests,
            imbalance: requests > 0 ? imbalance : null,
          };
        }),
      },
    };
  },
  answer(rows, values) {
    const shares = [...Map.groupBy(rows, ({ keys }) => keys)].map(([keys, [low, high]]) =>
      `${low?.imbalance}% and ${high?.imbalance}% with ${keys} keys`
    );
    const { partitioning, nodes, threshold } = values;
    const unused = UNUSED_PARAMETER[partitioning];
    const note = unused === undefined || values[unused] === RING[unused]
      ? ""
      : ` ${unused}=${values[unused]} had no effect, ` +
        `because the ring ${partitioning} does not use it: set partitioning too.`;
    const measured = shares.join("; ");
    const byRing = percentRange(...rows.map((row) => numberIn(row, "ring")));
    return `At low and at high load, the share of the ${nodes} nodes that are more than ${threshold}% off the mean load is ${measured}. The Dynamo paper reports 20% and 10%; here, the ring alone puts ${byRing} out of balance.${note}`;
  },
  summary(rows, values) {
    const isFitted = values.nodes === 30 && Object.entries(FITTED)
      .every(([name, value]) => values[name as keyof typeof FITTED] === value);
    const lead = isFitted ? "This run has the fitted settings" : "An uneven ring can match both:";
    return [{
      title: `At low and at high load${isFitted ? " (fitted)" : ""}`,
      text: "The paper reports 20% of nodes out of balance at low load and 10% at high load, but " +
        `not its ring, keys or number of requests. ${lead} ${FITTED_TEXT}. The tokens and keys ` +
        "were fitted to the paper's two figures, so agreement confirms nothing, and no check " +
        "tests it. The fit holds for active keys on 30 nodes, as a mean over many rings, and " +
        "only with so many gets that chance adds little, such as peakRequests=100000.",
      rows: rows.filter(({ load }) => load !== "day").map((row) => ({
        keys: row.keys ?? null,
        load: row.load ?? null,
        "measured, %": row.imbalance ?? null,
        "from the ring alone, %": row.ring ?? null,
        "expected with uniform keys, %": row.ringAndChance ?? null,
      })),
    }];
  },
  claims: {
    "each get reaches N nodes": null,
    "the day's imbalance differs from the binomial closed form": "the pattern uniform",
    "more nodes are out of balance at low load":
      "uniform or active keys, a load that more than doubles, and an expected difference above the noise",
  },
  checks({ rows, series, values: { patterns, nodes } }) {
    return patterns.flatMap((keys): Check[] => {
      const of = (load: string, column: string) =>
        numberIn(rows.find((row) => row.keys === keys && row.load === load), column);
      // Points stored by an older release lack the column `ringAndChance`. They had an even ring,
      // so `chance` is the right value for them.
      const expected = (load: string) =>
        of(load, rows.every((row) => "ringAndChance" in row) ? "ringAndChance" : "chance");
      const received = of("day", "received");
      const checks = [
        checkThat(`${keys}: each get reaches N nodes`, received === N, received, `${N}`),
      ];
      if (keys === "uniform") {
        const used = series.windows?.filter((row) => row.keys === keys && row.imbalance !== null);
        checks.push(checkAtMost(
          "uniform: the day's imbalance differs from the binomial closed form by",
          Math.abs(of("day", "imbalance") - expected("day")),
          // The tolerance is four times the largest possible standard error of a share.
          rounded(200 / Math.sqrt((used?.length ?? 0) * nodes), 2),
          "points",
        ));
      }
      // The direction is not checked for zipfian keys, whose fixed popular keys need not follow the
      // load, nor if the expected difference would be lost in the noise.
      const noise = 200 / Math.sqrt(EXTREMES * nodes);
      const varies = 2 * of("low", "requests") < of("high", "requests");
      if (keys !== "zipfian" && varies && expected("low") - expected("high") > noise) {
        const low = of("low", "imbalance");
        const high = of("high", "imbalance");
        checks.push(checkThat(
          `${keys}: more nodes are out of balance at low load (the direction only)`,
          low > high,
          `${low}% against ${high}%`,
          "more at low load",
        ));
      }
      return checks;
    });
  },
});

interface Window {
  requests: number;
  /** For each node, the number of requests that it received from clients and from other nodes. */
  readonly received: Map<string, number>;
}

const isOff = (count: number, mean: number, threshold: number) =>
  100 * Math.abs(count - mean) > threshold * mean + 1e-6;

/**
 * Returns a source of keys in which each half-hour window has its own set of keys. The size of that
 * set follows the load curve.
 */
function activeKeys(atPeak: number, day: LoadCurve, now: () => number): KeySource {
  return {
    next(random) {
      const window = now();
      const share = WINDOWS * (day.areaTo((window + 1) / WINDOWS) - day.areaTo(window / WINDOWS));
      return `key-${window}-${Math.floor(random.float() * atPeak * share)}`;
    },
  };
}

/**
 * Returns the percentage of nodes that are out of balance: their count is more than `threshold`
 * percent away from the mean.
 */
function imbalanceOf(counts: readonly number[], threshold: number): number {
  const mean = sum(counts) / counts.length;
  return 100 * counts.filter((count) => isOff(count, mean, threshold)).length / counts.length;
}

/**
 * Returns the expected percentage of nodes that are out of balance if each request reaches each
 * node with the probability of that node's share. It sums the tails of binomial distributions.
 */
function byChance(requests: number, shares: readonly number[], threshold: number): number {
  const mean = requests * sum(shares) / shares.length;
  let tails = 0;
  for (const share of shares) {
    // A node may replicate the whole ring. `p` is kept below 1, so that 1 - p has a logarithm.
    const p = Math.min(share, 1 - 1e-12);
    let logMass = requests * Math.log(1 - p);
    for (let count = 0; count <= requests; count++) {
      if (isOff(count, mean, threshold)) tails += Math.exp(logMass);
      logMass += Math.log((requests - count) / (count + 1) * p / (1 - p));
    }
  }
  // Round to four decimals, or a window with many requests would show a value like 1e-51%.
  return Number((100 * tails / shares.length).toFixed(4));
}
