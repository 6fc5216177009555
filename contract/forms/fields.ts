/**
 * Declares form fields as data. A form is rendered from its declarations, so a new setting needs
 * one entry and no markup. All values are strings, as in a submitted form and on the command line.
 */
import type { ParameterInput } from "../../lib/config/parameter_input.ts";
import type { Problem } from "../api.ts";

export interface FieldDeclaration {
  readonly name: string;
  readonly label: string;
  /** One line that explains the field. */
  readonly why: string;
  /** The unit to show next to the label, such as `ms`. */
  readonly unit?: string | undefined;
  readonly input: ParameterInput;
  readonly default: string;
  /** An explanation of each choice, by value. The help shows that of the selected choice. */
  readonly options?: Readonly<Record<string, string>> | undefined;
}

export type FieldValues = Readonly<Record<string, string>>;

export function defaultsOf(fields: readonly FieldDeclaration[]): FieldValues {
  return Object.fromEntries(fields.map((field) => [field.name, field.default]));
}

/** Returns only the values that differ from their fields' defaults. */
export function changedValues(
  fields: readonly FieldDeclaration[],
  values: FieldValues,
): FieldValues {
  return Object.fromEntries(
    fields.flatMap(({ name, default: usual }) => {
      const value = values[name] ?? usual;
      return value === usual ? [] : [[name, value]];
    }),
  );
}

/** Reads the values of a submitted form. Fields that are missing from it get their defaults. */
export function valuesOf(
  fields: readonly FieldDeclaration[],
  form: URLSearchParams,
): FieldValues {
  return Object.fromEntries(fields.map(({ name, input, default: usual }) => {
    const sent = form.getAll(name);
    if (sent.length === 0) return [name, usual];
    // Check boxes come with an empty hidden input, so that the field is sent even if none is
    // checked.
    const text = input.kind === "choices"
      ? sent.filter((each) => each !== "").join(",")
      : sent.at(-1) as string;
    return [name, text.trim()];
  }));
}

/** Returns the first error message for each field that a problem report names. */
export function errorsByField(problem: Problem | null): FieldValues {
  const errors: Record<string, string> = {};
  for (const { field, message } of problem?.errors ?? []) errors[field] ??= message;
  return errors;
}

/** Turns a name into a label: "warmUp" becomes "Warm up", and "n" becomes "N". */
export function labelOf(name: string): string {
  const words = name.replace(/([a-z])([A-Z])/g, "$1 $2").toLowerCase();
  return words.charAt(0).toUpperCase() + words.slice(1);
}
