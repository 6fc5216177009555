/** The flags that say how to read an ambiguous table, of latencies or of loads. */
import { type Command, Option } from "commander";
import { DECIMAL_MARKS, type LineError } from "../lib/tables/measurements.ts";
import { EXIT_REFUSED, fail } from "./options.ts";

/** Each flag, with the advice to give it. */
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

/** Exits with 2, and names the flag that resolves the ambiguity, if there is one. */
export function refuseTable(why: string, option: LineError["option"]): never {
  fail(option === undefined ? why : `${why}. ${TABLE_FLAGS[option]}.`, EXIT_REFUSED);
}
