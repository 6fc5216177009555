/** For the experiments of the catalogue that are a scenario: runs its load, and pools the figures. */
import { ANY_NODE, DURATION_MS_MAX, type Fault } from "../../faults/faults.ts";
import { parseScenario, type ScenarioInput } from "../../simulation/scenario/scenario.ts";
import type { PointContext } from "../experiment.ts";
import { ALL_KINDS, MeasuredRun } from "../figures/measured_run.ts";
import { newPools, type Pools } from "../figures/pool.ts";
import { outcomeOf } from "./scenario_outcome.ts";

/** A run keeps all its operations in memory, so a longer load is divided among several. */
export const RUN_OPERATIONS_MAX = 200_000;

export const PUTS = { "put-with-context": 1 };
export const GETS_AND_PUTS = { get: 1, ...PUTS };

export interface Load extends ScenarioInput {
  readonly workload: { readonly operations: number; readonly [field: string]: unknown };
  readonly runs?: number;
}

/** As everywhere in the catalogue, disks take no time and reads repair nothing, unless the load says so. */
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

/** Crashes of drawn nodes from `atMs` on. */
export function crashes(perSecond: number, downMs: number, atMs: number): Fault[] {
  const everyMs = 1_000 / perSecond;
  return everyMs > DURATION_MS_MAX
    ? []
    : [{ kind: "crash", node: ANY_NODE, atMs, everyMs, downMs }];
}

export function nodeIds(count: number): string[] {
  return Array.from({ length: count }, (_, i) => `n${i + 1}`);
}
