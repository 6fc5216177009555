/** Reads files of measured latencies, and declares the flags that say how to interpret them. */
import { type Command, InvalidArgumentError, Option } from "commander";
import { TIME_UNITS, type TimeUnit, timeUnitNamed } from "../lib/random/duration.ts";
import { readSamples, SamplesError } from "../lib/readers/latencies/samples.ts";
import { type SampleOptions, TIME_SPANS } from "../lib/tables/measurements.ts";
import { readUserFile } from "../nodes/system/user_file.ts";
import { EXIT_REFUSED, fail } from "./options.ts";
import { addTableFlags, refuseTable } from "./table_flags.ts";

export function addSampleFlags(command: Command): Command {
  const times = new Option("--times <span>", "of the samples (default: one-way; ping: round-trip)");
  return addTableFlags(command, "the samples")
    .addOption(times.choices(TIME_SPANS))
    .option("--unit <unit>", "of the samples: ns, us, ms, s (default: the file's, else ms)", unit);
}

/**
 * Exits with 2 if any flag that describes a file of samples was given. Called when the command line
 * names no such file.
 */
export function refuseSampleFlags(flags: SampleOptions, needed: string): void {
  for (const option of ["unit", "column", "decimal", "times"] as const) {
    if (flags[option] === undefined) continue;
    fail(`--${option} describes a file of samples, so it needs ${needed}`, EXIT_REFUSED);
  }
}

/** Reads a file of measured latencies. Exits with 2 if the file cannot be read or understood. */
export function readSamplesFile(
  flag: string,
  path: string,
  options: SampleOptions,
): ReturnType<typeof readSamples> {
  try {
    return readSamples(readUserFile(path, "table"), path, options);
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    if (error instanceof SamplesError) refuseTable(error.message, error.option);
    fail(`Cannot read ${flag} '${path}': ${error.message}`, EXIT_REFUSED);
  }
}

function unit(text: string): TimeUnit {
  const found = timeUnitNamed(text);
  if (found !== null) return found;
  throw new InvalidArgumentError(`It must be one of ${TIME_UNITS.join(", ")}; us stands for µs.`);
}
