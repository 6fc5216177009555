/** Load curves in CSV files. A command reads the file once, and passes on its points. */
import { type Command, Option } from "commander";
import { dirname, isAbsolute, join } from "node:path";
import { DECIMAL_MARKS, type LineError } from "../lib/experiments/wars/samples/measurements.ts";
import { type CurveOptions, readCurveCsv } from "../lib/experiments/workload/curve_csv.ts";
import { DATE_ORDERS } from "../lib/experiments/workload/curve_times.ts";
import { CURVE_FILE } from "../lib/random/load_curve.ts";
import { readUserFile } from "../nodes/system/user_file.ts";
import { EXIT_REFUSED, fail, writeAll } from "./options.ts";

/** The flags that say how to read an ambiguous file, each with the advice to give it. */
export const CURVE_FLAGS = {
  column: "Choose one with --column",
  decimal: "Give --decimal comma or --decimal point",
  dates: "Give --dates day-first or --dates month-first",
};

export function addCurveFlags(command: Command): Command {
  return command
    .option("--column <name>", "in a curve's file, the loads: a head, a number from 1, or a metric")
    .addOption(
      new Option("--decimal <mark>", "in a curve's file, the decimal mark of 1,250").choices(
        DECIMAL_MARKS,
      ),
    )
    .addOption(
      new Option("--dates <order>", "in a curve's file, the order of 01/02/2026").choices(
        DATE_ORDERS,
      ),
    );
}

/** The points of the file that the text names, or else the text. Exits with 2 for a bad file. */
export function curveText(text: string, options: CurveOptions, directory = "."): string {
  if (!CURVE_FILE.test(text)) return text;
  const path = isAbsolute(text) ? text : join(directory, text);
  try {
    const { curve, about } = readCurveCsv(readUserFile(path, "table"), path, options);
    writeAll(Deno.stderr, `${about}\n`);
    return curve;
  } catch (error) {
    const { message, cause } = error as Error;
    const why = error instanceof RangeError ? message : `Cannot read curve '${path}': ${message}`;
    const option = (cause as LineError | undefined)?.option as keyof typeof CURVE_FLAGS | undefined;
    fail(option === undefined ? why : `${why}. ${CURVE_FLAGS[option]}.`, EXIT_REFUSED);
  }
}

/** The scenario or experiment of the file at `path`, with the points of its workload's curve. */
export function withCurvePoints(input: unknown, path: string, options: CurveOptions): unknown {
  const workload = (input as { workload?: { curve?: unknown } } | null)?.workload;
  if (typeof workload?.curve !== "string") return input;
  const curve = curveText(workload.curve, options, dirname(path));
  return { ...input as object, workload: { ...workload, curve } };
}
