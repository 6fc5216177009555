/** Converts a text of measured latencies to a latency spec, which all forms accept. */
import { measuredSpec } from "../../lib/wars/measured_spec.ts";
import { DECIMAL_MARKS, TIME_SPANS } from "../../lib/tables/measurements.ts";
import { describeSamples, readSamples, SamplesError } from "../../lib/readers/latencies/samples.ts";
import { timeUnitNamed } from "../../lib/random/duration.ts";
import type { FieldValues } from "../../contract/forms/fields.ts";

/** What the samples are called in error messages. */
const NAME = "your measurements";

const ADVICE_BY_OPTION = {
  unit: "Choose the unit under “Unit”",
  column: "Enter one under “Column”",
  decimal: "Choose under “Decimal mark”",
};

/**
 * Returns the spec and a summary of the samples, or an error message. `fields` holds the form's
 * `unit`, `column`, `decimal` and `times`, each of which may be empty.
 */
export function latencyFromSamples(
  text: string,
  fields: FieldValues,
): { readonly latency: string; readonly summary: string } | { readonly error: string } {
  try {
    const { legs, summary } = readSamples(text, NAME, {
      unit: timeUnitNamed(fields["unit"] ?? "") ?? undefined,
      column: fields["column"]?.trim() || undefined,
      decimal: DECIMAL_MARKS.find((mark) => mark === fields["decimal"]),
      times: TIME_SPANS.find((span) => span === fields["times"]),
    });
    return { latency: measuredSpec(legs), summary: describeSamples(summary, "“Times”") };
  } catch (error) {
    if (!(error instanceof SamplesError)) throw error;
    const { message, option } = error;
    return { error: option === undefined ? message : `${message}. ${ADVICE_BY_OPTION[option]}.` };
  }
}
