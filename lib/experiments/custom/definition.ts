/**
 * An experiment that somebody describes in a JSON file: a question, what is varied, what is plotted, and
 * bounds that the figures must meet. All other fields, and those of `cluster`, are a scenario's.
 *
 * docs/experiments.md has an example and explains the fields. Every error names the field.
 */
import { ConfigError } from "../../dynamo/types/config.ts";
import { Fields, ScenarioError } from "../../simulation/scenario/fields.ts";
import { parseScenario, type Scenario } from "../../simulation/scenario/scenario.ts";
import { operationsOf } from "../../simulation/scenario/script.ts";
import {
  describeUnused,
  ignoredSettings,
  unusedSettings,
} from "../../simulation/scenario/unused_settings.ts";
import type { Cell, PlotSpec } from "../experiment.ts";
import { ParameterError, quorumsOf } from "../parameters.ts";
import { type Figure, FIGURES } from "./figures.ts";

const FORMAT = "dynamo-experiment";
const VERSION = 1;
const VARIED_MAX = 4;
const VALUES_MAX = 100;
const POINTS_MAX = 500;
const RUNS_MAX = 100;
const PLOTS_MAX = 10;
const CHECKS_MAX = 100;
/** These are not passed on to the scenario. */
const OWN_FIELDS = "checks engine format name plots question reading runs title vary version"
  .split(" ");

export type Value = string | number | boolean;

/** One thing that differs from point to point. */
interface Varied {
  /** The path of a field such as `cluster.config.sloppy`, or `quorums`. */
  readonly path: string;
  /** Its name in tables and plots: the end of the path. */
  readonly column: string;
  readonly values: readonly Value[];
}

/** A bound on a figure, in all rows with these cells. */
export interface Bound {
  readonly figure: Figure;
  readonly where: Readonly<Record<string, Cell>>;
  readonly least: number;
  readonly most: number;
}

interface Definition {
  readonly name: string;
  readonly title: string;
  readonly question: string;
  readonly reading: string | null;
  readonly engine: "simulated" | "live";
  /** Seeds of each point; their operations are counted together. */
  readonly runs: number;
  readonly varied: readonly Varied[];
  readonly plots: readonly PlotSpec[];
  readonly checks: readonly Bound[];
  /** The points: a value for each varied thing, by column. */
  readonly points: readonly Readonly<Record<string, Value>>[];
  scenario(point: Readonly<Record<string, Value>>, seed: number): Scenario;
}

/** The column that tells gets, puts and deletes apart. */
const OPERATION = "operation";
const OPERATIONS = ["get", "put", "delete"] as const;

/** Throws a `ParameterError` that names the field, its value and what is allowed. */
export function readDefinition(input: unknown): Definition {
  try {
    return read(input);
  } catch (error) {
    if (!(error instanceof ScenarioError)) throw error;
    throw new ParameterError(error.message, [{
      parameter: `experiment.${error.field}`,
      message: error.message,
    }]);
  }
}

/** The settings that have no effect at any point. Throws like {@link readDefinition}. */
export function definitionWarnings(input: unknown): string[] {
  const { points, varied, scenario } = readDefinition(input);
  const scenarios = points.map((point) => scenario(point, 1));
  const ignored = scenarios.map((each) => new Set(ignoredSettings(each).map(({ field }) => field)));
  const outer = [...Object.keys(input as object), ...varied.map(({ path }) => rootOf(path))];
  const warnings = scenarios.flatMap(unusedSettings)
    // Forwards that take no time mislead even if only some points have them.
    .filter(({ field, on }) => on !== undefined || ignored.every((fields) => fields.has(field)))
    .map((unused) => pathInFile(unused.field, outer) + describeUnused({ ...unused, field: "" }));
  if (scenarios.flatMap(operationsOf).some(({ act }) => act === "list")) {
    warnings.push("the figures leave out the workload's listings, and real processes skip them");
  }
  return [...new Set(warnings)];
}

function read(input: unknown): Definition {
  const fields = new Fields("", input);
  fields.oneOf("format", [FORMAT], FORMAT);
  fields.integer("version", 1, VERSION, VERSION);
  const question = fields.text("question", /^.{1,300}$/s, "a sentence of at most 300 characters");
  const name = fields.text("name", /^[a-z0-9][a-z0-9-]{0,39}$/, "1 to 40 of a-z 0-9 -", "own");
  const varied = readVaried(fields.object("vary"));
  const columns = varied.map(({ column }) => column);
  const others = fields.names().filter((name) => !OWN_FIELDS.includes(name));
  const base = Object.fromEntries(others.map((name) => [name, fields.raw(name) ?? undefined]));
  const definition: Definition = {
    name,
    question,
    title: fields.text("title", /^.{1,100}$/s, "a text of at most 100 characters", name),
    reading: fields.has("reading")
      ? fields.text("reading", /^.{1,2000}$/s, "a text of at most 2000 characters")
      : null,
    engine: fields.oneOf("engine", ["simulated", "live"], "simulated"),
    runs: fields.integer("runs", 1, RUNS_MAX, 1),
    varied,
    plots: readPlots(fields, varied),
    checks: fields.objects("checks", CHECKS_MAX, (each) => readBound(each, columns)),
    points: combinations(varied),
    scenario: (point, seed) => scenarioOf(base, varied, point, seed),
  };
  // Every point is checked now, not when its turn comes.
  for (const point of definition.points) definition.scenario(point, 1);
  return definition;
}

// What varies -------------------------------------------------------------------------------------

function readVaried(fields: Fields): Varied[] {
  const paths = fields.names();
  if (paths.length > VARIED_MAX) {
    throw new ScenarioError("vary", `at most ${VARIED_MAX} fields`, paths);
  }
  const varied = paths.map((path): Varied => {
    const values = fields.raw(path);
    const isList = Array.isArray(values) && values.length >= 1 && values.length <= VALUES_MAX &&
      values.every((value) => ["string", "number", "boolean"].includes(typeof value)) &&
      new Set(values).size === values.length;
    if (!isList) {
      return fields.fail(path, `a list of 1 to ${VALUES_MAX} different texts, numbers or booleans`);
    }
    if (OWN_FIELDS.includes(rootOf(path))) {
      return fields.fail(path, "left out: vary quorums, or a field of the scenario");
    }
    return { path, column: path.split(".").at(-1) as string, values: values as Value[] };
  });
  const columns = varied.map(({ column }) => column);
  const twice = columns.find((column, i) => columns.indexOf(column) < i);
  if (twice !== undefined) {
    throw new ScenarioError("vary", "fields whose names differ at the end", paths);
  }
  const points = varied.reduce((product, { values }) => product * values.length, 1);
  if (points > POINTS_MAX) {
    throw new ScenarioError("vary", `such that there are at most ${POINTS_MAX} points`, points);
  }
  return varied;
}

function combinations(varied: readonly Varied[]): Record<string, Value>[] {
  return varied.reduce<Record<string, Value>[]>(
    (points, { column, values }) =>
      points.flatMap((point) => values.map((value) => ({ ...point, [column]: value }))),
    [{}],
  );
}

function scenarioOf(
  base: Record<string, unknown>,
  varied: readonly Varied[],
  point: Readonly<Record<string, Value>>,
  seed: number,
): Scenario {
  const changed = structuredClone(base);
  const config = base.config === undefined ? "cluster.config" : "config";
  for (const { path, column } of varied) {
    const value = point[column] as Value;
    if (path !== "quorums") setAt(changed, path, value);
    else {
      for (const [name, count] of Object.entries(quorumsAt(`${value}`))) {
        setAt(changed, `${config}.${name}`, count);
      }
    }
  }
  const { cluster = {}, ...input } = changed;
  const outer = Object.keys(input);
  const inner = new Fields("cluster", cluster);
  for (const name of inner.names()) {
    if (input[name] !== undefined) inner.fail(name, `left out, as ${name} is given or varied too`);
  }
  Object.assign(input, cluster);
  try {
    if ("seed" in input) throw new ScenarioError("seed", "left out, as --seed sets it", input.seed);
    return parseScenario({ ...input, seed });
  } catch (error) {
    if (!(error instanceof ScenarioError || error instanceof ConfigError)) throw error;
    throw inFile(error, outer, varied, point);
  }
}

/** The error with the field's path in this file, and the values of the point that has it. */
function inFile(
  error: ScenarioError | ConfigError,
  outer: readonly string[],
  varied: readonly Varied[],
  point: Readonly<Record<string, Value>>,
): ParameterError {
  const [field = "", ...rest] = error.message.split(" ");
  const path = pathInFile(field, outer);
  const known = `$& ${OWN_FIELDS.join(", ")}, cluster, and a scenario's:`;
  const why = rest.join(" ").replace("known fields here are", outer.includes(field) ? known : "$&");
  const values = varied.map(({ column }) => `${column}=${point[column]}`).join(", ");
  const message = `${path} ${why}${values === "" ? "" : ` (at ${values})`}`;
  return new ParameterError(message, [{ parameter: `experiment.${path}`, message }]);
}

const rootOf = (path: string): string => path.replace(/[.[].*/s, "");

/** `outer` names the fields that stand beside `cluster`. */
function pathInFile(field: string, outer: readonly string[]): string {
  return outer.includes(rootOf(field)) ? field : `cluster.${field}`;
}

function quorumsAt(text: string) {
  try {
    return quorumsOf(text);
  } catch (error) {
    if (!(error instanceof ParameterError)) throw error;
    const message = `vary.quorums ${error.message}`;
    throw new ParameterError(message, [{ parameter: "experiment.vary.quorums", message }]);
  }
}

/** Sets the field at the path, and creates objects on the way. */
function setAt(root: Record<string, unknown>, path: string, value: Value): void {
  const names = path.split(".");
  let at = root;
  for (const name of names.slice(0, -1)) {
    const next = Object.hasOwn(at, name) ? at[name] : undefined;
    if (typeof next === "object" && next !== null) at = next as Record<string, unknown>;
    else if (next === undefined) at = at[name] = Object.create(null);
    else throw new ScenarioError(`vary.${path}`, "the path of a field", path);
  }
  at[names.at(-1) as string] = value;
}

// Plots and bounds --------------------------------------------------------------------------------

function readPlots(fields: Fields, varied: readonly Varied[]): PlotSpec[] {
  const columns = [...varied.map(({ column }) => column), OPERATION];
  const isNumeric = (column: string) =>
    varied.find((each) => each.column === column)?.values.every((value) =>
      typeof value === "number"
    ) === true;
  const specOf = (plot: Fields, i: number): PlotSpec => {
    const x = plot.oneOf("x", columns, columns[0]);
    const y = plot.oneOf("y", FIGURE_NAMES);
    const others = columns.filter((column) => column !== x);
    const only = plot.has("operation") ? plot.oneOf("operation", OPERATIONS) : undefined;
    const usual = others.find((column) => column !== OPERATION || only === undefined);
    const color = plot.has("color") || usual !== undefined
      ? plot.oneOf("color", others, usual)
      : undefined;
    const rest = others.find((column) =>
      column !== color && (column !== OPERATION || only === undefined)
    );
    const facet = plot.has("facet") || rest !== undefined
      ? plot.oneOf("facet", others, rest)
      : undefined;
    const scale = plot.has("xScale") ? plot.oneOf("xScale", ["linear", "log", "point"]) : undefined;
    const spec: PlotSpec = {
      name: `plot-${i + 1}`,
      title: plot.text(
        "title",
        /^.{1,100}$/s,
        "a text of at most 100 characters",
        FIGURES[y].title,
      ),
      from: only ?? "rows",
      mark: plot.oneOf("mark", ["line", "dot", "bar"], "line"),
      x,
      y,
      xLabel: x,
      yLabel: FIGURES[y].label,
      xScale: scale ?? (isNumeric(x) ? "linear" : "point"),
      ...(color === undefined ? {} : { color }),
      ...(facet === undefined ? {} : { facet }),
      ...(plot.has("yScale") ? { yScale: plot.oneOf("yScale", ["linear", "log"]) } : {}),
      ...(FIGURES[y].domain === null ? {} : { yDomain: FIGURES[y].domain }),
    };
    plot.refuseOthers();
    return spec;
  };
  let count = 0;
  const given = fields.objects("plots", PLOTS_MAX, (plot) => specOf(plot, count++));
  if (given.length > 0) return given;
  return (["served", "p99"] as const).map((y, i) => specOf(new Fields(`plots[${i}]`, { y }), i));
}

const FIGURE_NAMES = Object.keys(FIGURES) as Figure[];

function readBound(fields: Fields, columns: readonly string[]): Bound {
  const where = fields.object("where");
  const cells = Object.fromEntries(
    where.names().map((name) => {
      const value = where.raw(name);
      if (!columns.includes(name) && name !== OPERATION) {
        where.fail(name, `left out, as the columns are ${[...columns, OPERATION].join(", ")}`);
      }
      if (!["string", "number", "boolean"].includes(typeof value)) {
        where.fail(name, "a text, a number or a boolean");
      }
      return [name, value as Value];
    }),
  );
  const bound = {
    figure: fields.oneOf("figure", FIGURE_NAMES),
    where: cells,
    least: fields.number("least", -Number.MAX_VALUE, Number.MAX_VALUE, -Number.MAX_VALUE),
    most: fields.number("most", -Number.MAX_VALUE, Number.MAX_VALUE, Number.MAX_VALUE),
  };
  if (!fields.has("least") && !fields.has("most")) fields.fail("most", "given, or least");
  fields.refuseOthers();
  return bound;
}
