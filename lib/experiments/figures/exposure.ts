/**
 * How much of a load has met its faults. Figures count the whole load, so an outage that fails every
 * request leaves 90% served if it meets a tenth of them.
 */
import { type Fault, isMembershipFault } from "../../faults/faults.ts";
import { US_PER_MS, usOf } from "../../faults/link_rules.ts";
import { recurs, withOccurrences } from "../../faults/recurrence.ts";
import { rounded, type Row } from "../experiment.ts";
import type { MeasuredRun, Span } from "./measured_run.ts";
import { faultEnds } from "./recovery_timer.ts";

/** Of one run. A fault that lasts through the whole load does not count. */
export interface Exposure {
  readonly requests: number;
  /** The requests that began during a fault, and how many of these were served. */
  readonly during: number;
  readonly served: number;
  readonly loadUs: number;
  readonly faultyUs: number;
}

/** The workbench knows a warning by these words. */
export const GIVE_A_RATE = "give the workload a rate";

/** With fewer requests due during the faults, half of them may be missing by chance. */
const DUE_MIN = 20;
/** Lengths or shares whose ratio is below this count as alike. */
const ALIKE = 1.25;

/** Recurring faults are left out: they meet the same share of a load of any length. */
export function exposureOf(run: MeasuredRun): Exposure {
  return exposureTo(run.outcome.scenario.faults.filter((fault) => !recurs(fault)), run);
}

function exposureTo(faults: readonly Fault[], run: MeasuredRun): Exposure {
  const spans = faultySpans(faults, run);
  const requests = spans.length === 0 ? [] : run.operations;
  let next = 0;
  const during = requests.toSorted((a, b) => a.startedAt - b.startedAt).filter(({ startedAt }) => {
    while ((spans[next]?.toUs ?? Infinity) <= startedAt) next++;
    return (spans[next]?.fromUs ?? Infinity) <= startedAt;
  });
  return {
    requests: run.operations.length,
    during: during.length,
    served: during.filter(({ outcome }) => outcome === "ok").length,
    loadUs: Math.max(0, run.idleFromUs - run.outcome.history.measuredFrom),
    faultyUs: spans.reduce((sum, { fromUs, toUs }) => sum + toUs - fromUs, 0),
  };
}

/** In order, without overlaps, and within the load. A change of the members lasts until the recovery. */
function faultySpans(
  faults: readonly Fault[],
  { outcome, operations, idleFromUs }: MeasuredRun,
): Span[] {
  const { history: { measuredFrom }, recovery } = outcome;
  const endMsOf = faultEnds(faults);
  const lastEndMs = outcome.scenario.faults
    .reduce((last, fault) => Math.max(last, recurs(fault) ? Infinity : endMsOf(fault)), 0);
  const lastStartUs = operations.reduce((last, { startedAt }) => Math.max(last, startedAt), 0);
  const spans: Span[] = [];
  for (const fault of faults.toSorted((a, b) => a.atMs - b.atMs)) {
    // Only the recovery from the last fault is timed.
    const isTimed = isMembershipFault(fault) && fault.atMs === lastEndMs;
    const toUs = Math.min(idleFromUs, isTimed && recovery.endUs || usOf(endMsOf(fault)));
    const fromUs = Math.max(usOf(fault.atMs), spans.at(-1)?.toUs ?? measuredFrom);
    const isWhole = usOf(fault.atMs) <= measuredFrom && toUs >= lastStartUs;
    if (fromUs < toUs && !isWhole) spans.push({ fromUs, toUs });
  }
  return spans;
}

/** Coordinated omission: in a closed loop, a fault that makes clients wait also keeps requests away. */
export function omissionWarnings(run: MeasuredRun): string[] {
  const { scenario, scenario: { workload }, healedAtUs } = run.outcome;
  if (workload.kind !== "mix" || workload.openLoop) return [];
  const { faults } = withOccurrences(scenario, healedAtUs / US_PER_MS);
  const { requests, during, loadUs, faultyUs } = exposureTo(faults, run);
  const due = (requests - during) * faultyUs / (loadUs - faultyUs);
  if (!(due >= DUE_MIN && during < due / 2)) return [];
  return [
    `too few requests met the faults for their failures and delays to count in full, as a client sends nothing while it waits: ${GIVE_A_RATE}`,
  ];
}

/** A point's row of the series `exposure`. Null if no request has met a fault that passes. */
export function exposureRow(runs: readonly Exposure[]): Row | null {
  const total = (name: keyof Exposure): number => runs.reduce((sum, run) => sum + run[name], 0);
  if (total("during") === 0) return null;
  return {
    loadMs: rounded(total("loadUs") / US_PER_MS / runs.length),
    during: rounded(100 * total("during") / total("requests"), 2),
    // Rounding down keeps 99.98% from becoming 100%.
    servedDuring: Math.floor(1_000 * total("served") / total("during")) / 10,
  };
}

function endsOf(rows: readonly Row[], column: string): [least: number, most: number] {
  const values = rows.map((row) => Number(row[column]));
  return [Math.min(...values), Math.max(...values)];
}

/** It follows the sentence of a figure that clients measure. Null if there are no rows. */
export function exposureSentence(points: number, rows: readonly Row[] = []): string | null {
  if (rows.length === 0) return null;
  const [during, served] = ["during", "servedDuring"]
    .map((column) => [...new Set(endsOf(rows, column))].join(" to "));
  const where = rows.length < points ? `at ${rows.length} of ${points} points, ` : "";
  return `The figures count the whole load: ${where}${during}% of its requests began during a fault, and ${served}% of those were served.`;
}

/** A load has a fixed number of requests, so at a higher rate it is shorter, and more of it meets a fault. */
export function exposureWarnings(rows: readonly Row[] = []): string[] {
  const differs = (column: string): boolean => {
    const [least, most] = endsOf(rows, column);
    return most > ALIKE * least;
  };
  if (!differs("loadMs") || !differs("during")) return [];
  return [
    "The points' loads differ in length, so a fault meets more requests in some, and that alone moves their figures: plot against time, or let the fault last from 0 to the end.",
  ];
}
