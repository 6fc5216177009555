/**
 * Handles `--replay` and `--scenario`, the flags that name a scenario file. Such a file determines
 * a whole run.
 */
import type { Command, Option } from "commander";
import { ConfigError } from "../lib/dynamo/types/config.ts";
import type { CurveOptions } from "../lib/readers/curve_csv.ts";
import { ScenarioError } from "../lib/config/fields.ts";
import { parseJsonText } from "../lib/simulation/scenario/json_text.ts";
import { releaseNote } from "../lib/simulation/scenario/release.ts";
import { parseScenario, type Scenario } from "../lib/simulation/scenario/scenario.ts";
import { describeUnused, unusedSettings } from "../lib/simulation/scenario/unused_settings.ts";
import { readUserFile } from "../nodes/system/user_file.ts";
import { warnOfFiles, withCurvePoints } from "./curve_file.ts";
import { EXIT_REFUSED, fail, writeAll } from "./options.ts";
import { TABLE_FLAGS } from "./table_flags.ts";
import { withFiles } from "../lib/readers/named_files.ts";
import { readNamedFiles, refuseWrongKind } from "./named_files.ts";

/**
 * Reads the scenario file that `flag` names. Exits with 2 if the file is invalid, naming the file
 * or the field. Warns of settings that have no effect, and of a replay of a run from another
 * release.
 */
export async function readScenarioFile(
  flag: string,
  path: string,
  curve: CurveOptions = {},
): Promise<Scenario> {
  let text: string;
  try {
    text = readUserFile(path, "JSON file");
  } catch (error) {
    const why = error instanceof Error ? error.message : `${error}`;
    fail(`Cannot read --${flag} '${path}': ${why}`, EXIT_REFUSED);
  }
  try {
    const file = parseJsonText(text, "the scenario file");
    const { input, doubtful } = await withCurvePoints(file, path, curve);
    const files = await readNamedFiles(input, path, curve);
    warnOfFiles(new Map([...doubtful, ...files]));
    const scenario = parseScenario(withFiles(input as Record<string, unknown>, files));
    // Only `--replay` warns about another release. `--scenario` runs on real processes, where a run
    // never repeats exactly anyway.
    const note = flag === "replay" ? releaseNote(file) : null;
    if (note !== null) writeAll(Deno.stderr, `warning: ${note}\n`);
    if (flag === "scenario" && scenario.knobs !== undefined) {
      writeAll(Deno.stderr, "warning: knobs have no effect on real processes\n");
    }
    warnOfUnused(scenario);
    return scenario;
  } catch (error) {
    if (error instanceof ConfigError || error instanceof ScenarioError) {
      await refuseWrongKind(`--${flag} '${path}'`, text, "scenario");
      fail(error.message, EXIT_REFUSED);
    }
    throw error;
  }
}

export function warnOfUnused(scenario: Scenario, only?: string): void {
  for (const unused of unusedSettings(scenario)) {
    if (only !== undefined && unused.field !== only) continue;
    writeAll(Deno.stderr, `warning: ${describeUnused(unused)}\n`);
  }
}

/**
 * Exits with 2 if a scenario file's flag comes with another flag, as the file determines all
 * settings. The flags in `beside` and those that say how to read a table are allowed.
 */
export function requireAlone(command: Command, flag: string, beside: readonly string[]): void {
  const isAllowed = (option: Option) => beside.includes(option.attributeName());
  const given = command.options.filter((option) =>
    !isAllowed(option) && ![flag, ...Object.keys(TABLE_FLAGS)].includes(option.attributeName()) &&
    command.getOptionValueSource(option.attributeName()) === "cli"
  );
  if (given.length === 0) return;
  const flags = (list: readonly Option[]) => list.map((option) => option.long).join(", ");
  fail(
    `--${flag} runs a scenario file unchanged, so ${flags(given)} cannot be given with it: ` +
      `only ${flags(command.options.filter(isAllowed))} can. Change the file instead`,
    EXIT_REFUSED,
  );
}
