/** The flags that say how to read an ambiguous table of latencies or loads. */
import { type Command, Option } from "commander";
import { DECIMAL_MARKS, type LineError } from "../lib/tables/measurements.ts";
import { EXIT_REFUSED, fail } from "./options.ts";

/**
 * For each table flag, the advice that an error gives when that flag would resolve the ambiguity.
 */
export const TABLE_FLAGS = {
  unit: "Give the unit with --unit",
  column: "Choose one with --column",
  decimal: "Give --decimal comma or --decimal point",
  dates: "Give --dates day-first or --dates month-first",
};

export function addTableFlags(command: Command, file: string): Command {
  const decimal = new Option("--decimal <mark>", `in ${file}, the decimal mark of 1,250`);
  return command
    .option("--column <name>", `in ${file}, what to read: a head, a number from 1, or a metric`)
    .addOption(decimal.choices(DECIMAL_MARKS));
}

/**
 * Prints why a table cannot be read, with the flag that would help if there is one, and exits with
 * 2.
 */
export function refuseTable(why: string, option: LineError["option"]): never {
  fail(option === undefined ? why : `${why}. ${TABLE_FLAGS[option]}.`, EXIT_REFUSED);
}
