/** Where and how a run was made, as its result records it. */
import { commandOf, type Environment } from "../../lib/experiments/report/result.ts";
import type { RunPlan } from "../../lib/experiments/run_plan.ts";
import { VERSION } from "../../nodes/system/version.ts";

/** `shard`: `i/n`, or null for the whole grid. `version`: the release that began the run. */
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

/** Why a stopped run cannot go on: points are known by their place in the grid. */
export function otherGrid(version: string, total: number, totalNow: number): string {
  return `${version} began this run with a grid of ${total} points, and that of ${VERSION} has ` +
    `${totalNow}. Finish it with that release`;
}
