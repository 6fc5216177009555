/**
 * `result.json`, the format for all experiments and engines, and how to make one from finished
 * points. The JSON schema is in `result.schema.json`.
 */
import { z } from "zod";
import { RELEASE } from "../../simulation/scenario/release.ts";
import { commandLine, quoted } from "../../text/command.ts";
import {
  type Experiment,
  type Findings,
  numberIn,
  type Prepared,
  type Reference,
  relativeError,
  type Row,
  type SummaryPart,
} from "../experiment.ts";
import type { RunPlan } from "../run_plan.ts";
import { forgetsForwards, FORWARDS_FORGOTTEN } from "../../random/latency.ts";
import { plural } from "../../text/format.ts";
import { exposureWarnings } from "../figures/exposure.ts";
import { lagWarnings } from "../figures/lag.ts";
import { plottedTable, rangeSentence } from "./plot_words.ts";

const cell = z.union([z.string(), z.number(), z.boolean(), z.null()]);
const row = z.record(z.string(), cell);
const value = z.union([
  z.string(),
  z.number(),
  z.boolean(),
  z.array(z.union([z.string(), z.number()])),
]);

const comparison = z.strictObject({
  /** Identifies the row: the values of the reference's keys. */
  row,
  column: z.string(),
  published: z.number(),
  measured: z.number(),
  /** |measured / published - 1|; null when the published figure is 0. */
  relativeError: z.number().nullable(),
});

const environment = z.strictObject({
  /** The release that began the run. */
  version: z.string(),
  runtime: z.string(),
  os: z.string(),
  cores: z.int().min(1),
  /** The command that repeats the run. */
  command: z.string(),
  /** `i/n`, or null for the whole grid. */
  shard: z.string().nullable(),
  /** In a run that was stopped, fewer points are done than there are. */
  points: z.strictObject({ done: z.int().min(0), total: z.int().min(0) }),
});

const resultSchema = z.strictObject({
  experiment: z.string(),
  engine: z.enum(["model", "simulated", "live"]),
  seed: z.string(),
  parameters: z.record(z.string(), value),
  rows: z.array(row),
  series: z.record(z.string(), z.array(row)),
  reference: z.strictObject({
    source: z.string(),
    note: z.string().nullable(),
    rows: z.array(row),
    comparisons: z.array(comparison),
  }).nullable(),
  checks: z.array(z.strictObject({
    name: z.string(),
    passed: z.boolean(),
    measured: cell,
    accepted: z.string(),
  })),
  /** The checks that do not apply to these parameters; absent if there are none. */
  notChecked: z.array(z.strictObject({ name: z.string(), reason: z.string() })).optional(),
  /** What a reader must know before trusting the figures; absent if there is nothing. */
  warnings: z.array(z.string()).optional(),
  environment,
  /** ISO 8601. */
  startedAt: z.string(),
  /** The sum over all points, ms. */
  durationMs: z.number().min(0),
});

export type Result = z.infer<typeof resultSchema>;
export type Environment = z.infer<typeof environment>;
export type Comparison = z.infer<typeof comparison>;

/** The published JSON schema of a result. */
export function resultJsonSchema(): unknown {
  return { title: "Result of an experiment", ...z.toJSONSchema(resultSchema) };
}

/** A finished point. */
export interface PointResult extends Findings {
  readonly index: number;
  readonly durationMs: number;
}

const point = z.strictObject({
  index: z.int().min(0),
  rows: z.array(row),
  series: z.record(z.string(), z.array(row)).optional(),
  warnings: z.array(z.string()).optional(),
  durationMs: z.number().min(0),
});

/** Parses a finished point. Throws an `Error` that names the invalid field. */
export function readPoint(input: unknown): PointResult {
  const read = point.safeParse(input);
  if (read.success) {
    const { series, ...rest } = read.data;
    return { ...rest, ...(series === undefined ? {} : { series }) };
  }
  throw new Error(`not a point of an experiment: ${firstOf(read.error)}`);
}

interface RunFacts {
  readonly seed: string;
  readonly environment: Omit<Environment, "points">;
  readonly startedAt: string;
}

/** Makes a result from finished points. It contains only these; the environment says how many. */
export function resultOf(
  prepared: Prepared,
  points: readonly PointResult[],
  { seed, environment, startedAt }: RunFacts,
): Result {
  const { experiment, engine, parameters } = prepared;
  const inOrder = points.toSorted((a, b) => a.index - b.index);
  const measured = inOrder.flatMap((point) => [...point.rows]);
  const rows = derived(environment.version, () => prepared.finish(measured)) ?? measured;
  const series: Record<string, Row[]> = {};
  for (const point of inOrder) {
    for (const [name, more] of Object.entries(point.series ?? {})) {
      (series[name] ??= []).push(...more);
    }
  }
  const reason = whyUnchecked(prepared, inOrder.length, environment.version);
  const notChecked = reason === null
    ? prepared.notChecked(rows, series)
    : [{ name: "all checks", reason }];
  const ofPoints = warningsOf(inOrder);
  const warnings = [
    ...lagWarnings(series.lag),
    ...scaleNote(prepared),
    ...exposureWarnings(series.exposure),
    ...ofPoints.keys(),
  ];
  // Plots name the points of a warning that does not hold for all.
  const warned = [...ofPoints].filter(([, { length }]) => length < inOrder.length)
    .flatMap(([warning, indices]) => indices.map((point) => ({ point, warning })));
  if (warned.length > 0) series.warned = warned;
  return resultSchema.parse({
    experiment: experiment.name,
    engine,
    seed,
    parameters,
    rows,
    series,
    reference: experiment.reference === undefined
      ? null
      : { ...referenceOf(experiment.reference), comparisons: compare(experiment.reference, rows) },
    checks: reason === null ? prepared.checks(rows, series) : [],
    ...(notChecked.length === 0 ? {} : { notChecked }),
    ...warnings.length > 0 && { warnings },
    environment: {
      ...environment,
      points: { done: inOrder.length, total: prepared.pointCount },
    },
    startedAt,
    durationMs: inOrder.reduce((sum, point) => sum + point.durationMs, 0),
  });
}

function scaleNote({ engine, parameters: { liveScale = 1 } }: Prepared): string[] {
  if (engine !== "live" || liveScale === 1) return [];
  return [
    `The real processes ran with all delays multiplied by ${liveScale} (liveScale). The times here are divided by it.`,
  ];
}

/** Each warning as a sentence, with the numbers of the points that have it. */
function warningsOf(points: readonly PointResult[]): Map<string, number[]> {
  const texts = new Set(points.flatMap(({ warnings = [] }) => warnings));
  return new Map([...texts].map((text) => {
    const indices = points.filter(({ warnings }) => warnings?.includes(text)).map(({ index }) =>
      index
    );
    return [`At ${indices.length} of ${plural(points.length, "point")}, ${text}.`, indices];
  }));
}

/**
 * Checks need the whole grid. Those of the catalogue also need this release's points, as another may
 * have had other columns or rules. An experiment from a file brings its own checks.
 */
function whyUnchecked(
  { pointCount, definition }: Prepared,
  done: number,
  version: string,
): string | null {
  if (done < pointCount) return `only ${done} of ${pointCount} points are done`;
  if (version === RELEASE || definition !== undefined) return null;
  return `they are made for the points of ${RELEASE}, and these are of ${version}`;
}

function referenceOf({ source, note, rows }: Reference) {
  return { source, note: note ?? null, rows };
}

/** Pairs every published figure with the measured one. Leaves out what was not measured. */
export function compare(reference: Reference, rows: readonly Row[]): Comparison[] {
  return reference.rows.flatMap((published) => {
    const measured = rows.find((row) => reference.keys.every((key) => row[key] === published[key]));
    if (measured === undefined) return [];
    const keys = Object.fromEntries(reference.keys.map((key) => [key, published[key] ?? null]));
    return reference.compared.flatMap((column) => {
      if (typeof published[column] !== "number" || typeof measured[column] !== "number") return [];
      const expected = numberIn(published, column);
      const found = numberIn(measured, column);
      const error = expected === 0 ? null : relativeError(found, expected);
      return [{ row: keys, column, published: expected, measured: found, relativeError: error }];
    });
  });
}

/** A parameter that an older result lacks has its default. */
export function valuesOf({ parameters }: Experiment, result: Result) {
  const defaults = Object.entries(parameters).map(([name, each]) => [name, each.default]);
  return { ...Object.fromEntries(defaults), ...result.parameters };
}

/** The sentences that the report opens with; empty if there are none. */
export function answerOf(experiment: Experiment, result: Result): string {
  const { version, points: { done, total } } = result.environment;
  if (version !== RELEASE) {
    return `This run was begun by release ${version}, and ${RELEASE} may give other figures.`;
  }
  if (result.rows.length === 0) return "";
  const part = done < total ? `From ${done} of ${total} points: ` : "";
  const answer = experiment.answer?.(result.rows, valuesOf(experiment, result), result.series) ??
    rangeSentence(experiment, result);
  return answer === "" ? "" : part + answer;
}

/** How to read the report, and whether forwards took no time. */
export function readingOf(experiment: Experiment, result: Result): string {
  return [experiment.reading, ...forwardsNote(experiment, result)].join(" ");
}

/** A sentence if the run has latencies and its forwards took no time. */
export function forwardsNote({ delaysForwards }: Experiment, result: Result): string[] {
  const { engine, parameters: { latency } } = result;
  const isFree = engine !== "model" && !delaysForwards && typeof latency === "string" &&
    forgetsForwards(latency);
  const note =
    `Any forwarded request took no time with this latency, because ${FORWARDS_FORGOTTEN}.`;
  return isFree ? [note] : [];
}

/** The main table, which stands beside the first plot, and further ones. */
export function summaryOfResult(experiment: Experiment, result: Result): readonly SummaryPart[] {
  const summary = () =>
    experiment.summary?.(result.rows, valuesOf(experiment, result), result.series);
  const parts = derived(result.environment.version, summary) ?? [];
  return parts.length > 0 ? parts : plottedTable(experiment, result);
}

/** What is computed from a run's rows; null if it needs a column that another release did not have. */
function derived<T>(version: string, compute: () => T): T | null {
  try {
    return compute();
  } catch (error) {
    if (error instanceof TypeError && version !== RELEASE) return null;
    throw error;
  }
}

/** Parses a result. Throws an `Error` that names the invalid field. */
export function readResult(input: unknown): Result {
  const read = resultSchema.safeParse(input);
  if (read.success) return read.data;
  throw new Error(`not a result of an experiment: ${firstOf(read.error)}`);
}

function firstOf({ issues: [issue] }: z.ZodError): string {
  const place = issue?.path.join(".") ?? "";
  return place === "" ? `${issue?.message}` : `${place}: ${issue?.message}`;
}

/** It lies beside `result.json`. */
export function ownFileName(experiment: string): string {
  return experiment === "result" ? "experiment.json" : `${experiment}.json`;
}

/** The command that repeats a run. An experiment outside the catalogue is in a file with its name. */
export function commandOf({ experiment, definition, engine, seed, given }: RunPlan): string {
  const source = definition === undefined ? experiment : ownFileName(experiment);
  const sets = Object.entries(given).map(([name, text]) => ` --set ${quoted(`${name}=${text}`)}`);
  return `${commandLine("experiment")} run ${source} --engine ${engine} --seed ${quoted(seed)}${
    sets.join("")
  } --out out/${experiment}`;
}
