/**
 * Reads the JSON file in which a user defines an experiment, and writes the copy of it that repeats
 * a run.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { definitionWarnings, readDefinition } from "../../lib/experiments/questions/definition.ts";
import { ParameterError } from "../../lib/config/parameters.ts";
import { ownFileName } from "../../lib/experiments/report/result.ts";
import type { RunPlan } from "../../lib/experiments/run_plan.ts";
import type { CurveOptions } from "../../lib/readers/curve_csv.ts";
import { fileOfPlan, SEED_DEFAULT, splitSeed } from "../../lib/experiments/questions/plan_file.ts";
import { CATALOGUE } from "../../lib/experiments/catalogue/catalogue.ts";
import { questionOfScenario } from "../../lib/experiments/questions/from_scenario.ts";
import { kindOfFile, wrongKind } from "../../lib/readers/file_kind.ts";
import { parseJsonText } from "../../lib/simulation/scenario/json_text.ts";
import { readUserFile } from "../../nodes/system/user_file.ts";
import { withCurvePoints } from "../curve_file.ts";
import { readNamedFiles } from "../named_files.ts";
import { log } from "../options.ts";

/**
 * Returns the experiment and the seed that `name` refers to. `name` is an experiment of the
 * catalogue, or the path of a file with a question or a scenario.
 */
export async function sourceOf(
  name: string,
  curve: CurveOptions,
): Promise<Pick<RunPlan, "experiment" | "definition" | "seed">> {
  if (!isPath(name)) return { experiment: name, seed: SEED_DEFAULT };
  const text = await Promise.try(readUserFile, name, "JSON file" as const).catch((error) => {
    throw new ParameterError(`Cannot read ${name}: ${error.message}`);
  });
  const { input: given, doubtful } = await withCurvePoints(questionIn(text, name), name, curve);
  const files = new Map([...doubtful, ...await readNamedFiles(given, name, curve)]);
  const { seed, experiment: input } = splitSeed(given);
  if (files.size > 0) input.files = { ...input.files as object, ...Object.fromEntries(files) };
  for (const warning of definitionWarnings(input)) log(`warning: ${warning}`);
  return {
    experiment: readDefinition(input).name,
    definition: JSON.stringify(input),
    seed,
  };
}

/**
 * True if `name` refers to a file. The name of an experiment in the catalogue never does, even if
 * such a file exists.
 */
function isPath(name: string): boolean {
  if (CATALOGUE.some((each) => each.name === name)) return false;
  return /\.json$/i.test(name) || existsSync(name) && !Deno.statSync(name).isDirectory;
}

function questionIn(text: string, name: string): unknown {
  const kind = kindOfFile(text);
  if (kind === "scenario") return questionOfScenario(parseJsonText(text, name) as object);
  const why = wrongKind(kind, "question");
  if (why !== null) throw new ParameterError(`Cannot read ${name}: ${why}`);
  return parseJsonText(text, name);
}

/**
 * Writes the experiment's JSON file into `dir`, so that the run can be repeated. An existing file
 * is replaced only if the `earlier` run in that directory wrote it. Any other file of that name
 * belongs to the user.
 */
export async function writeOwnFile(
  dir: string,
  plan: RunPlan,
  earlier: RunPlan | undefined,
): Promise<void> {
  const text = fileOfPlan(plan);
  if (text === null) return;
  const path = join(dir, ownFileName(plan.experiment));
  const there = await Deno.readTextFile(path).catch(() => null);
  if (there === null || (earlier && there === fileOfPlan(earlier))) {
    await Deno.writeTextFile(path, text);
  } else if (there !== text) {
    log(`warning: ${path} is kept as it is, so it may not repeat this run`);
  }
}
