/**
 * Reads the data files that a scenario or an experiment refers to, such as a trace, and prints a
 * summary of each.
 */
import { dirname, resolve } from "node:path";
import { Fields } from "../lib/config/fields.ts";
import type { CurveOptions } from "../lib/readers/curve_csv.ts";
import { type FileFields, splitAbout } from "../lib/readers/file_fields.ts";
import type { Kind } from "../lib/readers/file_kind.ts";
import { FILE_FIELDS, type FileField, type Files } from "../lib/readers/named_files.ts";
import { LineError } from "../lib/tables/measurements.ts";
import { readUserFile } from "../nodes/system/user_file.ts";
import { EXIT_REFUSED, fail, writeAll } from "./options.ts";
import { refuseTable } from "./table_flags.ts";

/**
 * Reads the files that `input` names, except those whose data it already embeds. Paths are relative
 * to `from`, the file that holds `input`. Exits with 2 for a bad file. The caller shows the files'
 * warnings.
 */
export async function readNamedFiles(
  input: unknown,
  from: string,
  options: CurveOptions,
): Promise<Files> {
  const top = new Fields("", input);
  const vary = top.object("vary");
  const carried = top.object("files").names();
  const files = new Map<string, FileFields>();
  for (const [name, within] of Object.entries(FILE_FIELDS)) {
    const section = (top.has(within) ? top : top.object("cluster")).object(within);
    const field = `${within}.${name}`;
    const paths = [vary.raw(field) ?? vary.raw(`cluster.${field}`) ?? section.raw(name)].flat();
    for (const path of paths) {
      if (typeof path !== "string" || carried.includes(path)) continue;
      const read = await readerOf(name as FileField, section, options);
      let text = "";
      try {
        text = readUserFile(resolve(dirname(from), path), "table");
        files.set(path, read(text));
      } catch (error) {
        await refuseWrongKind(`${field} '${path}'`, text, name as FileField);
        const { message, option } = error as LineError;
        const line = error instanceof LineError ? `line ${error.line}: ` : "";
        refuseTable(`Cannot read ${field} '${path}': ${line}${message}`, option);
      }
      writeAll(Deno.stderr, `${path}: ${splitAbout(files.get(path)?.about ?? "").summary}\n`);
    }
  }
  return files;
}

/**
 * Exits with 2 if `text` is recognisably another kind of file than `wanted`. Called after a parse
 * error, to give a better message.
 */
export async function refuseWrongKind(what: string, text: string, wanted: Kind): Promise<void> {
  const { kindOfFile, wrongKind } = await import("../lib/readers/file_kind.ts");
  const why = wrongKind(kindOfFile(text), wanted);
  if (why !== null) fail(`Cannot read ${what}: ${why}`, EXIT_REFUSED);
}

/**
 * Returns the parser for one kind of data file. Parsers are imported on demand, as they are slow to
 * load and most runs have no such file.
 */
async function readerOf(
  name: FileField,
  section: Fields,
  options: CurveOptions,
): Promise<(text: string) => FileFields> {
  switch (name) {
    case "ycsb":
      return (await import("../lib/readers/ycsb.ts")).readYcsb;
    case "trace": {
      const { readTrace } = await import("../lib/readers/trace.ts");
      return (text) => readTrace(text, options);
    }
    case "zones": {
      const { readZoneMatrix } = await import("../lib/readers/zone_matrix.ts");
      const are = section.has("zonesAre")
        ? section.oneOf("zonesAre", ["round-trips", "one-way"])
        : undefined;
      return (text) => readZoneMatrix(text, are, options);
    }
  }
}
