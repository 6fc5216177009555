/** Reads a file that was dropped on the page. Its content says what it is. */
import type { FileFields } from "../../../lib/readers/file_fields.ts";
import type { FileField } from "../../../lib/readers/named_files.ts";
import { readTrace } from "../../../lib/readers/trace.ts";
import { readYcsb } from "../../../lib/readers/ycsb.ts";
import { readZoneMatrix } from "../../../lib/readers/zone_matrix.ts";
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
  /** If a matrix has more zones than this, the person is asked which to keep. */
  readonly zonesMax?: number;
  /** The zones that the person has chosen. */
  readonly only?: readonly string[];
}

export interface Unread {
  readonly error: string;
  /** Answers to what the file leaves open. */
  readonly choices?: readonly ReadOptions[];
  readonly zones?: readonly string[];
}

const CHOICES: Readonly<Record<string, readonly ReadOptions[]>> = {
  decimal: DECIMAL_MARKS.map((decimal) => ({ decimal })),
  dates: [{ dates: "day-first" }, { dates: "month-first" }],
};

export async function readDropped(
  file: File,
  options: ReadOptions,
): Promise<NamedFile | Unread | { readonly json: string }> {
  const read = await readChosenFile(file, "table");
  if ("error" in read) return read;
  const { text } = read;
  if (/^\s*\{/.test(text)) return { json: text };
  const readers: [FileField, string, () => FileFields][] = [
    ["ycsb", "a YCSB workload", () => readYcsb(text)],
    ["trace", "a trace", () => readTrace(text, options)],
    ["zones", "a matrix", () => readZoneMatrix(text, options.zonesAre, options)],
  ];
  for (const [kind, what, reader] of readers) {
    try {
      const named = { name: file.name, kind, ...reader() };
      return kind === "zones" ? withChosenZones(named, options) : named;
    } catch (error) {
      if (!(error instanceof LineError || error instanceof RangeError)) throw error;
      if (!error.message.startsWith("the format is unknown:")) {
        return unread(`'${file.name}' as ${what}`, error);
      }
    }
  }
  return {
    error:
      `Cannot read '${file.name}': it is no YCSB workload (lines such as recordcount=1000), no trace (columns time, key and operation), no matrix of latencies between zones, and no question in JSON`,
  };
}

function withChosenZones(
  file: NamedFile,
  { only, zonesMax = Infinity }: ReadOptions,
): NamedFile | Unread {
  const matrix = file.fields.zones as ZoneSpecs;
  const zones = zoneNames(matrix);
  if (only === undefined) {
    const error = `'${file.name}' has ${zones.length} regions, and the cluster ${
      plural(zonesMax, "node")
    }. Choose two or more`;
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

function unread(what: string, error: LineError | RangeError): Unread {
  if (error instanceof LineError) {
    return {
      error: `Cannot read ${what}: line ${error.line}: ${error.message}`,
      choices: CHOICES[`${error.option}`] ?? [],
    };
  }
  const [why, advice] = error.message.split(': add "zonesAre"');
  return {
    error: `Cannot read ${what}: ${why}`,
    choices: advice ? [{ zonesAre: "round-trips" }, { zonesAre: "one-way" }] : [],
  };
}
