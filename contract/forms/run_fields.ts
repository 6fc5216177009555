/**
 * Turns an experiment's parameters into form fields, and the form's values back into parameters.
 */
import type { ExperimentView } from "../run_api.ts";
import { changedValues, type FieldDeclaration, type FieldValues, labelOf } from "./fields.ts";

/** The prefix of a parameter's field name, which makes it match the name in the API's errors. */
const PREFIX = "set.";

export function fieldsOf({ parameters }: ExperimentView): readonly FieldDeclaration[] {
  return parameters.map(({ name, about, allowed, input, default: usual }) => ({
    name: PREFIX + name,
    label: labelOf(name.replace(UNIT, "")),
    unit: unitOf(name),
    why: input.kind === "text" ? `${sentence(about)}. Allowed: ${allowed}` : sentence(about),
    input,
    default: usual,
  }));
}

/** Matches the unit at the end of a parameter's name. */
const UNIT = /(Ms|Bytes|PerSecond)$/;

function unitOf(name: string): string | undefined {
  const units: Readonly<Record<string, string>> = {
    Ms: "ms",
    Bytes: "bytes",
    PerSecond: "per second",
  };
  return units[UNIT.exec(name)?.[1] ?? ""];
}

function sentence(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/**
 * Returns the parameters to send: only those that differ from the defaults, so that the run's
 * command is short.
 */
export function settingsOf(
  fields: readonly FieldDeclaration[],
  values: FieldValues,
): Record<string, string> {
  const changed = changedValues(fields, values);
  return Object.fromEntries(
    Object.entries(changed).map(([name, value]) => [name.slice(PREFIX.length), value]),
  );
}
