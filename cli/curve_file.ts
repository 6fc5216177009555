/**
 * Reads load curves from CSV files. A command reads such a file once, and passes on the curve's
 * points instead of the path.
 */
import { type Command, Option } from "commander";
import { existsSync } from "node:fs";
import { dirname, isAbsolute, join, resolve } from "node:path";
import { CURVE_FILE, parseCurve } from "../lib/random/load_curve.ts";
import type { CurveOptions } from "../lib/readers/curve_csv.ts";
import { splitAbout } from "../lib/readers/file_fields.ts";
import { type Files, fileWarnings } from "../lib/readers/named_files.ts";
import { DATE_ORDERS, type LineError } from "../lib/tables/measurements.ts";
import { readUserFile } from "../nodes/system/user_file.ts";
import { writeAll } from "./options.ts";
import { addTableFlags, refuseTable } from "./table_flags.ts";

export function addCurveFlags(command: Command): Command {
  const dates = new Option("--dates <order>", "in a table, the order of 01/02/2026");
  return addTableFlags(command, "a table").addOption(dates.choices(DATE_ORDERS));
}

/**
 * True if `text` is the name of a curve file. Text that parses as a curve, such as `day`, is a
 * curve even if a file has that name.
 */
export function namesCurveFile(text: string, dir: string = "."): boolean {
  try {
    parseCurve(text);
    return false;
  } catch {
    return CURVE_FILE.test(text) || text !== "" && existsSync(resolve(dir, text));
  }
}

/**
 * If `text` names a curve file, returns that file's points as a curve spec. Otherwise returns
 * `text`. Exits with 2 for a bad file.
 */
export async function curveText(text: string, options: CurveOptions, dir = "."): Promise<string> {
  const { curve, doubtful } = await readCurve(text, options, dir);
  warnOfFiles(doubtful);
  return curve;
}

export function warnOfFiles(files: Files): void {
  for (const warning of fileWarnings(files)) writeAll(Deno.stderr, `warning: ${warning}\n`);
}

/**
 * Reads the curve file that `text` names, if it names one. `doubtful` lists the file if reading it
 * raised warnings, so that an experiment can include them in its report.
 */
async function readCurve(
  text: string,
  options: CurveOptions,
  dir: string,
): Promise<{ curve: string; doubtful: Files }> {
  if (!namesCurveFile(text, dir)) return { curve: text, doubtful: new Map() };
  const path = isAbsolute(text) ? text : join(dir, text);
  // The CSV reader is imported on demand, as its date library is slow to load and most runs have no
  // curve file.
  const { readCurveCsv } = await import("../lib/readers/curve_csv.ts");
  try {
    const { curve, about } = readCurveCsv(readUserFile(path, "table"), path, options);
    const { summary, warnings } = splitAbout(about);
    writeAll(Deno.stderr, `${summary}\n`);
    return { curve, doubtful: new Map(warnings.length > 0 ? [[text, { about, fields: {} }]] : []) };
  } catch (error) {
    const { message, cause } = error as Error;
    const why = error instanceof RangeError ? message : `Cannot read curve '${path}': ${message}`;
    refuseTable(why, (cause as LineError | undefined)?.option);
  }
}

/**
 * Takes the scenario or experiment that was read from `path`, and replaces the name of a curve file
 * in its workload with the curve's points.
 */
export async function withCurvePoints(
  input: unknown,
  path: string,
  options: CurveOptions,
): Promise<{ input: unknown; doubtful: Files }> {
  const workload = (input as { workload?: { curve?: unknown } } | null)?.workload;
  if (typeof workload?.curve !== "string") return { input, doubtful: new Map() };
  const { curve, doubtful } = await readCurve(workload.curve, options, dirname(path));
  return { input: { ...input as object, workload: { ...workload, curve } }, doubtful };
}
