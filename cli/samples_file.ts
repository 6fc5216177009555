/** Files of measured latencies, and the flags that say how to read them. */
import { type Command, InvalidArgumentError, Option } from "commander";
import { DECIMAL_MARKS, type SampleOptions } from "../lib/experiments/wars/samples/measurements.ts";
import { readSamples, SamplesError } from "../lib/experiments/wars/samples/samples.ts";
import { TIME_UNITS, type TimeUnit, timeUnitNamed } from "../lib/random/duration.ts";
import { readUserFile } from "../nodes/system/user_file.ts";
import { EXIT_REFUSED, fail } from "./options.ts";

const WAYS_OUT = {
  unit: "Give the unit with --unit",
  column: "Choose one with --column",
  decimal: "Give --decimal comma or --decimal point",
};

export function addSampleFlags(command: Command): Command {
  return command
    .option("--unit <unit>", "of the samples: ns, us, ms, s (default: the file's, else ms)", unit)
    .option(
      "--column <name>",
      "the column of the samples to read: a head, a number from 1, or a metric",
    )
    .addOption(
      new Option("--decimal <mark>", "the decimal mark in samples such as 1,250").choices(
        DECIMAL_MARKS,
      ),
    );
}

/** For a command line without a file: exits with 2 if it describes one. */
export function refuseSampleFlags(flags: SampleOptions, needed: string): void {
  for (const option of ["unit", "column", "decimal"] as const) {
    if (flags[option] === undefined) continue;
    fail(`--${option} describes a file of samples, so it needs ${needed}`, EXIT_REFUSED);
  }
}

/** Exits with 2 for a bad file. */
export function readSamplesFile(
  flag: string,
  path: string,
  options: SampleOptions,
): ReturnType<typeof readSamples> {
  try {
    return readSamples(readUserFile(path, "table"), path, options);
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    const { message } = error;
    if (!(error instanceof SamplesError)) {
      fail(`Cannot read ${flag} '${path}': ${message}`, EXIT_REFUSED);
    }
    fail(
      error.option === undefined ? message : `${message}. ${WAYS_OUT[error.option]}.`,
      EXIT_REFUSED,
    );
  }
}

function unit(text: string): TimeUnit {
  const found = timeUnitNamed(text);
  if (found !== null) return found;
  throw new InvalidArgumentError(`It must be one of ${TIME_UNITS.join(", ")}; us stands for µs.`);
}
