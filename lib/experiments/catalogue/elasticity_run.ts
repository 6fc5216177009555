/**
 * The parameters of the experiment `elasticity`, and the code that makes one run with one scaling
 * policy.
 */
import type { Policy } from "../../autoscale/policy.ts";
import { mean } from "../../stats/totals.ts";
import { curve, decimal, integer, integers, type Values } from "../../config/parameters.ts";
import { parseCurve } from "../../random/load_curve.ts";
import type { FaultHook } from "../../simulation/world/fault_hook.ts";
import { PARTITIONS, REPLICAS, runDays, SAMPLES_PER_DAY } from "../engines/simulated_days.ts";
import type { Moment } from "../engines/simulated_scaling.ts";
import { type Findings, type PointContext, rounded, type Row } from "../experiment.ts";

export const SCALED = ["reactive", "predictive"] as const;
export const POLICIES = ["static peak", "static mean", ...SCALED] as const;
export type PolicyName = typeof POLICIES[number];

export interface Point {
  readonly load: "varying" | "flat" | "hot key";
  readonly policy: PolicyName;
  readonly run: number;
  /**
   * The factor by which this run multiplies the number of keys. The added keys are cold: they are
   * written once and never read.
   */
  readonly keyFactor?: number;
  /** The factor by which this run lengthens the day. */
  readonly dayFactor?: number;
}

export const HOURS = 24;
/**
 * The number of nodes that the flat load needs, unless `nodesMin` is higher. That load lies midway
 * between two cluster sizes, so that noise does not make the autoscaler switch.
 */
const FLAT_NODES = REPLICAS + 1;
/** The rate of reads of the hot key, as a multiple of one node's capacity. */
const HOT_CAPACITIES = 1.5;
/**
 * The hour of the day at which a node fails. The default load is rising then, and the autoscalers
 * are adding nodes.
 */
const OUTAGE_HOUR = 7;

export const PARAMETERS = {
  curve: curve({ default: "day(8)", about: "the load of one day" }),
  peak: integer({
    default: 130,
    least: 10,
    most: 10_000,
    about: "requests a second at the peak",
  }),
  capacity: integer({
    default: 20,
    least: 10,
    most: 1_000,
    about: "requests a second that one node can serve",
  }),
  target: decimal({
    default: 0.65,
    least: 0.1,
    most: 1,
    about: "share of its capacity that a node should use",
  }),
  nodesMin: integer({
    default: 3,
    least: REPLICAS,
    most: 32,
    about: "the autoscaler's lower bound",
  }),
  nodesMax: integer({ default: 12, least: FLAT_NODES, most: 32, about: "its upper bound" }),
  dayMs: integer({
    default: 240_000,
    least: 12_000,
    most: 86_400_000,
    about: "virtual time that stands for a day, ms; in a short day, chance moves the autoscaler",
  }),
  keysPerPartition: integer({
    default: 2,
    least: 1,
    most: 1_000,
    about: `keys that the load uses, in each of the ${PARTITIONS} partitions`,
  }),
  coldKeysPerPartition: integer({
    default: 1,
    least: 1,
    most: 1_000,
    about: "further keys in each, which are written once and must survive all transfers",
  }),
  keyFactors: integers({
    default: [3, 10],
    least: 2,
    most: 100,
    about: "the autoscalers also run with so many times the keys, which makes joins longer",
  }),
  dayFactor: integer({
    default: 4,
    least: 1,
    most: 100,
    about: "and once with a day so many times as long; 1 leaves that run out",
  }),
  outageHours: decimal({
    default: 1,
    least: 0,
    most: 12,
    about: `hours for which one node is down, from hour ${OUTAGE_HOUR} of each day`,
  }),
  repeats: integer({
    default: 5,
    least: 1,
    most: 100,
    about: "runs of each policy, each with its own seed",
  }),
};

/**
 * Makes one run of one policy. Tests pass `hook` to inject a bug into the store, and so show that
 * the checks find it.
 */
export function runPolicy(
  { load, policy: name, run, keyFactor = 1, dayFactor = 1 }: Point,
  values: Values<typeof PARAMETERS>,
  { seed, random, onProgress }: Pick<PointContext, "seed" | "random" | "onProgress">,
  hook?: FaultHook,
): Findings {
  const { capacity, target, nodesMin, nodesMax, keysPerPartition } = values;
  const dayMs = dayFactor * values.dayMs;
  const perNode = capacity * target;
  const isVarying = load === "varying";
  const curve = parseCurve(isVarying ? values.curve : "flat");
  const peak = isVarying ? values.peak : (Math.max(nodesMin, FLAT_NODES) - 0.5) * perNode;
  const nodesFor = (share: number) => Math.max(REPLICAS, Math.ceil(peak * share / perNode));
  const hourMs = dayMs / HOURS;
  const policy: Policy | null = name !== "reactive" && name !== "predictive" ? null : {
    kind: name,
    nodesMin,
    nodesMax,
    n: REPLICAS,
    capacityPerSecond: capacity,
    targetShare: target,
    loadWindowMs: 0.8 * hourMs,
    downWindowMs: hourMs,
    periodMs: dayMs,
    leadMs: 2 * hourMs,
  };
  const allKeys = keyFactor * (keysPerPartition + values.coldKeysPerPartition);
  const fixed = load === "hot key"
    ? nodesMax
    : nodesFor(name === "static peak" ? 1 : curve.meanShare);
  const { moments, requests, acknowledged, lost, missingCopies } = runDays({
    nodes: policy === null
      ? fixed
      : Math.min(nodesMax, Math.max(nodesMin, nodesFor(curve.shareAt(0)))),
    policy,
    capacityPerSecond: capacity,
    curve,
    peakPerSecond: peak,
    hotPerSecond: load === "hot key" ? HOT_CAPACITIES * capacity : 0,
    dayMs,
    days: policy === null && isVarying ? 1 : 2,
    keysPerPartition,
    coldKeysPerPartition: allKeys - keysPerPartition,
    outage: isVarying && values.outageHours > 0
      ? { atMs: OUTAGE_HOUR * hourMs, downMs: values.outageHours * hourMs }
      : undefined,
    hook,
    seed,
    random,
    onProgress,
  });
  const measured = moments.slice(-SAMPLES_PER_DAY);
  const steps = moments.map(({ decision, members }) => (decision?.wish ?? members) - members)
    .filter((step) => step !== 0);
  const row: Row = {
    load,
    policy: name,
    run,
    dayMs,
    keys: PARTITIONS * allKeys,
    nodeHours: rounded(HOURS * mean(measured.map(({ machines }) => machines))),
    slow: rounded(100 * requests.slow / requests.sent),
    failed: rounded(100 * requests.failed / requests.sent),
    moving: rounded(
      HOURS * mean(measured.map(({ sample }) => Number(sample.transfers !== "none"))),
    ),
    joinHours: rounded(HOURS / SAMPLES_PER_DAY * joinSamples(moments)),
    fewest: moments.reduce((least, { members }) => Math.min(least, members), Infinity),
    most: moments.reduce((most, { machines }) => Math.max(most, machines), 0),
    changes: steps.length,
    regrowths: steps.filter((step, i) => step > 0 && (steps[i - 1] ?? 0) < 0).length,
    hot: moments.filter(({ decision }) => (decision?.hotNodes.length ?? 0) > 0).length,
    hotKey:
      moments.findLast(({ decision }) => decision?.hotKeys.length)?.decision?.hotKeys.join() ??
        null,
    acknowledged,
    lost,
    missingCopies,
  };
  if (!isVarying || keyFactor > 1 || dayFactor > 1) return { rows: [row] };
  const day = run > 1 ? [] : measured.flatMap(({ machines, offeredPerSecond }, i): Row[] => {
    const at = { policy: name, hour: rounded(HOURS * (i + 1) / SAMPLES_PER_DAY) };
    return [
      { ...at, line: "nodes running", nodes: machines },
      { ...at, line: "load, in nodes at the target", nodes: rounded(offeredPerSecond / perNode) },
    ];
  });
  return { rows: [row], series: { day, runs: [row] } };
}

/**
 * Returns the mean duration of a join, counted in samples for which the new member still lacks
 * ranges. Returns NaN if no node joined.
 */
function joinSamples(moments: readonly Moment[]): number {
  const joins = moments.flatMap(({ sample: { members } }, i) =>
    members.filter((id) => moments[i - 1]?.sample.members.includes(id) === false).map((id) => {
      const end = moments.findIndex(({ sample }, j) => j >= i && !sample.joining.includes(id));
      return (end < 0 ? moments.length : end) - i;
    })
  );
  return mean(joins);
}
