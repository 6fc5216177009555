/**
 * Measures *exposure*: the part of a run's load that was in progress during a fault. The other
 * figures cover the whole load, and can hide a short fault. For example, an outage that fails every
 * request still leaves 90% served if only a tenth of the requests fall into it.
 */
import { isLinkFault, isMembershipFault } from "../../faults/fault_traits.ts";
import type { Fault } from "../../faults/faults.ts";
import { US_PER_MS, usOf } from "../../faults/link_rules.ts";
import { recurs, withOccurrences } from "../../faults/recurrence.ts";
import type { Operation } from "../../simulation/workload/history.ts";
import { listed } from "../../text/format.ts";
import { type Engine, rounded, type Row } from "../experiment.ts";
import type { MeasuredRun, Span } from "./measured_run.ts";
import { faultEnds } from "./recovery_timer.ts";

/** How many requests of one run, and how much of its time, overlapped with a fault. */
export interface Exposure {
  readonly requests: number;
  /**
   * The number of requests that were in progress during a fault. `served` counts the successful
   * ones among them.
   */
  readonly during: number;
  readonly served: number;
  /** The sum of the latencies of the requests that were in progress during a fault. */
  readonly waitedUs: number;
  /** The length of the measured load. `faultyUs` is the part of it in which a fault was active. */
  readonly loadUs: number;
  readonly faultyUs: number;
  /**
   * Descriptions, for the report, of what is not counted: `hold` faults, and faults that recur,
   * last through the whole load, take no time, or have no known end. On real processes, the time
   * that a node needs to restart is listed too.
   */
  readonly leftOut: readonly string[];
}

/** The advice at the end of two warnings. The judge recognises those warnings by this text. */
export const GIVE_A_RATE = "give the workload a rate";
export const LOADS_DIFFER = "loads differ in length";

/**
 * The warning about coordinated omission needs at least this many requests to be expected during
 * the faults. With fewer, half of them may be missing by chance.
 */
const EXPECTED_REQUESTS_MIN = 20;
/** Two lengths or shares count as similar if the larger is at most this multiple of the smaller. */
const SIMILAR_RATIO_MAX = 1.25;

/**
 * Returns how much of a run's load overlapped with its faults. Recurring faults are left out,
 * because they affect the same share of the load however long the load is.
 */
export function exposureOf(run: MeasuredRun, engine: Engine): Exposure {
  const { faults } = run.outcome.scenario;
  const exposure = exposureTo(faults, run);
  const restarts = engine === "live" &&
    faults.some((fault) => !isLinkFault(fault) && "downMs" in fault);
  if (!restarts) return exposure;
  return {
    ...exposure,
    leftOut: [...exposure.leftOut, "the time that a process needs to start again"],
  };
}

function exposureTo(faults: readonly Fault[], run: MeasuredRun): Exposure {
  // If a request was never answered, the load has no finite end, so the time of healing is used.
  const untilUs = Number.isFinite(run.idleFromUs) ? run.idleFromUs : run.outcome.healedAtUs;
  const faultSpans = spansOf(faults, run, untilUs);
  const spans = unionOf(faultSpans.filter((span) => span !== null));
  const during = requestsDuring(spans, run.operations, untilUs);
  return {
    requests: run.operations.length,
    during: during.length,
    served: during.filter(({ outcome }) => outcome === "ok").length,
    waitedUs: during.reduce(
      (sum, { startedAt, endedAt }) => sum + Math.min(endedAt, untilUs) - startedAt,
      0,
    ),
    loadUs: Math.max(0, untilUs - run.outcome.history.measuredFrom),
    faultyUs: spans.reduce((sum, { fromUs, toUs }) => sum + toUs - fromUs, 0),
    leftOut: faults.filter((_, i) => faultSpans[i] === null).map((fault) =>
      `the ${recurs(fault) ? "recurring " : ""}fault “${fault.kind}”`
    ),
  };
}

/** Returns the requests that overlap one of the spans, which must be sorted and disjoint. */
function requestsDuring(
  spans: readonly Span[],
  requests: readonly Operation[],
  untilUs: number,
): Operation[] {
  if (spans.length === 0) return [];
  const byStart = requests.toSorted((a, b) => a.startedAt - b.startedAt);
  let nextSpan = 0;
  return byStart.filter(({ startedAt, endedAt }) => {
    while ((spans[nextSpan]?.toUs ?? Infinity) <= startedAt) nextSpan++;
    return (spans[nextSpan]?.fromUs ?? Infinity) <= Math.min(endedAt, untilUs);
  });
}

/**
 * Returns for each fault the part of the load in which it was active, or null if the fault is not
 * counted. A membership change counts as active until the cluster has recovered from it.
 */
function spansOf(
  faults: readonly Fault[],
  { outcome, operations }: MeasuredRun,
  untilUs: number,
): (Span | null)[] {
  const { history: { measuredFrom }, recovery } = outcome;
  const endMsOf = faultEnds(faults);
  const lastEndMs = outcome.scenario.faults
    .reduce((last, fault) => Math.max(last, recurs(fault) ? Infinity : endMsOf(fault)), 0);
  const lastStartUs = operations.reduce((last, { startedAt }) => Math.max(last, startedAt), 0);
  return faults.map((fault) => {
    const startUs = usOf(fault.atMs);
    // The end of the recovery is known only for the last fault, because no other recovery is timed.
    const recoveredUs = fault.atMs === lastEndMs ? recovery.endUs : undefined;
    const endUs = isMembershipFault(fault) ? recoveredUs : usOf(endMsOf(fault));
    if (recurs(fault) || endUs === undefined || endUs === startUs) return null;
    // A `hold` fault delays a single message, so its duration says nothing about the load.
    if (fault.kind === "hold") return null;
    if (startUs <= measuredFrom && endUs >= lastStartUs) return null;
    return { fromUs: Math.max(startUs, measuredFrom), toUs: Math.min(endUs, untilUs) };
  });
}

/**
 * Returns spans that cover the same time as the given ones, but are sorted, disjoint and not empty.
 */
function unionOf(spans: readonly Span[]): Span[] {
  const disjoint: Span[] = [];
  for (const span of spans.toSorted((a, b) => a.fromUs - b.fromUs)) {
    const fromUs = Math.max(span.fromUs, disjoint.at(-1)?.toUs ?? 0);
    if (fromUs < span.toUs) disjoint.push({ ...span, fromUs });
  }
  return disjoint;
}

/**
 * Warns of coordinated omission. In a closed loop, a client that waits for an answer sends nothing,
 * so a fault that delays requests also reduces the number of requests that experience it.
 */
export function omissionWarnings(run: MeasuredRun): string[] {
  const { scenario, healedAtUs } = run.outcome;
  const { workload } = scenario;
  if (workload.kind !== "mix" || workload.openLoop) return [];
  const { faults } = withOccurrences(scenario, healedAtUs / US_PER_MS);
  const { requests, during, waitedUs, loadUs, faultyUs } = exposureTo(faults, run);
  // Clients may wait for a timeout long after the fault has ended, so the disturbed time is at
  // least the mean time that a client spent waiting.
  const calmUs = loadUs - Math.max(faultyUs, waitedUs / workload.clients);
  const expected = (requests - during) * faultyUs / calmUs;
  const areMostMissing = expected >= EXPECTED_REQUESTS_MIN && during < expected / 2;
  if (!areMostMissing) return [];
  return [
    `too few requests met the faults for their failures and delays to count in full, as a client sends nothing while it waits: ${GIVE_A_RATE}`,
  ];
}

/**
 * Combines the runs of one point of an experiment into its row of the series `exposure`. Returns
 * null if no request was in progress during a temporary fault.
 */
export function exposureRow(runs: readonly Exposure[]): Row | null {
  const total = (name: Exclude<keyof Exposure, "leftOut">): number =>
    runs.reduce((sum, run) => sum + run[name], 0);
  if (total("during") === 0) return null;
  return {
    loadMs: rounded(total("loadUs") / US_PER_MS / runs.length),
    during: rounded(100 * total("during") / total("requests"), 2),
    // Rounding down keeps 99.98% from becoming 100%.
    servedDuring: Math.floor(1_000 * total("served") / total("during")) / 10,
    leftOut: [...new Set(runs.flatMap(({ leftOut }) => leftOut))].join("; "),
  };
}

function minAndMaxOf(rows: readonly Row[], column: string): [min: number, max: number] {
  const values = rows.map((row) => Number(row[column]));
  return [Math.min(...values), Math.max(...values)];
}

/**
 * Returns the sentence of a summary that says how much of the load overlapped with a fault. It is
 * printed after the sentence about a figure that clients measure. Returns null without rows.
 */
export function exposureSentence(points: number, rows: readonly Row[] = []): string | null {
  if (rows.length === 0) return null;
  const rangeText = (column: string): string =>
    [...new Set(minAndMaxOf(rows, column))].join(" to ");
  const during = rangeText("during");
  const served = rangeText("servedDuring");
  const leftOut = new Set(rows.flatMap((row) => row.leftOut ? `${row.leftOut}`.split("; ") : []));
  const others = leftOut.size > 0 ? ` That share leaves out ${listed([...leftOut])}.` : "";
  const where = rows.length < points ? `at ${rows.length} of ${points} points, ` : "";
  return `The figures count the whole load: ${where}${during}% of its requests met a fault, and ${served}% of those were served.${others}`;
}

/**
 * Warns if the points of an experiment differ both in the length of their load and in the share of
 * it that overlaps with a fault. A load has a fixed number of requests, so at a higher rate it is
 * shorter, and a larger share of it falls into the fault.
 */
export function exposureWarnings(rows: readonly Row[] = []): string[] {
  const differs = (column: string): boolean => {
    const [min, max] = minAndMaxOf(rows, column);
    return max > SIMILAR_RATIO_MAX * min;
  };
  if (!differs("loadMs") || !differs("during")) return [];
  return [
    `The points' ${LOADS_DIFFER}, so a fault meets more requests in some, and that alone moves their figures: plot against time, or let the fault last from 0 to the end.`,
  ];
}
