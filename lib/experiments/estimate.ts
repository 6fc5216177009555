/**
 * How long a run will take, roughly: the time of a run with the defaults, multiplied by how much more the
 * parameters ask for. `data/work.json` has these times: CPU time on one core, and for live runs
 * what their delays add up to.
 */
import { z } from "zod";
import data from "./data/work.json" with { type: "json" };
import type { Engine, Prepared } from "./experiment.ts";

const WORK_MS: Readonly<Record<string, Readonly<Partial<Record<Engine, number>>>>> = z
  .record(z.string(), z.partialRecord(z.enum(["model", "simulated", "live"]), z.number()))
  .parse(data);

/**
 * Parameters with these names say how much each point has to do. `liveTrials` and the like count for
 * their engine alone.
 */
const AMOUNTS: Readonly<Record<string, readonly Engine[]>> = {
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

/** An experiment without measurements takes about as long as a short one. */
const UNKNOWN_MS = 5_000;

/** The time of the run on this many cores, ms. The live engine uses the machine as a whole. */
export function estimateMs(prepared: Prepared, workers: number): number {
  const { experiment, engine, parameters, pointCount } = prepared;
  let workMs = experiment.workMs?.(engine, parameters) ?? WORK_MS[experiment.name]?.[engine] ??
    UNKNOWN_MS;
  workMs *= pointCount / Math.max(1, experiment.prepare(engine, {}).pointCount);
  for (const [name, engines] of Object.entries(AMOUNTS)) {
    const usual = experiment.parameters[name]?.default;
    const given = parameters[name];
    if (typeof usual !== "number" || typeof given !== "number") continue;
    if (usual > 0 && engines.includes(engine)) workMs *= given / usual;
  }
  return workMs /
    (engine === "live" ? 1 : Math.max(1, Math.min(workers, pointCount * prepared.runCount)));
}
