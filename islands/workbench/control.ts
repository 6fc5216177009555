/** A control shows one field of the question's file, or a part of it. */
import type { Value } from "../../lib/experiments/questions/varied.ts";
import { type Question, valuesAt } from "./question.ts";

export interface Control {
  readonly path: string;
  /** No two controls of a question have the same. */
  readonly label: string;
  readonly about?: string;
  /** Without it, a number. A `spec` is a latency, and a `sentence` has commas of its own. */
  readonly kind?: "spec" | "text" | "sentence";
  readonly options?: readonly Value[];
  /** For options whose names do not explain themselves. */
  readonly words?: Readonly<Record<string, string>>;
  /** What it means to leave it empty, if that is no value. */
  readonly none?: string;
  /** What the field holds while the control is empty. Without it, the field is removed. */
  readonly empty?: Value | null;
  /** What the button "vary" fills in. Without it, values around the present one. */
  readonly tries?: readonly Value[];
  /** It belongs to the experiment and not to its scenario, so it cannot be varied. */
  readonly isFixed?: true;
  /** The object that the field is in, for a question that lacks it. With `none`, emptying removes it. */
  readonly within?: Question;
  /** For a part of a field: takes that part out of the field's values, and puts it back. */
  readonly part?: {
    readonly read: (whole: readonly Value[]) => Value[];
    readonly write: (part: readonly Value[], whole: readonly Value[]) => Value[];
  };
}

export type Groups = Readonly<Record<string, readonly Control[]>>;

export function shownValues(question: Question, { path, part, empty }: Control): Value[] {
  const values = valuesAt(question, path);
  if (values.length === 1 && values[0] === empty) return [];
  return part?.read(values) ?? values;
}

export function wordOf(value: Value, control?: Control): string {
  if (typeof value === "boolean") return value ? "yes" : "no";
  const words = control?.words ?? {};
  return Object.hasOwn(words, value) ? `${words[value]}` : `${value}`;
}
