/**
 * Compares four ways to size a cluster for a load that varies through the day: two fixed sizes, a
 * reactive autoscaler and a predictive one.
 */
import { listed } from "../../text/format.ts";
import { mean, sum } from "../../stats/totals.ts";
import { HOT_KEY, PARTITIONS, SLOW_MS } from "../engines/simulated_days.ts";
import {
  type Check,
  checkAtMost,
  checkThat,
  defineExperiment,
  numberIn,
  rounded,
  type Row,
  type SummaryPart,
} from "../experiment.ts";
import { ParameterError, requireAtMost, type Values } from "../../config/parameters.ts";
import {
  HOURS,
  PARAMETERS,
  type Point,
  POLICIES,
  type PolicyName,
  runPolicy,
  SCALED,
} from "./elasticity_run.ts";

/**
 * The most repeats of a run with multiplied keys. Such runs take longer, so they are repeated less
 * often.
 */
const CURVE_REPEATS = 3;
const NAMES = {
  predictive: "the predictive autoscaler",
  reactive: "the reactive autoscaler",
  "static peak": "a fixed cluster for the peak",
  "static mean": "a fixed cluster for the mean load",
};

export const ELASTICITY = defineExperiment({
  name: "elasticity",
  title: "Scaling with the load",
  question: "How many node-hours does an autoscaler save, and how many requests does it make slow?",
  reproduces: "no published figure; P-Store (SIGMOD 2018) makes this comparison on another system",
  engines: ["simulated"],
  parameters: PARAMETERS,
  varies:
    "the policy and the seed; then each autoscaler gets a flat load, a hot key, a longer day and more keys",
  reading:
    "A static cluster has the nodes that keep the peak load, or the mean load, at the target. The autoscalers run for two days and the second is measured, as the predictive one learns from the first and looks two hours ahead. Joins and leaves are the real protocol, and their transfers use the nodes' capacity. Under the varying load, one node is down for a while each morning. Cold keys are written once, before the first day. A machine costs, and the plot counts it as running, from its start until it has left, also while it is down. The day is compressed but transfers and the 300 ms are not, and the nodes are slow so that the run is short. Failed and refused requests count as over 300 ms. The plot over time shows the first run of each policy.",
  columns: {
    load: "the load",
    policy: "the policy",
    run: "the number of the run",
    dayMs: "length of the day, ms",
    keys: "keys in the store, cold ones included",
    nodeHours: "cost of the measured day, node-hours",
    slow: `requests over ${SLOW_MS} ms, %`,
    failed: "requests failed or refused, %",
    moving: "time with transfers, hours",
    joinHours: "mean duration of a join, hours of the day",
    fewest: "fewest members",
    most: "most machines",
    changes: "decisions to change the size",
    regrowths: "steps up that follow a step down",
    hot: "decisions that report an uneven load",
    hotKey: "the hot key that they name",
    acknowledged: "acknowledged writes",
    lost: "acknowledged writes lost",
    missingCopies: "copies of cold keys that an owner lacked at some time",
    joinShare: "mean duration of a join in all runs with these keys and this day, % of the day",
    meanSlow:
      `mean of the policy's runs with these keys and this day: requests over ${SLOW_MS} ms, %`,
  },
  plots: [{
    name: "nodes",
    title: "Nodes through the day, beside the load",
    from: "day",
    mark: "line",
    x: "hour",
    y: "nodes",
    color: "line",
    colorAbout: "nodes and load",
    facet: "policy",
    xLabel: "hour of the day",
    yLabel: "nodes",
  }, {
    name: "cost",
    title: `Node-hours against requests over ${SLOW_MS} ms`,
    from: "runs",
    mark: "dot",
    x: "nodeHours",
    y: "slow",
    color: "policy",
    xLabel: "node-hours a day",
    yLabel: `requests over ${SLOW_MS} ms, %`,
  }, {
    name: "joins",
    title: "Slow requests against the duration of a join",
    from: "rows",
    mark: "line",
    x: "joinShare",
    y: "meanSlow",
    label: ({ keys, dayMs }) => `${keys} keys\nday of ${Number(dayMs) / 1_000} s`,
    color: "policy",
    xLabel: "duration of a join, % of the day",
    yLabel: `requests over ${SLOW_MS} ms, %`,
  }],
  validate({ nodesMin, nodesMax, peak, capacity, target }) {
    requireAtMost("nodesMin", nodesMin, "nodesMax", nodesMax);
    const needed = Math.ceil(peak / (capacity * target));
    if (needed > 32) {
      throw ParameterError.of("peak", `must need at most 32 nodes: ${peak} needs ${needed}`);
    }
  },
  // The runs under the varying load are ordered by how long a join takes, because the plot "joins"
  // connects them in this order.
  points: ({ repeats, keyFactors, dayFactor }): Point[] => [
    ...runs(["static peak", "static mean"], repeats),
    ...runs(SCALED, dayFactor > 1 ? 1 : 0, { dayFactor }),
    ...runs(SCALED, repeats),
    ...[...new Set(keyFactors)].sort((a, b) => a - b)
      .flatMap((keyFactor) => runs(SCALED, Math.min(repeats, CURVE_REPEATS), { keyFactor })),
    ...runs(SCALED, 1, { load: "flat" }),
    ...runs([...SCALED, "static peak"], 1, { load: "hot key" }),
  ],
  run: runPolicy,
  finish: (rows) =>
    rows.map((row) => {
      const policy = SCALED.find((name) => name === row.policy);
      if (policy === undefined || row.load !== "varying" || row.run !== 1) return row;
      const meanSlow = rounded(mean(figures(rows, policy, "slow", row)));
      return { ...row, joinShare: joinShare(rows, row), meanSlow };
    }),
  claims: {
    "acknowledged writes lost": null,
    "copies of cold keys missing": null,
    "the autoscalers keep their bounds": null,
    "changes of size under a flat load": null,
    "steps down that are undone": null,
    "under a hot key, above those of": null,
    "each autoscaler names the hot key": null,
    ", predictive": null,
  },
  checks({ rows, values }) {
    const { nodesMin, nodesMax } = values;
    const scaled = rows.filter(({ policy }) => SCALED.some((name) => name === policy));
    const fewest = Math.min(...column(scaled, "fewest"));
    const most = Math.max(...column(scaled, "most"));
    const under = (load: Point["load"]) => rows.filter((row) => row.load === load);
    const hot = scaled.filter(({ load }) => load === "hot key");
    const largest = under("hot key").filter((row) => !hot.includes(row));
    const names = [...new Set(hot.map(({ hotKey }) => hotKey ?? "none"))].join(", ");
    const unlike = harderSettings(values);
    const unlikeNames = listed(unlike);
    const daySeconds = values.dayMs / 1_000;
    const explained = (check: Check) =>
      check.passed || shortDay(values) === "" ? check : {
        ...check,
        accepted: `${check.accepted}; chance can fail it in a day of only ${daySeconds} s`,
      };
    return [
      checkAtMost("acknowledged writes lost", sum(column(rows, "lost")), 0),
      checkAtMost("copies of cold keys missing", sum(column(rows, "missingCopies")), 0),
      checkThat(
        "the autoscalers keep their bounds",
        nodesMin <= fewest && most <= nodesMax,
        `${fewest} to ${most} nodes`,
        `${nodesMin} to ${nodesMax} nodes`,
      ),
      ...[
        checkAtMost("changes of size under a flat load", sum(column(under("flat"), "changes")), 0),
        checkAtMost("steps down that are undone under a hot key", sum(column(hot, "regrowths")), 0),
        checkAtMost(
          `requests over ${SLOW_MS} ms under a hot key, above those of ${nodesMax} fixed nodes`,
          Math.max(...column(hot, "slow")) - mean(column(largest, "slow")),
          5,
          "points of %",
        ),
        checkThat("each autoscaler names the hot key", names === HOT_KEY, names, HOT_KEY),
      ].map(explained),
      ...gains(rows).map((check) =>
        unlike.length === 0 ? check : {
          name: check.name,
          reason:
            `its bound is for the default load and nodes, with joins and outages no longer than theirs; this run differs in ${unlikeNames}`,
        }
      ),
    ];
  },
  answer,
  summary,
});

function runs(policies: readonly PolicyName[], count: number, more: Partial<Point> = {}): Point[] {
  return policies.flatMap((policy) =>
    Array.from({ length: count }, (_, i) => ({ load: "varying", policy, run: i + 1, ...more }))
  );
}

const column = (rows: readonly Row[], name: string) => rows.map((row) => numberIn(row, name));

/**
 * Returns the column `name` of a policy's runs under the varying load. Only runs with the same
 * number of keys and length of day as the row `like` count. The default, the first row, has the
 * values of the parameters.
 */
function figures(rows: readonly Row[], policy: PolicyName, name: string, like = rows[0]): number[] {
  const isLike = ({ keys, dayMs }: Row) => keys === like?.keys && dayMs === like?.dayMs;
  return column(
    rows.filter((row) => row.load === "varying" && row.policy === policy && isLike(row)),
    name,
  );
}

/**
 * Returns the mean duration of both autoscalers' joins, in % of the day, or null if no node joined.
 */
function joinShare(rows: readonly Row[], like: Row): number | null {
  const hours = SCALED.flatMap((policy) => figures(rows, policy, "joinHours", like)).filter(
    Number.isFinite,
  );
  return hours.length === 0 ? null : rounded(100 * mean(hours) / HOURS, 2);
}

/**
 * Returns the names of the parameters that are set so that scaling need not pay off: a different
 * load, different nodes, more data, a longer outage or a shorter day.
 */
function harderSettings(values: Values<typeof PARAMETERS>): string[] {
  const other = (["curve", "peak", "capacity", "target", "nodesMin", "nodesMax"] as const)
    .filter((name) => values[name] !== PARAMETERS[name].default);
  const more = (["keysPerPartition", "coldKeysPerPartition", "outageHours"] as const)
    .filter((name) => values[name] > PARAMETERS[name].default);
  return [...other, ...more, ...shortDay(values) === "" ? [] : ["dayMs"]];
}

/**
 * Returns a sentence on why the autoscalers may do badly if the day is shorter than the default, or
 * "" if it is not.
 */
function shortDay({ dayMs }: Values<typeof PARAMETERS>): string {
  if (dayMs >= PARAMETERS.dayMs.default) return "";
  const daySeconds = dayMs / 1_000;
  return `In a day of only ${daySeconds} s, the autoscalers see few requests an hour, so chance moves them, and joins take more of the day: try dayMs=${PARAMETERS.dayMs.default}.`;
}

function gains(rows: readonly Row[]): Check[] {
  const ratio = (other: PolicyName, name: string) =>
    mean(figures(rows, "predictive", name)) / mean(figures(rows, other, name));
  const scope = `with ${rows[0]?.keys} keys`;
  return [
    checkAtMost(
      `requests over ${SLOW_MS} ms ${scope}, predictive`,
      mean(figures(rows, "predictive", "slow")),
      5,
      "%",
    ),
    checkAtMost(
      `node-hours ${scope}, predictive divided by static for the peak`,
      ratio("static peak", "nodeHours"),
      0.8,
    ),
    checkAtMost(
      `requests over ${SLOW_MS} ms ${scope}, predictive divided by reactive`,
      ratio("reactive", "slow"),
      1,
    ),
  ];
}

function answer(rows: readonly Row[], values: Values<typeof PARAMETERS>): string {
  const keys = PARTITIONS * (values.keysPerPartition + values.coldKeysPerPartition);
  const costs = POLICIES.toReversed().flatMap((policy) => {
    const of = (name: string) =>
      rounded(mean(figures(rows, policy, name, { keys, dayMs: values.dayMs })), 3);
    return Number.isNaN(of("slow"))
      ? []
      : [`${of("nodeHours")} node-hours with ${NAMES[policy]} (${of("slow")}% slow)`];
  });
  if (costs.length === 0) return "No run with the given keys and day is done.";
  const finding = `A day costs ${listed(costs)}. Slow requests take over ${SLOW_MS} ms or fail.`;
  return `${finding} ${shortDay(values)}`.trim();
}

function summary(rows: readonly Row[]): SummaryPart[] {
  const of = (policy: PolicyName, name: string) => figures(rows, policy, name);
  const policies = POLICIES.filter((policy) => of(policy, "slow").length > 0);
  // Rows stored by release 0.2.0 have no columns about keys, joins or the hot key.
  const keys = rows[0]?.keys;
  const means: SummaryPart = {
    title: "Cost against slow requests",
    text: `Each figure is the mean of a policy's runs${keys ? ` with ${keys} keys` : ""}.`,
    rows: policies.map((policy) => ({
      policy,
      "node-hours a day": rounded(mean(of(policy, "nodeHours")), 3),
      [`over ${SLOW_MS} ms, %`]: rounded(mean(of(policy, "slow")), 3),
      "best and worst run, %": [Math.min, Math.max]
        .map((pick) => rounded(pick(...of(policy, "slow")), 3)).join(" to "),
      "failed or refused, %": rounded(mean(of(policy, "failed")), 3),
    })),
  };
  if (policies.length < POLICIES.length) return [means];
  const against = (other: PolicyName, name: string) => {
    const ours = mean(of("predictive", name));
    const theirs = mean(of(other, name));
    if (theirs === 0) return ours === 0 ? "none with either" : `more: ${other} has none`;
    const percent = Math.round(1000 * (ours / theirs - 1)) / 10;
    return `${Math.abs(percent)}% ${percent > 0 ? "more" : "fewer"}`;
  };
  return [means, ...keys ? [joins(rows), hotKey(rows)] : [], {
    title: "Predictive scaling, here and in another system",
    text:
      "P-Store (Taft et al., SIGMOD 2018) scales H-Store under a retailer's load, and counts seconds with a high latency, not requests. Its figures are no target for ours.",
    rows: [{
      "predictive against": "static for the peak",
      here: `node-hours: ${against("static peak", "nodeHours")}`,
      "P-Store": "servers: 50% fewer",
    }, {
      "predictive against": "reactive",
      here: `requests over ${SLOW_MS} ms: ${against("reactive", "slow")}`,
      "P-Store": "latency violations: 72% fewer",
    }],
  }];
}

function joins(rows: readonly Row[]): SummaryPart {
  const firsts = rows.filter(({ load, policy, run }) =>
    load === "varying" && policy === "predictive" && run === 1
  );
  const keysPerDay = (row: Row) => numberIn(row, "keys") / numberIn(row, "dayMs");
  return {
    title: "The duration of a join against the length of the day",
    text:
      "More keys or a shorter day make a join take more of the day. A join's time includes waiting for other joins and for the failed node. These runs show where scaling stops working, so no check limits their slow requests.",
    rows: firsts.toSorted((a, b) => keysPerDay(a) - keysPerDay(b)).map((like) => ({
      keys: numberIn(like, "keys"),
      "a day, s": numberIn(like, "dayMs") / 1_000,
      "a join, % of the day": joinShare(rows, like),
      ...Object.fromEntries(SCALED.flatMap((policy) => {
        const of = (name: string) => rounded(mean(figures(rows, policy, name, like)), 3);
        return [
          [`${policy}: over ${SLOW_MS} ms, %`, of("slow")],
          [`${policy}: node-hours`, of("nodeHours")],
        ];
      })),
    })),
  };
}

function hotKey(rows: readonly Row[]): SummaryPart {
  return {
    title: "A hot key",
    text:
      "One key gets many reads on top of a flat load. More nodes take the other keys off its owners.",
    rows: rows.filter(({ load }) => load === "hot key").map((row) => ({
      policy: row.policy === "static peak" ? "static at the upper bound" : row.policy ?? null,
      "mean nodes": rounded(numberIn(row, "nodeHours") / HOURS, 3),
      [`over ${SLOW_MS} ms, %`]: rounded(numberIn(row, "slow"), 2),
      "key named": row.hotKey ?? null,
    })),
  };
}
