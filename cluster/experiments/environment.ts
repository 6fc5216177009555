/**
 * Describes the release, runtime, machine and command of an experiment's run, for its result file.
 */
import { commandOf, type Environment } from "../../lib/experiments/report/result.ts";
import type { RunPlan } from "../../lib/experiments/run_plan.ts";
import { VERSION } from "../../nodes/system/version.ts";

/**
 * Returns the environment of a run on this machine. `shard` is `i/n`, or null for the whole grid.
 * `version` is the release that began the run.
 */
export function environmentOf(
  plan: RunPlan,
  shard: string | null,
  version: string = VERSION,
): Omit<Environment, "points"> {
  const { deno, v8 } = Deno.version;
  return {
    version,
    runtime: `deno ${deno}, v8 ${v8}`,
    os: `${Deno.build.os} ${Deno.build.arch}`,
    cores: navigator.hardwareConcurrency,
    command: commandOf(plan) + (shard === null ? "" : ` --shard ${shard}`),
    shard,
  };
}

/**
 * Returns the message for a stopped run whose grid has another size in this release. Such a run
 * cannot continue, as points are identified by their index in the grid.
 */
export function otherGrid(version: string, total: number, totalNow: number): string {
  return `${version} began this run with a grid of ${total} points, and that of ${VERSION} has ` +
    `${totalNow}. Finish it with that release`;
}
