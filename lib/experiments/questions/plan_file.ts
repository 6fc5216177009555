/**
 * Converts between a question file and the plan of a run. The file may name a seed and an engine,
 * while the plan keeps both apart from the definition.
 */
import { Fields } from "../../config/fields.ts";
import type { RunPlan } from "../run_plan.ts";

export const SEED_DEFAULT = "1";

/**
 * Splits a question file into its seed and all its other fields. Throws `ScenarioError` if the seed
 * is neither a string nor a number.
 */
export function splitSeed(file: unknown): { seed: string; experiment: Record<string, unknown> } {
  const fields = new Fields("", file);
  const { seed = SEED_DEFAULT, ...experiment } = file as Record<string, unknown>;
  if (!["string", "number"].includes(typeof seed)) fields.fail("seed", "a text or a number");
  return { seed: `${seed}`, experiment };
}

/**
 * Returns the text of a question file that repeats the run, or null for an experiment of the
 * catalogue.
 */
export function fileOfPlan(
  { definition, engine, seed }: Pick<RunPlan, "definition" | "engine" | "seed">,
): string | null {
  if (definition === undefined) return null;
  const file = JSON.parse(definition);
  if (engine !== (file.engine ?? "simulated")) file.engine = engine;
  if (seed !== SEED_DEFAULT) file.seed = seed;
  return JSON.stringify(file, null, 2) + "\n";
}
