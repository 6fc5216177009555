/**
 * Runs the load of a scenario, several times if needed, and pools the figures. The catalogue's
 * experiments use it when a scenario can describe their cluster and load.
 */
import { ANY_NODE, DURATION_MS_MAX, type Fault } from "../../faults/faults.ts";
import { parseScenario, type ScenarioInput } from "../../simulation/scenario/scenario.ts";
import type { PointContext } from "../experiment.ts";
import { ALL_KINDS, MeasuredRun } from "../figures/measured_run.ts";
import { newPools, type Pools } from "../figures/pool.ts";
import { outcomeOf } from "./scenario_outcome.ts";

/**
 * The most operations in one run. A run keeps all its operations in memory, so a longer load is
 * divided among several runs.
 */
export const RUN_OPERATIONS_MAX = 200_000;

export const PUTS = { "put-with-context": 1 };
export const GETS_AND_PUTS = { get: 1, ...PUTS };

export interface Load extends ScenarioInput {
  readonly workload: { readonly operations: number; readonly [field: string]: unknown };
  readonly runs?: number;
}

/**
 * Builds a scenario with the catalogue's defaults: disks take no time and read repair is off,
 * unless the load overrides that.
 */
export function scenarioOf({ workload, config, ...rest }: Load, operations: number): ScenarioInput {
  return {
    disk: { load: "0", store: "0" },
    config: { readRepair: false, siblingsMax: 10_000, ...config },
    workload: { valueBytes: 100, sharedContexts: true, ...workload, operations },
    ...rest,
  };
}

export async function measureLoad(
  { runs = 1, ...load }: Load,
  context: PointContext,
  onRun?: (run: MeasuredRun) => void,
): Promise<Pools> {
  const pools = newPools();
  const parts = Math.ceil(load.workload.operations / RUN_OPERATIONS_MAX);
  const operations = Math.ceil(load.workload.operations / parts);
  for (let i = 0; i < runs * parts; i++) {
    const scenario = parseScenario({
      seed: context.seed + i,
      durationMs: DURATION_MS_MAX,
      ...scenarioOf(load, operations),
    });
    const onProgress = (share: number): void => context.onProgress((i + share) / (runs * parts));
    const run = new MeasuredRun(await outcomeOf(scenario, { ...context, onProgress }, "load"));
    for (const kind of ALL_KINDS) pools[kind].add(run.sample(kind));
    onRun?.(run);
  }
  return pools;
}

/**
 * Returns a recurring fault that crashes random nodes, `perSecond` times a second from `atMs` on.
 * Returns no fault if the rate is too low for any run.
 */
export function crashes(perSecond: number, downMs: number, atMs: number): Fault[] {
  const everyMs = 1_000 / perSecond;
  return everyMs > DURATION_MS_MAX
    ? []
    : [{ kind: "crash", node: ANY_NODE, atMs, everyMs, downMs }];
}

export function nodeIds(count: number): string[] {
  return Array.from({ length: count }, (_, i) => `n${i + 1}`);
}
