/**
 * A question is the content of an experiment's file, and the workbench's only description of a run. It
 * may be wrong in any way while somebody edits it, so nothing here relies on its form.
 */
import { stepsOf, type Value, withValue } from "../../lib/experiments/questions/varied.ts";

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

export function valueAt(root: unknown, path: string): unknown {
  return stepsOf(path).reduce((value, step) => objectOf(value)[step], root);
}

/** One spelling for `cluster.faults.0.atMs` and `faults[0].atMs`. */
export function plainPath(path: string): string {
  return stepsOf(path).join(".").replaceAll(/\.(\d+)(?=\.|$)/g, "[$1]");
}

/** The same question without the group `cluster`, so that each field has one path. */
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

/** None if the field has its default, and several if it is varied. */
export function valuesAt(question: Question, path: string): Value[] {
  return [objectOf(question.vary)[path] ?? valueAt(question, path)].flat()
    .filter((value): value is Value => value !== undefined && typeof value !== "object");
}

/** Throws `ScenarioError` if something other than an object is in the way. */
export function withField(question: Question, path: string, value: unknown): Question {
  return withValue(question, { path, steps: stepsOf(path) }, value);
}

/** Removes a field, or a fault, with all that is varied in it. Later faults move up. */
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
