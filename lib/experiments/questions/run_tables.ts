/**
 * Extracts from one run what it contributes to the tables of its point. The result is plain data,
 * so that a worker can post it.
 */
import { endOf } from "../../faults/faults.ts";
import { recurrencesOf, recurs } from "../../faults/recurrence.ts";
import { zoneOf } from "../../faults/targets.ts";
import { roundStep } from "../../stats/histogram.ts";
import type { Engine, Row } from "../experiment.ts";
import { type Exposure, exposureOf } from "../figures/exposure.ts";
import { type Strain, strainOf } from "../figures/limit.ts";
import {
  ALL_KINDS,
  type Kind,
  KINDS,
  type MeasuredRun,
  type Sample,
  type Span,
} from "../figures/measured_run.ts";
import type { TallySnapshot } from "../workload/tally.ts";

const SPANS_MAX = 60;
const FAULTS_SHOWN_MAX = 2_000;

type Samples = ReadonlyMap<Kind, Omit<Sample, "tally"> & { readonly tally: TallySnapshot }>;

export interface RunTables {
  readonly samples: Samples;
  readonly slowest: readonly Row[];
  readonly warnings: readonly string[];
  readonly exposure: Exposure;
  readonly strain: Strain;
  /**
   * The samples of each time interval. Both this and `faults` are empty unless the question has a
   * plot over time.
   */
  readonly spans: readonly (Span & { readonly samples: Samples })[];
  readonly faults: readonly Row[];
}

export function tablesOf(run: MeasuredRun, warnings: readonly string[], engine: Engine): RunTables {
  const slowest = KINDS.map((kind) => slowestOf(run, kind)).filter((row) => row !== null);
  const load = { exposure: exposureOf(run, engine), strain: strainOf(run) };
  return { samples: samplesOf(run), slowest, warnings, ...load, spans: [], faults: [] };
}

/**
 * Returns a run's data for plots over time. A point's first run, for which `first` is null, decides
 * the time intervals. Later runs contribute to the same intervals, but only if their faults come at
 * the same times, so not if faults recur.
 */
export async function overTime(
  run: MeasuredRun,
  first: (() => Promise<RunTables>) | null,
): Promise<Pick<RunTables, "spans" | "faults">> {
  const { scenario, healedAtUs, history: { measuredFrom } } = run.outcome;
  if (first !== null && scenario.faults.some(recurs)) return { spans: [], faults: [] };
  const axis = first === null ? spansOf(measuredFrom, healedAtUs) : (await first()).spans;
  const spans = axis.filter(({ fromUs, toUs }) => fromUs >= measuredFrom && toUs <= healedAtUs)
    .map((span) => ({ ...span, samples: samplesOf(run, span) }));
  return { spans, faults: first === null ? faultRows(run) : [] };
}

function samplesOf(run: MeasuredRun, span?: Span): Samples {
  return new Map(ALL_KINDS.map((kind) => {
    const sample = run.sample(kind, span);
    return [kind, { ...sample, tally: sample.tally.snapshot() }];
  }));
}

/**
 * Returns a row with the slowest operation of a kind and the run's seed, so that a user can replay
 * the run and inspect that outlier. Returns null if there was no such operation.
 */
function slowestOf({ operations, outcome }: MeasuredRun, operation: Kind): Row | null {
  const ofKind = operations.filter(({ kind }) => kind === operation);
  if (ofKind.length === 0) return null;
  const { key, startedAt, endedAt } = ofKind.reduce((slowest, each) =>
    each.endedAt - each.startedAt > slowest.endedAt - slowest.startedAt ? each : slowest
  );
  const { seed } = outcome.scenario;
  return { operation, seed, key, endedUs: endedAt, tookMs: (endedAt - startedAt) / 1_000 };
}

/**
 * Divides the time between `fromUs` and `toUs` into intervals of a round length. Partial intervals
 * at the ends are dropped.
 */
function spansOf(fromUs: number, toUs: number): Span[] {
  const stepUs = roundStep(Math.max(1, toUs - fromUs) / SPANS_MAX);
  const spans: Span[] = [];
  for (let i = Math.ceil(fromUs / stepUs); (i + 1) * stepUs <= toUs; i++) {
    spans.push({ fromUs: i * stepUs, toUs: (i + 1) * stepUs });
  }
  return spans;
}

function faultRows({ outcome: { scenario, healedAtUs } }: MeasuredRun): Row[] {
  const endMs = healedAtUs / 1_000;
  // A single fault is shown as the question has it, because its random node differs between runs.
  const begun = [
    ...scenario.faults.filter((fault) => !recurs(fault) && fault.atMs <= endMs),
    ...recurrencesOf(scenario).flatMap((each) => each.begunBy(endMs)),
  ];
  return begun.slice(0, FAULTS_SHOWN_MAX).map((fault) => ({
    label: `${fault.kind} ${"node" in fault ? fault.node : zoneOf(fault) ?? ""}`.trim(),
    from: fault.atMs / 1_000,
    to: Math.min(endMs, endOf(fault)) / 1_000,
  }));
}
