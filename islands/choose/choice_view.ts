/**
 * Declares the form of `/choose`, and computes the advice that the page shows for the form's
 * values.
 */
import {
  changedValues,
  type FieldDeclaration,
  type FieldValues,
} from "../../contract/forms/fields.ts";
import { adviceFor } from "../../lib/choose/advice.ts";
import {
  flagOf,
  QUESTION,
  type Question,
  readQuestion,
  withZones,
} from "../../lib/choose/question.ts";
import { answerFor, assumptionsFor, commandFor, partsFor } from "../../lib/choose/words.ts";
import { ParameterError } from "../../lib/config/parameters.ts";
import type { SummaryPart } from "../../lib/experiments/experiment.ts";
import { commandLine, quoted } from "../../lib/text/command.ts";

export type ChoiceView =
  | { readonly errors: FieldValues }
  | {
    readonly answer: string;
    readonly command: string | null;
    /** The shell command that asks the same question and verifies the answer on real processes. */
    readonly verify: string;
    readonly parts: readonly SummaryPart[];
    readonly assumptions: readonly string[];
  };

function field(name: keyof Question, label: string, unit?: string): FieldDeclaration {
  const { about, allowed, input, default: usual } = QUESTION[name];
  const why = about.charAt(0).toUpperCase() + about.slice(1);
  const forms = input.kind === "text" && name !== "p99Ms" ? `. Give ${allowed}` : "";
  return { name, label, unit, why: why + forms, input, default: `${usual}` };
}

function shareField(name: "fresh" | "puts", label: string): FieldDeclaration {
  return { ...field(name, label), default: `${100 * QUESTION[name].default}%` };
}

export const GROUPS: Readonly<Record<string, readonly FieldDeclaration[]>> = {
  "What you need": [
    field("rate", "Requests a second"),
    field("survive", "Survive"),
    shareField("fresh", "Fresh reads"),
    field("p99Ms", "p99", "ms"),
  ],
  Network: [
    {
      ...field("zones", "Zones"),
      default: "",
      why: "If empty: 3 with a latency between zones or a zone to survive, and otherwise 1",
    },
    field("zoneLatency", "Latency between zones", "ms"),
    field("latency", "Latency inside a zone", "ms"),
  ],
  "Load and capacity": [
    shareField("puts", "Share of puts"),
    field("routing", "Clients ask"),
    field("nodeRate", "One node’s requests a second"),
    field("keys", "Keys"),
    field("nodeKeys", "One node’s keys"),
  ],
};
export const FIELDS: readonly FieldDeclaration[] = Object.values(GROUPS).flat();

export function choiceView(values: FieldValues): ChoiceView {
  const given = changedValues(FIELDS, values);
  const flags = Object.entries(given).map(([name, value]) => `${flagOf(name)} ${quoted(value)}`);
  try {
    const advice = adviceFor(readQuestion(withZones(given)));
    return {
      answer: answerFor(advice),
      command: commandFor(advice),
      verify: commandLine(["choose", ...flags, "--verify"].join(" ")),
      parts: partsFor(advice),
      assumptions: assumptionsFor(advice),
    };
  } catch (error) {
    if (!(error instanceof ParameterError)) throw error;
    return {
      errors: Object.fromEntries(
        error.issues.map(({ parameter, message }) => [parameter, message]),
      ),
    };
  }
}
