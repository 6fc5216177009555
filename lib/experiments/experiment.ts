/**
 * An experiment is data and a few pure functions.
 *
 * Its parameters span a grid of *points*. A point is the unit of work. Its seed is derived from
 * the run's seed (`contextFor`), and it does not depend on other points. So points can be spread
 * over cores and machines, stopped and resumed, and always give the same rows.
 */
import type { SeededRandom } from "../random/seeded.ts";
import type { ScenarioRunner } from "./engines/live_scenario.ts";
import type { ClusterLauncher } from "./engines/live_cluster.ts";
import type { Parameters, ParameterValue, Values } from "../config/parameters.ts";
import { readParameters } from "../config/parameters.ts";
import type { Cell, Row, SummaryPart } from "../tables/rows.ts";
import { describeDistortingLag } from "./figures/lag.ts";
import type { Memory } from "./memory.ts";
import type { PlotSpec, Series } from "./plot_spec.ts";

export type { Cell, PlotSpec, Row, Series, SummaryPart };

/**
 * The way in which an experiment gets its numbers. `model` uses a formula or Monte Carlo trials,
 * `simulated` runs the protocol in virtual time, and `live` starts real processes.
 */
export type Engine = "model" | "simulated" | "live";
export const ENGINES: readonly Engine[] = ["model", "simulated", "live"];
/** The name under which the web pages show each engine. */
export const ENGINE_WORDS: Readonly<Record<Engine, string>> = {
  model: "model",
  simulated: "simulated",
  live: "real",
};

/**
 * The columns that answer an experiment's question, for the report's opening sentence and main
 * table. `title` names the first of the `figures`, with its unit.
 */
export interface Headline {
  readonly title: string;
  /** The columns whose values identify a row, such as the varied settings. */
  readonly by: readonly string[];
  readonly figures: readonly string[];
}

/** A reason why a measured figure is far from the published one. */
interface FarReason {
  readonly reason: string;
  /**
   * Returns true if this reason explains the given gap between a published and a measured figure.
   * `row` holds the key columns of the reference's row.
   */
  accountsFor(gap: {
    readonly row: Row;
    readonly published: number;
    readonly measured: number;
  }): boolean;
}

/**
 * Published figures to compare an experiment with. Their columns have the same names as the
 * measured ones.
 */
export interface Reference {
  readonly source: string;
  readonly note?: string;
  /**
   * For each column, the reason why its measured figures may be far from the published ones.
   * Columns that are not listed should be close. A reason that is only a string cannot be tested
   * against a gap, so the report does not present it as the cause.
   */
  readonly whyFar?: { readonly [column: string]: FarReason | string };
  readonly rows: readonly Row[];
  /** The columns whose values match a published row with a measured one. */
  readonly keys: readonly string[];
  /** The columns whose published and measured values are compared. */
  readonly compared: readonly string[];
}

/** A condition that an experiment's own figures must meet. */
export interface Check {
  readonly name: string;
  readonly passed: boolean;
  readonly measured: Cell;
  /** The values that would pass the check, in words, such as "at most 5 ms". */
  readonly accepted: string;
}

/** A check that does not apply to a run. It is neither passed nor failed. */
export interface NotChecked {
  readonly name: string;
  /** The reason why the check does not apply, such as "needs more operations". */
  readonly reason: string;
}

/** The results of one point of an experiment's grid. */
export interface Findings {
  readonly rows: readonly Row[];
  readonly series?: Series;
  /** Reasons why the rows may mislead, each as a clause that the report puts into a sentence. */
  readonly warnings?: readonly string[] | undefined;
}

/**
 * Reports the share of a point that is done, from 0 to 1, and optionally the current activity in
 * words.
 */
export type OnProgress = (share: number, activity?: string) => void;

export interface PointContext {
  readonly engine: Engine;
  /** A random generator that no other point draws from. */
  readonly random: SeededRandom;
  /** A number drawn from `random`, for code that takes a seed. */
  readonly seed: number;
  readonly signal: AbortSignal;
  readonly onProgress: OnProgress;
  /** Starts a cluster of real processes. Present only with the `live` engine. */
  readonly launch?: ClusterLauncher;
  /** Runs a scenario on real processes. Present only with the `live` engine. */
  readonly runScenario?: ScenarioRunner;
  /**
   * The results of {@link Runs.measure} for each run of the point, if workers have already made
   * those runs.
   */
  readonly measured?: readonly unknown[];
}

/**
 * Lets workers share one point of a user's question. Each point has `count` runs with different
 * seeds, which can be made in parallel.
 */
interface Runs {
  readonly count: number;
  /** Returns true if the time estimate includes a long healing phase that a run may not need. */
  mayEndSooner(engine: Engine): boolean;
  /** Estimates the memory that a simulated run needs, for each of the points with these indexes. */
  memory(points: readonly number[]): Memory;
  /**
   * Makes one run of a point, and returns its result as plain data that a worker can post. A later
   * run may call `first` to get the result of the point's first run.
   */
  measure(
    index: number,
    run: number,
    context: PointContext,
    first: () => Promise<unknown>,
  ): Promise<unknown>;
}

/** The input of an experiment's checks: the results of all points, in the order of the points. */
interface Evidence<V> {
  readonly engine: Engine;
  readonly values: V;
  readonly rows: readonly Row[];
  readonly series: Series;
}

/** The parts of a result that are judged. `Result` explains the two lists of warnings. */
export interface Judged extends Omit<Evidence<never>, "values"> {
  readonly warnings?: readonly string[] | undefined;
  readonly allWarnings?: readonly string[] | undefined;
}

/** What a reader of a result must know. A note explains the figures, and a warning doubts them. */
export type Judgement = Readonly<Record<"warnings" | "notes", string[]>>;

/**
 * An experiment restated as the content of a question file, or a sentence that says why no question
 * file can express it.
 */
export type StatedQuestion =
  | { readonly question: Record<string, unknown> }
  | { readonly whyNot: string };

/**
 * The title of a generated question. It marks the question's heading and explanation as generated
 * text, which an edit of the question makes out of date.
 */
export const STATED_TITLE = "A question of the laboratory";

interface Definition<P extends Parameters, Point> {
  readonly name: string;
  readonly title: string;
  /** The question that the experiment answers, in one sentence. */
  readonly question: string;
  readonly reproduces: string;
  readonly engines: readonly Engine[];
  readonly parameters: P;
  /**
   * Returns the fixed settings, which a run cannot override. A result lists them together with the
   * parameters.
   */
  settings?(engine: Engine): Prepared["parameters"];
  /**
   * Estimates how long all points take on one core. The catalogue's experiments need not define
   * this, because `estimate.ts` has their measured times.
   */
  workMs?(engine: Engine, values: Values<P>): number;
  /** A description, for the report, of what differs from point to point. */
  readonly varies: string;
  /** A text for the report that explains how to read the plots and the table. */
  readonly reading: string;
  /**
   * True if the experiment delays forwarded requests itself, whatever its parameter `latency`
   * specifies for them.
   */
  readonly delaysForwards?: true;
  /** For each column of the results, a description of what it holds, with its unit. */
  readonly columns: { readonly [column: string]: string };
  /**
   * The columns for the report's opening sentence and main table. Set this if the columns of the
   * first plot, which are the default, would not answer the question.
   */
  readonly headline?: Headline;
  readonly plots: readonly PlotSpec[];
  readonly reference?: Reference;
  /** Checks parameters that depend on each other. Throws `ParameterError`. */
  validate?(values: Values<P>, engine: Engine): void;
  points(values: Values<P>, engine: Engine): readonly Point[];
  run(point: Point, values: Values<P>, context: PointContext): Findings | Promise<Findings>;
  readonly runs?: Runs;
  /**
   * Adds the cells that can only be computed once the rows of all points are known. It must keep
   * the order of the rows.
   */
  finish?(rows: readonly Row[]): readonly Row[];
  /**
   * Maps each claim that the checks test to a description of what a run needs for that test, or to
   * null if the test applies to every run. A claim is a part of the names of its checks, in which
   * "…" matches any text. If a run has no check for a claim, the claim is listed as not checked, so
   * that no check can vanish unnoticed.
   */
  readonly claims?: { readonly [claim: string]: string | null };
  /**
   * Matches the names of the checks that stay valid even if real processes were slowed by an
   * overloaded machine. The other checks are then listed as not checked.
   */
  readonly despiteLag?: RegExp;
  checks(evidence: Evidence<Values<P>>): readonly (Check | NotChecked)[];
  /**
   * Returns the two or three sentences that open the report, before the first plot and the summary.
   * If the run was stopped early, `rows` has only some of the rows, but at least one.
   */
  answer?(rows: readonly Row[], values: Values<P>, series: Series): string;
  /** Chooses the warnings to show, and adds what only the whole result can tell. */
  readonly judge?: ((result: Judged) => Judgement) | undefined;
  summary?(rows: readonly Row[], values: Values<P>, series: Series): readonly SummaryPart[];
  /**
   * Restates the experiment's load as a question that the workbench can open. The question's
   * `reading` says where the two differ.
   */
  asQuestion?(values: Values<P>, seed: string): StatedQuestion;
}

/**
 * An experiment as the rest of the program sees it. The types of its parameters and points are
 * hidden, so that all experiments fit into one list.
 */
export interface Experiment
  extends Omit<Definition<Parameters, never>, "points" | "run" | "finish" | "checks" | "validate"> {
  /**
   * Parses the given parameters and lays out the points. Throws `ParameterError` if a parameter is
   * not allowed.
   */
  prepare(engine: Engine, given: Readonly<Record<string, string>>): Prepared;
}

/** An experiment that is ready to run: its engine is chosen and its parameters are parsed. */
export interface Prepared {
  /** The JSON text of a user's own experiment. Absent for an experiment of the catalogue. */
  readonly definition?: string;
  readonly experiment: Experiment;
  readonly engine: Engine;
  readonly parameters: Readonly<Record<string, ParameterValue>>;
  readonly pointCount: number;
  /** The number of runs of each point, and so the number of workers that can share one point. */
  readonly runCount: number;
  run(index: number, context: PointContext): Promise<Findings>;
  finish(rows: readonly Row[]): readonly Row[];
  checks(rows: readonly Row[], series: Series): readonly Check[];
  notChecked(rows: readonly Row[], series: Series): readonly NotChecked[];
}

export function defineExperiment<P extends Parameters, Point>(
  definition: Definition<P, Point>,
): Experiment {
  const experiment: Experiment = {
    ...definition,
    prepare(engine, given) {
      const values = readParameters(definition.parameters, given);
      definition.validate?.(values, engine);
      const points = definition.points(values, engine);
      const checks = (rows: readonly Row[], series: Series): (Check | NotChecked)[] => {
        const hasLagged = describeDistortingLag(series.lag, "times") !== null;
        return definition.checks({ engine, values, rows, series }).map((check) =>
          hasLagged && "passed" in check && !definition.despiteLag?.test(check.name)
            ? notCheckedForLag(check)
            : check
        );
      };
      return {
        experiment,
        engine,
        parameters: { ...definition.settings?.(engine), ...values },
        pointCount: points.length,
        runCount: definition.runs?.count ?? 1,
        run: async (index, context) => {
          if (!(index in points)) {
            throw new RangeError(
              `point must be below ${points.length} for ${definition.name}: it is ${index}`,
            );
          }
          const { rows, series, warnings = [] } = await definition.run(
            points[index] as Point,
            values,
            context,
          );
          return {
            rows: rows.map(jsonSafe),
            ...warnings.length > 0 && { warnings },
            ...(series === undefined
              ? {}
              : { series: mapValues(series, (of) => of.map(jsonSafe)) }),
          };
        },
        finish: (rows) => definition.finish?.(rows) ?? rows,
        checks: (rows, series) =>
          checks(rows, series).filter((check) => "passed" in check)
            .map((check) => ({ ...check, measured: finiteOrNull(check.measured) })),
        notChecked: (rows, series) => {
          const all = checks(rows, series);
          const unmet = Object.entries(definition.claims ?? {})
            .filter(([claim]) => !all.some(({ name }) => isCheckOf(claim, name)))
            .map(([name, needs]) => ({ name, reason: `needs ${needs ?? "other parameters"}` }));
          return [...all.filter((check) => "reason" in check), ...unmet];
        },
      };
    },
  };
  return experiment;
}

export function isCheckOf(claim: string, name: string): boolean {
  return claim.split("…").every((part) => name.includes(part));
}

/**
 * Returns the row with NaN and Infinity replaced by null, because JSON cannot hold them. They arise
 * for figures that do not exist, such as 0 of 0.
 */
function jsonSafe(row: Row): Row {
  return mapValues(row, finiteOrNull);
}

function finiteOrNull(cell: Cell): Cell {
  return typeof cell === "number" && !Number.isFinite(cell) ? null : cell;
}

function mapValues<A, B>(from: { readonly [key: string]: A }, change: (value: A) => B) {
  return Object.fromEntries(Object.entries(from).map(([key, value]) => [key, change(value)]));
}

// Small helpers for checks ------------------------------------------------------------------------

/** Rounds a number to `digits` significant digits, four by default, for reports and JSON. */
export function rounded(value: number, digits?: number): number;
export function rounded(value: number | null, digits?: number): number | null;
export function rounded(value: number | null, digits = 4): number | null {
  return Number.isFinite(value) ? Number(value?.toPrecision(digits)) : value;
}

export function relativeError(measured: number, expected: number): number {
  if (expected === 0) return measured === 0 ? 0 : Infinity;
  return Math.abs(measured / expected - 1);
}

/** Returns a check that passes if `measured` is at most `most`. */
export function checkAtMost(name: string, measured: number, most: number, unit = ""): Check {
  return {
    name,
    passed: measured <= most,
    measured: rounded(measured),
    accepted: `at most ${most}${unit === "" ? "" : ` ${unit}`}`,
  };
}

export function checkAtLeast(name: string, measured: number, least: number, unit = ""): Check {
  return {
    name,
    passed: measured >= least,
    measured: rounded(measured),
    accepted: `at least ${least}${unit === "" ? "" : ` ${unit}`}`,
  };
}

export function checkThat(name: string, passed: boolean, measured: Cell, accepted: string): Check {
  return { name, passed, measured, accepted };
}

export function notCheckedForLag({ name, measured, accepted }: Check): NotChecked {
  return { name, reason: `the processes lagged; measured ${measured}, accepted ${accepted}` };
}

/**
 * Returns the check if it `applies`. Otherwise returns an entry that lists it as not checked, and
 * says what it `needs`.
 */
export function checkIf(applies: boolean, check: Check, needs: string): Check | NotChecked {
  return applies ? check : { name: check.name, reason: `needs ${needs}` };
}

/**
 * Checks that an error measured on a random sample is at most `most`. If chance alone (three
 * standard errors) can exceed that bound, the check cannot pass: it fails for an excess that chance
 * cannot explain, and is otherwise listed as not checked.
 */
export function checkSample(name: string, error: number, most: number, standardError: number) {
  const chance = 3 * standardError;
  const needs = `more operations, as chance alone can cause an error of ${rounded(chance, 2)}`;
  return checkIf(chance <= most || error > most + chance, checkAtMost(name, error, most), needs);
}

/**
 * Returns the number in a row's column. An empty cell (null) yields NaN, so that every check of it
 * fails. Throws {@link TypeError} for any other content, which is a bug in the experiment.
 */
export function numberIn(row: Row | undefined, column: string): number {
  const value = row?.[column];
  if (value === null) return NaN;
  if (typeof value !== "number") {
    throw new TypeError(`column '${column}' must hold a number: it is ${value}`);
  }
  return value;
}
