/**
 * Defines the format of `result.json`, which all experiments and engines share, and builds a result
 * from finished points. The JSON schema is in `result.schema.json`.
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
  /** The values of the reference's key columns, which identify the compared row. */
  row,
  column: z.string(),
  published: z.number(),
  measured: z.number(),
  /** |measured / published - 1|; null when the published figure is 0. */
  relativeError: z.number().nullable(),
});

const environment = z.strictObject({
  /** The release of Dynamo Simulator that began the run. */
  version: z.string(),
  runtime: z.string(),
  os: z.string(),
  cores: z.int().min(1),
  /** The command that repeats the run. */
  command: z.string(),
  /** The shard of the grid that the run covers, as `i/n`, or null if it covers the whole grid. */
  shard: z.string().nullable(),
  /**
   * How many points are done, and how many the whole grid has. `done` is lower if the run was
   * stopped, or covers only a shard.
   */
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
  /** Warnings that a reader should see before trusting the figures. Absent if there are none. */
  warnings: z.array(z.string()).optional(),
  /** All warnings of a question's runs, also those about figures that it does not ask for. */
  allWarnings: z.array(z.string()).optional(),
  environment,
  /** The time at which the run began, in ISO 8601. */
  startedAt: z.string(),
  /** The sum of the durations of all points. With several workers, it exceeds the elapsed time. */
  durationMs: z.number().min(0),
});

export type Result = z.infer<typeof resultSchema>;
export type Environment = z.infer<typeof environment>;
export type Comparison = z.infer<typeof comparison>;

/** Returns the JSON schema of a result, as it is published in `result.schema.json`. */
export function resultJsonSchema(): unknown {
  return { title: "Result of an experiment", ...z.toJSONSchema(resultSchema) };
}

/** The results of one finished point, with its index in the grid and the time that it took. */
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
  throw new Error(`not a point of an experiment: ${firstIssueOf(read.error)}`);
}

interface RunFacts {
  readonly seed: string;
  readonly environment: Omit<Environment, "points">;
  readonly startedAt: string;
}

/**
 * Builds a result from the finished points. If some points are missing, the result covers only the
 * finished ones, and `environment.points` says how many those are.
 */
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
      series[name] ??= [];
      series[name].push(...more);
    }
  }
  const reason = whyUnchecked(prepared, inOrder.length, environment.version);
  const notChecked = reason === null
    ? prepared.notChecked(rows, series)
    : [{ name: "all checks", reason }];
  const pointWarnings = warningsOf(inOrder);
  const allWarnings = [
    ...lagWarnings(series.lag),
    ...scaleNote(prepared),
    ...exposureWarnings(series.exposure),
    ...pointWarnings.keys(),
  ];
  // Another release may have measured otherwise, and has chosen its warnings already.
  const judge = environment.version === RELEASE ? experiment.judge : undefined;
  const warnings = judge?.({ engine, rows, series, allWarnings }).warnings ?? allWarnings;
  // For a warning that applies to only some points, record which ones, so that the notes of a plot
  // can name them.
  const warned = [...pointWarnings].filter(([, indices]) => indices.length < inOrder.length)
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
    ...judge && { allWarnings },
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

/**
 * Turns each warning of the points into a sentence, and maps that sentence to the indexes of the
 * points that have the warning.
 */
function warningsOf(points: readonly PointResult[]): Map<string, number[]> {
  const texts = new Set(points.flatMap(({ warnings = [] }) => warnings));
  return new Map([...texts].map((text) => {
    const affected = points.filter(({ warnings }) => warnings?.includes(text));
    const indices = affected.map(({ index }) => index);
    return [`At ${indices.length} of ${plural(points.length, "point")}, ${text}.`, indices];
  }));
}

/**
 * Returns the reason why a run's checks cannot be made, or null if they can. Checks need the whole
 * grid. The catalogue's checks also need points from this release, because another release may have
 * had other columns or rules. A question file carries its own checks, so its release does not
 * matter.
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

/**
 * Pairs every published figure with the measured one, and leaves out the figures that were not
 * measured.
 */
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

/**
 * Returns the parameter values of a result. A parameter that an older result lacks gets its
 * default.
 */
export function valuesOf({ parameters }: Experiment, result: Result) {
  const defaults = Object.entries(parameters).map(([name, each]) => [name, each.default]);
  return { ...Object.fromEntries(defaults), ...result.parameters };
}

/**
 * Returns the sentences that open the report, or "" if there are none. For a run that another
 * release began, it returns only a sentence that says so.
 */
export function answerOf(experiment: Experiment, result: Result): string {
  const { version, points: { done, total } } = result.environment;
  if (version !== RELEASE) {
    return `This run was begun by release ${version}, and ${RELEASE} may give other figures.`;
  }
  if (result.rows.length === 0) return "";
  const part = done < total ? `From ${done} of ${total} points: ` : "";
  const answer = experiment.answer?.(result.rows, valuesOf(experiment, result), result.series) ??
    rangeSentence(experiment, result);
  return answer === "" ? "" : [part + answer, ...experiment.judge?.(result).notes ?? []].join(" ");
}

/**
 * Returns the text that explains how to read the report, followed by a note if forwarded requests
 * took no time.
 */
export function readingOf(experiment: Experiment, result: Result): string {
  return [experiment.reading, ...forwardsNote(experiment, result)].join(" ");
}

/**
 * Returns a note if the run's latency spec lets forwarded requests take no time, and an empty list
 * otherwise.
 */
export function forwardsNote({ delaysForwards }: Experiment, result: Result): string[] {
  const { engine, parameters: { latency } } = result;
  const isFree = engine !== "model" && !delaysForwards && typeof latency === "string" &&
    forgetsForwards(latency);
  const note =
    `Any forwarded request took no time with this latency, because ${FORWARDS_FORGOTTEN}.`;
  return isFree ? [note] : [];
}

/**
 * Returns the summary tables of a result. The first is the main table, which is shown beside the
 * first plot.
 */
export function summaryOfResult(experiment: Experiment, result: Result): readonly SummaryPart[] {
  const summary = () =>
    experiment.summary?.(result.rows, valuesOf(experiment, result), result.series);
  const parts = derived(result.environment.version, summary) ?? [];
  return parts.length > 0 ? parts : plottedTable(experiment, result);
}

/**
 * Calls `compute`, which derives something from a run's rows. Returns null if that fails with a
 * `TypeError` on the rows of another release, which may lack a column.
 */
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
  throw new Error(`not a result of an experiment: ${firstIssueOf(read.error)}`);
}

function firstIssueOf({ issues: [issue] }: z.ZodError): string {
  const place = issue?.path.join(".") ?? "";
  return place === "" ? `${issue?.message}` : `${place}: ${issue?.message}`;
}

/**
 * Returns the name of the file in which a user's question is saved. It shares a directory with
 * `result.json`, so a question named "result" gets another file name.
 */
export function ownFileName(experiment: string): string {
  return experiment === "result" ? "experiment.json" : `${experiment}.json`;
}

/**
 * Returns the command that repeats a run. For a user's own question, the command names the file in
 * which the question is saved.
 */
export function commandOf({ experiment, definition, engine, seed, given }: RunPlan): string {
  const source = definition === undefined ? experiment : ownFileName(experiment);
  const sets = Object.entries(given).map(([name, text]) => ` --set ${quoted(`${name}=${text}`)}`);
  const options = `--engine ${engine} --seed ${quoted(seed)}${sets.join("")}`;
  return `${commandLine("experiment")} run ${source} ${options} --out out/${experiment}`;
}
