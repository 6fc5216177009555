/**
 * Reads a file that was dropped on the page. The kind of file is detected from its content, not its
 * name.
 */
import type { FileFields } from "../../../lib/readers/file_fields.ts";
import type { FileField } from "../../../lib/readers/named_files.ts";
import { KIND_WORDS, kindOfFile } from "../../../lib/readers/file_kind.ts";
import { questionOfScenario } from "../../../lib/experiments/questions/from_scenario.ts";
import { jsonEndsAt, placeOf } from "../../../lib/simulation/scenario/json_place.ts";
import { readTrace } from "../../../lib/readers/trace.ts";
import { readYcsb } from "../../../lib/readers/ycsb.ts";
import { readZoneMatrix, UnclearTripsError } from "../../../lib/readers/zone_matrix.ts";
import { DECIMAL_MARKS, LineError } from "../../../lib/tables/measurements.ts";
import type { CurveOptions } from "../../../lib/readers/curve_csv.ts";
import { readChosenFile } from "../../../lib/file_text.ts";
import type { NamedFile } from "../named_files.ts";
import type { ZoneSpecs } from "../../../lib/random/zone_latency.ts";
import { zoneNames } from "../../../lib/config/zones.ts";
import { listed, plural } from "../../../lib/text/format.ts";
import { without } from "../question.ts";

export interface ReadOptions extends CurveOptions {
  readonly zonesAre?: "round-trips" | "one-way";
  /** If a latency matrix has more zones than this, the user is asked which zones to keep. */
  readonly zonesMax?: number;
  /** The zones of the latency matrix that the user has chosen to keep. */
  readonly only?: readonly string[];
}

/**
 * The reason why a dropped file was not used, and what the user can choose before it is read again.
 */
export interface DropError {
  readonly error: string;
  /** If the file is ambiguous, the ways to read it. The page offers a button for each. */
  readonly choices?: readonly ReadOptions[];
  readonly zones?: readonly string[];
}

const CHOICES: Readonly<Record<string, readonly ReadOptions[]>> = {
  decimal: DECIMAL_MARKS.map((decimal) => ({ decimal })),
  dates: [{ dates: "day-first" }, { dates: "month-first" }],
};

const READERS: Readonly<Record<FileField, (text: string, options: ReadOptions) => FileFields>> = {
  ycsb: readYcsb,
  trace: readTrace,
  zones: (text, options) => readZoneMatrix(text, options.zonesAre, options),
};
const JSON_TAKEN =
  '. The workbench takes a question, a scenario, or a matrix such as {"eu": {"us": 80}}';

export async function readDropped(
  file: File,
  options: ReadOptions,
): Promise<NamedFile | DropError | { readonly json: string }> {
  const read = await readChosenFile(file, "table");
  if ("error" in read) return read;
  const { text } = read;
  const kind = kindOfFile(text);
  const refusal = `Cannot read '${file.name}': it is ${KIND_WORDS[kind]}`;
  switch (kind) {
    case "question":
      return { json: text };
    case "scenario":
      return { json: JSON.stringify(questionOfScenario(JSON.parse(text.trim()))) };
    case "invalid-json":
      return { error: `${refusal} at ${placeOf(text, jsonEndsAt(text))}` };
    case "result":
    case "other-json":
      return { error: refusal + JSON_TAKEN };
    case "binary":
    case "unknown":
      return { error: refusal };
  }
  try {
    const named = { name: file.name, kind, ...READERS[kind](text, options) };
    return kind === "zones" ? withChosenZones(named, options) : named;
  } catch (error) {
    if (!(error instanceof LineError || error instanceof RangeError)) throw error;
    return dropErrorOf(`'${file.name}' as ${KIND_WORDS[kind]}`, error);
  }
}

function withChosenZones(
  file: NamedFile,
  { only, zonesMax = Infinity }: ReadOptions,
): NamedFile | DropError {
  const matrix = file.fields.zones as ZoneSpecs;
  const zones = zoneNames(matrix);
  if (only === undefined) {
    const nodes = plural(zonesMax, "node");
    const error =
      `'${file.name}' has ${zones.length} regions, and the cluster ${nodes}. Choose two or more`;
    return zones.length > zonesMax ? { error, zones } : file;
  }
  const unused = zones.filter((zone) => !only.includes(zone));
  const kept = only.map((zone) => [zone, without(matrix[zone], ...unused)]);
  return {
    ...file,
    about: `In use: ${listed(only)}. ${file.about}`,
    fields: { zones: Object.fromEntries(kept) },
  };
}

function dropErrorOf(what: string, error: LineError | RangeError): DropError {
  if (error instanceof LineError) {
    return {
      error: `Cannot read ${what}: line ${error.line}: ${error.message}`,
      choices: CHOICES[`${error.option}`] ?? [],
    };
  }
  if (!(error instanceof UnclearTripsError)) {
    return { error: `Cannot read ${what}: ${error.message}` };
  }
  return {
    error: `Cannot read ${what}: ${UnclearTripsError.why}`,
    choices: [{ zonesAre: "round-trips" }, { zonesAre: "one-way" }],
  };
}
