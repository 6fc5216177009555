/**
 * Estimates how long a run of an experiment will take. It starts from the measured time of a run
 * with the default parameters, and scales that by how much more work the given parameters ask for.
 * `data/work.json` has the measured times: CPU time on one core, or for live runs the sum of their
 * delays.
 */
import { z } from "zod";
import data from "./data/work.json" with { type: "json" };
import type { Engine, Prepared } from "./experiment.ts";

const WORK_MS: Readonly<Record<string, Readonly<Partial<Record<Engine, number>>>>> = z
  .record(z.string(), z.partialRecord(z.enum(["model", "simulated", "live"]), z.number()))
  .parse(data);

/**
 * The parameters to which the work of a point is proportional, each with the engines that it
 * applies to. For example, `liveTrials` matters only on the live engine.
 */
const WORK_PARAMETERS: Readonly<Record<string, readonly Engine[]>> = {
  operations: ["simulated", "live"],
  trials: ["simulated", "model"],
  modelTrials: ["model"],
  liveTrials: ["live"],
  liveScale: ["live"],
  reads: ["simulated"],
  writes: ["simulated"],
  adds: ["simulated"],
  runs: ["simulated"],
  rounds: ["simulated"],
  rumours: ["simulated"],
  freezes: ["simulated"],
  calmMs: ["simulated"],
  seeds: ["simulated"],
  rings: ["model"],
};

/**
 * The time to assume for an experiment that has no measured time. It is about that of a short
 * experiment.
 */
const UNKNOWN_MS = 5_000;

/**
 * Returns the estimated duration of a run on `workers` cores. More workers do not shorten a live
 * run, because it uses the whole machine anyway.
 */
export function estimateMs(prepared: Prepared, workers: number): number {
  const { experiment, engine, parameters, pointCount } = prepared;
  let workMs = experiment.workMs?.(engine, parameters) ?? WORK_MS[experiment.name]?.[engine] ??
    UNKNOWN_MS;
  workMs *= pointCount / Math.max(1, experiment.prepare(engine, {}).pointCount);
  for (const [name, engines] of Object.entries(WORK_PARAMETERS)) {
    const usual = experiment.parameters[name]?.default;
    const given = parameters[name];
    if (typeof usual !== "number" || typeof given !== "number") continue;
    if (usual > 0 && engines.includes(engine)) workMs *= given / usual;
  }
  return workMs /
    (engine === "live" ? 1 : Math.max(1, Math.min(workers, pointCount * prepared.runCount)));
}
