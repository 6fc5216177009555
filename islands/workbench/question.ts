/**
 * Reads and edits the fields of a question by their paths. A question is the content of an
 * experiment's file, and the workbench's only description of a run. It may be malformed in any way
 * while the user edits it, so no function here relies on its structure.
 */
import {
  plainPath,
  stepsOf,
  type Value,
  valueAt,
  withValue,
} from "../../lib/experiments/questions/varied.ts";

export type Question = Readonly<Record<string, unknown>>;

export function objectOf(value: unknown): Question {
  return typeof value === "object" && value !== null ? value as Question : {};
}

export function listOf(value: unknown): Question[] {
  return Array.isArray(value) ? value.map(objectOf) : [];
}

export function without(object: unknown, ...names: readonly string[]): Question {
  return Object.fromEntries(
    Object.entries(objectOf(object)).filter(([name]) => !names.includes(name)),
  );
}

/**
 * Returns the question with the fields of `cluster` moved to the top level, so that each field has
 * one path.
 */
export function flattened(question: Question): Question {
  const flat = { ...without(question, "cluster"), ...objectOf(question.cluster) };
  return withVaried(flat, variedOf(flat).map(([path, values]) => [plainPath(path), values]));
}

type VariedField = readonly [path: string, values: unknown];

export function variedOf(question: Question): VariedField[] {
  return Object.entries(objectOf(question.vary));
}

export function withVaried(question: Question, varied: readonly VariedField[]): Question {
  return varied.length > 0
    ? { ...question, vary: Object.fromEntries(varied) }
    : without(question, "vary");
}

/**
 * Returns the values of a field: several if it is varied, and none if it is left at its default.
 * Objects and null are left out.
 */
export function valuesAt(question: Question, path: string): Value[] {
  return [objectOf(question.vary)[path] ?? valueAt(question, path)].flat()
    .filter((value): value is Value => value !== undefined && typeof value !== "object");
}

/**
 * Returns the question with a field set. Throws `ScenarioError` if a parent of the field is not an
 * object.
 */
export function withField(question: Question, path: string, value: unknown): Question {
  return withValue(question, { path, steps: stepsOf(path) }, value);
}

/** Removes a field or a fault, and every entry of `vary` within it. Later faults are renumbered. */
export function withoutField(question: Question, path: string): Question {
  const varied = variedOf(question).filter(([each]) => !`${each}.`.startsWith(`${path}.`));
  if (valueAt(question, path) === undefined) return withVaried(question, varied);
  const fault = /^faults\[(\d+)\]$/.exec(path);
  if (fault !== null) {
    const index = Number(fault[1]);
    const moved = (each: string): string =>
      each.replace(/(?<=^faults\[)\d+/, (i) => Number(i) > index ? `${Number(i) - 1}` : i);
    return withVaried(
      { ...question, faults: listOf(question.faults).toSpliced(index, 1) },
      varied.map(([each, values]) => [moved(each), values]),
    );
  }
  const parent = parentOf(path);
  const name = stepsOf(path).at(-1) as string;
  const rest = withVaried(question, varied);
  return parent === ""
    ? without(rest, name)
    : withField(rest, parent, without(valueAt(rest, parent), name));
}

export function parentOf(path: string): string {
  return path.replace(/\.?[^.]*$/, "");
}
