/**
 * Detects which kind of file a user has given, from telltale signs in its content. A file with a
 * mistake in it is still recognised as its kind.
 */
import { unixText } from "./text_rows.ts";
import { findLayout } from "./trace_layout.ts";
import { hasCoreProperty } from "./ycsb.ts";
import { jsonIn, matricesIn } from "./zone_json.ts";
import { hasZoneTable } from "./zone_table.ts";

/**
 * A description of each kind of file. Each completes the sentence "it is …" in an error message.
 */
export const KIND_WORDS = {
  "question": "a question",
  "scenario": "a scenario",
  "ycsb": "a YCSB workload",
  "trace": "a trace",
  "zones": "a matrix of latencies",
  "result": "the result of a run",
  "other-json": "JSON of another kind",
  "invalid-json": "invalid JSON",
  "binary": "not text: save a workbook as CSV, or unpack an archive",
  "unknown":
    "no YCSB workload (lines such as recordcount=1000), no trace (columns time, key and operation), no matrix of latencies between zones, and no question in JSON",
} as const;
export type Kind = keyof typeof KIND_WORDS;

/**
 * The top-level fields that identify JSON as a scenario. `name` and `version` are not listed,
 * because any JSON may have them.
 */
const SCENARIO_FIELDS =
  "seed nodes spares config network disk capacity knobs stored workload durationMs endWhenIdle convergeWithinMs faults order"
    .split(" ");

export function kindOfFile(text: string): Kind {
  if (text.includes("\0")) return "binary";
  const json = jsonIn(text);
  if (json !== undefined) return kindOfJson(json);
  const isJsonLines = text.split("\n", 2).every((line) => jsonIn(line) !== undefined);
  if (isJsonLines) return "other-json";
  if (/^\s*\{/.test(text)) return "invalid-json";
  if (hasCoreProperty(text)) return "ycsb";
  const layout = findLayout(unixText(text));
  if (layout !== null && "heads" in layout) return "trace";
  if (hasZoneTable(text)) return "zones";
  // JSON below a comment or a Markdown fence is reported as invalid JSON, and not as an unknown
  // format.
  if (/^(\/\/|```).*\r?\n\s*\{/.test(text)) return "invalid-json";
  return layout === null ? "unknown" : "trace";
}

/**
 * Returns the kind of a JSON file. The field `format` is optional, so other fields must often
 * decide. Questions are tested for first, because they also have a scenario's fields.
 */
function kindOfJson(json: Readonly<Record<string, unknown>>): Kind {
  const { format, question } = json;
  if (format === "dynamo-experiment" || typeof question === "string") return "question";
  if (format === "dynamo-scenario") return "scenario";
  if ("experiment" in json && "rows" in json) return "result";
  if ("vary" in json || "plots" in json || json.cluster instanceof Object) return "question";
  const names = Object.keys(json);
  // A matrix of latencies may list its regions as "nodes": ["eu", "us"], whereas a scenario lists
  // objects there.
  const hasNames = Array.isArray(json.nodes) && typeof json.nodes[0] === "string";
  if (hasNames && matricesIn(json).some(([name]) => !SCENARIO_FIELDS.includes(name))) {
    return "zones";
  }
  const known = names.filter((name) => SCENARIO_FIELDS.includes(name)).length;
  if (known > 0 && 2 * known >= names.length) return "scenario";
  if (known > 0 && ("runs" in json || "checks" in json)) return "question";
  return matricesIn(json).length > 0 ? "zones" : "other-json";
}

/**
 * Returns an error text if a file is clearly not of the wanted kind. Returns null if it may be,
 * because the reader of that kind then gives a more precise message.
 */
export function wrongKind(kind: Kind, wanted: Kind): string | null {
  if ([wanted, "unknown", "binary"].includes(kind)) return null;
  // Leave two cases to the readers: that of scenarios points to a misspelled field, and those of
  // scenarios and questions both point to a syntax error.
  if (wanted === "scenario" && kind === "other-json") return null;
  if ((wanted === "scenario" || wanted === "question") && kind === "invalid-json") return null;
  return `it is ${KIND_WORDS[kind]}, not ${KIND_WORDS[wanted]}`;
}
