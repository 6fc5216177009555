/** `simulate`: one run of a user's function on a simulated cluster. */
import { publicResultOf, type Scenario, type ScenarioResult } from "../simulation/mod.ts";
import type { Operation } from "../simulation/workload/history.ts";
import type { Cluster } from "./cluster.ts";
import { annotated, isRepeatOf, NOT_REPEATED } from "./failure.ts";
import { readSetting, runTrial } from "./trial.ts";

/** A scenario without a workload. `durationMs` is the virtual time that the function may take. */
export type SimulateOptions = Omit<Scenario, "workload" | "order" | "endWhenIdle">;

export interface SimulateResult<T> extends ScenarioResult {
  /** What the function returned. */
  readonly value: T;
  /** Each request of a client to a node, in the order of their starts. */
  readonly history: readonly HistoryEntry[];
}

export interface HistoryEntry {
  /** Counted from 0, in the order of the calls of `client()`. */
  readonly client: number;
  readonly kind: "get" | "put" | "delete";
  readonly key: string;
  /** The node that was asked, and the one that coordinated the request, if it succeeded. */
  readonly node: string;
  readonly coordinator: string | null;
  readonly startMs: number;
  readonly endMs: number;
  readonly outcome: "ok" | "failed" | "indeterminate";
  /** The error's code, or why there was no answer. */
  readonly reason: string | null;
}

/**
 * Runs the function on a cluster in virtual time, and checks the store. Rejects with what the function
 * throws, after a second run that shows whether the seed repeats it.
 */
export async function simulate<T>(
  scenario: SimulateOptions,
  run: (cluster: Cluster) => T | Promise<T>,
): Promise<SimulateResult<T>> {
  const setting = readSetting(scenario, run);
  const trial = await runTrial(setting, run);
  const { ending, result, operations } = trial;
  if ("value" in ending) {
    return { ...publicResultOf(result), value: ending.value, history: operations.map(entryOf) };
  }
  const again = await runTrial(setting, run);
  throw isRepeatOf(again, trial) ? ending.error : annotated(ending.error, NOT_REPEATED, {});
}

function entryOf(operation: Operation): HistoryEntry {
  const { client, kind, key, node, coordinator, startedAt, endedAt, reason } = operation;
  const outcome = operation.outcome === "pending" ? "indeterminate" : operation.outcome;
  const [startMs, endMs] = [startedAt / 1_000, endedAt / 1_000];
  return { client, kind, key, node, coordinator, startMs, endMs, outcome, reason };
}
