/**
 * Reads the field `vary` of a question file, which lists the settings that differ from point to
 * point, and applies a point's values to a scenario.
 */
import { type Fields, ScenarioError } from "../../config/fields.ts";
import type { ValueWords } from "../plot_spec.ts";
import { isFigure } from "../figures/figures.ts";

export const VARIED_MAX = 4;
const VALUES_MAX = 100;
const POINTS_MAX = 500;

/** The name of the column that says whether a row is about gets, puts or deletes. */
export const OPERATION = "operation";

export type Value = string | number | boolean;
/**
 * One point of a question's grid: the value of each varied setting, keyed by the setting's column.
 */
export type Point = Readonly<Record<string, Value>>;

export interface Varied {
  /**
   * The setting's name as written in the file: `quorums`, or a path such as `cluster.config.r` or
   * `faults[0].everyMs`.
   */
  readonly path: string;
  /** The path split into the field names and indexes that lead to the setting in a scenario. */
  readonly steps: readonly string[];
  /**
   * The setting's name in tables and plots. It is the last part of the path, or the whole path if a
   * figure or another varied setting has that name too.
   */
  readonly column: string;
  readonly values: readonly Value[];
  /**
   * The names that a page with controls has for the setting. Without them, the setting is named
   * after its field in the file.
   */
  readonly words?: {
    /** The name of an axis or a column, such as "Mean delay, ms". */
    readonly label: string;
    /** The names of `values`, in the same order. */
    readonly values: readonly ValueWords[];
  };
}

export function stepsOf(path: string): string[] {
  return path.replace(/^cluster\./, "").replaceAll(/\[(\d+)\]/g, ".$1").split(".");
}

export function readVaried(fields: Fields, ownFields: readonly string[]): Varied[] {
  const paths = fields.names();
  if (paths.length > VARIED_MAX) {
    throw new ScenarioError("vary", `at most ${VARIED_MAX} fields`, paths.length);
  }
  const varied = paths.map((path): Varied => {
    const values = fields.raw(path);
    const isList = Array.isArray(values) && values.length >= 1 && values.length <= VALUES_MAX &&
      values.every((value) => ["string", "number", "boolean"].includes(typeof value)) &&
      new Set(values).size === values.length;
    if (!isList) {
      return fields.fail(path, `a list of 1 to ${VALUES_MAX} different texts, numbers or booleans`);
    }
    const steps = stepsOf(path);
    if (ownFields.includes(steps[0] as string)) {
      return fields.fail(path, "left out: vary quorums, or a field of the scenario");
    }
    const end = steps.at(-1) as string;
    const others = paths.filter((other) => other !== path).map(stepsOf);
    if (others.some((other) => other.join() === steps.join())) {
      fields.fail(path, "varied only once");
    }
    const isTaken = isFigure(end) || others.some((other) => other.at(-1) === end);
    return { path, steps, column: isTaken ? path : end, values: values as Value[] };
  });
  const points = varied.reduce((product, { values }) => product * values.length, 1);
  if (points > POINTS_MAX) {
    throw new ScenarioError("vary", `such that there are at most ${POINTS_MAX} points`, points);
  }
  return varied;
}

/**
 * Returns the column of the varied setting whose path is `name`, or ends in `name`. Returns `name`
 * itself unless exactly one setting matches.
 */
export function columnNamed(name: string, varied: readonly Varied[]): string {
  const named = varied.filter(({ steps }) =>
    steps.at(-1) === name || steps.join() === stepsOf(name).join()
  );
  return named.length === 1 ? (named[0] as Varied).column : name;
}

/** Axis labels for the columns whose names would not explain themselves. */
const LABELS = new Map([
  ["quorums", "N/R/W"],
  ["n", "N"],
  ["r", "R"],
  ["w", "W"],
  ["rate", "requests a second"],
  ["everyMs", "ms between faults"],
  ["atMs", "ms until the fault"],
  ["downMs", "ms down"],
  ["forMs", "ms of the fault"],
  ["stepMs", "ms a step"],
  ["cutOff", "cut off"],
  ["valueBytes", "bytes a value"],
  ["bytesPerSecond", "bytes a second"],
  ["stepsPerSecond", "steps a second"],
]);

export function valueAt(root: unknown, path: string): unknown {
  const inside = (value: unknown, step: string): unknown =>
    typeof value === "object" && value !== null ? Reflect.get(value, step) : undefined;
  return stepsOf(path).reduce(inside, root);
}

/** Normalises a path: for example, `cluster.faults.0.atMs` becomes `faults[0].atMs`. */
export function plainPath(path: string): string {
  return stepsOf(path).join(".").replaceAll(/\.(\d+)(?=\.|$)/g, "[$1]");
}

export function labelOf(column: string, varied: readonly Varied[]): string {
  return varied.find((each) => each.column === column)?.words?.label ?? LABELS.get(column) ??
    column;
}

/** Returns a page's names for a value in a column, if it has any. */
export function wordsIn(
  varied: readonly Varied[],
  column: string,
  cell: unknown,
): ValueWords | undefined {
  return varied.filter((each) => each.column === column)
    .flatMap(({ words, values }) => words?.values[values.indexOf(cell as Value)] ?? [])[0];
}

/** Describes the point of a row in words, such as "300 requests a second, R=2". */
export function placeOf(row: Readonly<Record<string, unknown>>, varied: readonly Varied[]): string {
  return varied.map(({ column }) => {
    const words = wordsIn(varied, column, row[column]);
    if (words !== undefined) return words.named;
    if (column === "quorums") return row[column];
    if (column === "sloppy") return row[column] ? "sloppy" : "strict";
    const label = labelOf(column, varied);
    if (`${row[column]}`.includes("=")) return `${label} ${row[column]}`;
    return label.includes(" ") ? `${row[column]} ${label}` : `${label}=${row[column]}`;
  }).join(", ");
}

export function combinations(varied: readonly Varied[]): Point[] {
  return varied.reduce<Point[]>(
    (points, { column, values }) =>
      points.flatMap((point) => values.map((value) => ({ ...point, [column]: value }))),
    [{}],
  );
}

/**
 * Returns a copy of `root` in which the field at `steps` is set to `value`. Missing objects and
 * lists along the path are created, and everything off the path is shared with `root`.
 */
export function withValue<T>(
  root: T,
  { path, steps }: Pick<Varied, "path" | "steps">,
  value: unknown,
): T {
  const [step, ...rest] = steps;
  if (step === undefined) return value as T;
  const at = root ?? (step === "0" ? [] : {});
  if (typeof at !== "object" || (Array.isArray(at) && !(Number(step) <= at.length))) {
    const parent = typeof at === "object" ? "the list" : JSON.stringify(at);
    const expected = `the path of a field, but ${parent} has no part ${step}`;
    throw new ScenarioError(`vary.${path}`, expected, path);
  }
  const inner = Object.hasOwn(at, step) ? Reflect.get(at, step) : undefined;
  const changed = withValue(inner, { path, steps: rest }, value);
  return (Array.isArray(at)
    ? at.toSpliced(Number(step), 1, changed)
    : { ...at, [step]: changed }) as T;
}
