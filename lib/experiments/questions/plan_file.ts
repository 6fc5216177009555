/** An experiment's file may name its seed and engine, which a run's plan keeps beside the definition. */
import { Fields } from "../../config/fields.ts";
import type { RunPlan } from "../run_plan.ts";

export const SEED_DEFAULT = "1";

/** Throws `ScenarioError`. */
export function splitSeed(file: unknown): { seed: string; experiment: Record<string, unknown> } {
  const fields = new Fields("", file);
  const { seed = SEED_DEFAULT, ...experiment } = file as Record<string, unknown>;
  if (!["string", "number"].includes(typeof seed)) fields.fail("seed", "a text or a number");
  return { seed: `${seed}`, experiment };
}

/** The text of the file that repeats a run; null for an experiment of the catalogue. */
export function fileOfPlan(
  { definition, engine, seed }: Pick<RunPlan, "definition" | "engine" | "seed">,
): string | null {
  if (definition === undefined) return null;
  const file = JSON.parse(definition);
  if (engine !== (file.engine ?? "simulated")) file.engine = engine;
  if (seed !== SEED_DEFAULT) file.seed = seed;
  return JSON.stringify(file, null, 2) + "\n";
}
