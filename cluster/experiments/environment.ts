/** Where and how a run was made, as its result records it. */
import { commandOf, type Environment } from "../../lib/experiments/report/result.ts";
import type { RunPlan } from "../../lib/experiments/run_plan.ts";
import { VERSION } from "../../nodes/system/version.ts";

/** `shard`: `i/n`, or null for the whole grid. */
export function environmentOf(plan: RunPlan, shard: string | null): Omit<Environment, "points"> {
  const { deno, v8 } = Deno.version;
  return {
    version: VERSION,
    runtime: `deno ${deno}, v8 ${v8}`,
    os: `${Deno.build.os} ${Deno.build.arch}`,
    cores: navigator.hardwareConcurrency,
    command: commandOf(plan) + (shard === null ? "" : ` --shard ${shard}`),
    shard,
  };
}
