/** Load curves in CSV files. A command reads the file once, and passes on its points. */
import { dirname, isAbsolute, join } from "node:path";
import { readCurveCsv } from "../lib/experiments/workload/curve_csv.ts";
import { CURVE_FILE } from "../lib/random/load_curve.ts";
import { readUserFile } from "../nodes/system/user_file.ts";
import { EXIT_REFUSED, fail, writeAll } from "./options.ts";

/** The points of the file that the text names, or else the text. Exits with 2 for a bad file. */
export function curveText(text: string, directory = "."): string {
  if (!CURVE_FILE.test(text)) return text;
  const path = isAbsolute(text) ? text : join(directory, text);
  try {
    const { curve, about } = readCurveCsv(readUserFile(path, "table"), path);
    writeAll(Deno.stderr, `${about}\n`);
    return curve;
  } catch (error) {
    const { message } = error as Error;
    const why = error instanceof RangeError ? message : `Cannot read curve '${path}': ${message}`;
    fail(why, EXIT_REFUSED);
  }
}

/** The scenario or experiment of the file at `path`, with the points of its workload's curve. */
export function withCurvePoints(input: unknown, path: string): unknown {
  const workload = (input as { workload?: { curve?: unknown } } | null)?.workload;
  if (typeof workload?.curve !== "string") return input;
  const curve = curveText(workload.curve, dirname(path));
  return { ...input as object, workload: { ...workload, curve } };
}
