/** `simulate` runs the user's function once on a simulated cluster. */
import { publicResultOf, type Scenario, type ScenarioResult } from "../simulation/mod.ts";
import type { Operation } from "../simulation/workload/history.ts";
import type { Cluster } from "./cluster.ts";
import { messageOf, repeatLines, withTextAppended, withTextPrepended } from "./failure.ts";
import { BROWSER, type Platform } from "./platform.ts";
import { requestLines } from "./request_lines.ts";
import { readSetting } from "./setting.ts";
import { type Program, runTrial } from "./trial.ts";
import { LATE_MS, waitForRace } from "./verdict/late_races.ts";
import { verdictOf } from "./verdict/strict.ts";

/**
 * The fields of a scenario, without a workload: your function makes the requests. `durationMs`
 * limits the virtual time that your function may take.
 */
export interface SimulateOptions<Fixture = undefined>
  extends Omit<Scenario, "workload" | "order" | "endWhenIdle" | "stored"> {
  /**
   * Runs before your function, which receives its result. `fuzz` draws no faults during `setup`.
   */
  readonly setup?: (cluster: Cluster) => Fixture | Promise<Fixture>;
  /**
   * What happens when your code opens a socket to an address outside the run. `"warn"`, the
   * default, allows it with a warning. `"fail"` sends nothing, and fails the run.
   */
  readonly realSockets?: "warn" | "fail";
  /**
   * If true, any warning makes the call reject at its end, listing the warnings. `{ allow }` does
   * the same, but drops the warnings with the listed codes. Default: false.
   */
  readonly strict?: boolean | { readonly allow: readonly string[] };
}

export interface SimulateResult<T> extends ScenarioResult {
  /** The value that your function returned. */
  readonly value: T;
  /** Every get, put and delete that a client sent to a node, ordered by start time. */
  readonly history: readonly HistoryEntry[];
  /** The warnings of the run. Each was also printed with `console.warn`. */
  readonly warnings: readonly string[];
}

export interface HistoryEntry {
  /** The index of the client that sent the request. Clients count from 0, in order of creation. */
  readonly client: number;
  readonly kind: "get" | "put" | "delete";
  readonly key: string;
  /** The id of the node that the client sent the request to. */
  readonly node: string;
  /** The id of the node that coordinated the request, or null if the request did not succeed. */
  readonly coordinator: string | null;
  readonly startMs: number;
  readonly endMs: number;
  readonly outcome: "ok" | "failed" | "indeterminate";
  /** For a request that did not succeed, the error's code or why no answer came. Otherwise null. */
  readonly reason: string | null;
}

/**
 * Runs the function on a cluster in virtual time, and then checks the store's guarantees. If the
 * function throws, `simulate` rejects with its error. Before that, it runs the function a second
 * time to see whether the seed repeats the failure, unless the run has raced with real work.
 */
export function simulate<T, Fixture = undefined>(
  scenario: SimulateOptions<Fixture>,
  run: (cluster: Cluster, fixture: Fixture) => T | Promise<T>,
): Promise<SimulateResult<T>> {
  return simulateOn(BROWSER, scenario, run);
}

export async function simulateOn<T>(
  platform: Platform,
  scenario: SimulateOptions<unknown>,
  run: Program<T>,
): Promise<SimulateResult<T>> {
  const setting = readSetting(scenario, run, platform);
  const trial = await runTrial(setting, run);
  const { ending, result, operations, realWork } = trial;
  if ("value" in ending) {
    const history = operations.flatMap(entriesOf);
    const warnings = await verdictOf(setting, result.violations[0]);
    return { ...publicResultOf(result), value: ending.value, history, warnings };
  }
  await waitForRace(setting, LATE_MS.usual, () => realWork.race !== null);
  if (realWork.race !== null) throw withTextPrepended(ending.error, realWork.race);
  const again = await runTrial(setting, run);
  const differences = repeatLines(trial, again);
  if (differences.length === 0) throw ending.error;
  const requests = requestLines(trial, messageOf(ending.error));
  const lines = [...requests, ...differences];
  throw withTextAppended(ending.error, lines.join("\n"), {
    history: operations.flatMap(entriesOf),
  });
}

/**
 * Returns the public history entry for an operation. A page of a listing gets no entry, because
 * existing programs expect only gets, puts and deletes in the history.
 */
export function entriesOf(operation: Operation): HistoryEntry[] {
  const { client, kind, key, node, coordinator, startedAt, endedAt, reason } = operation;
  if (kind === "list") return [];
  const outcome = operation.outcome === "pending" ? "indeterminate" : operation.outcome;
  const startMs = startedAt / 1_000;
  const endMs = endedAt / 1_000;
  return [{ client, kind, key, node, coordinator, startMs, endMs, outcome, reason }];
}
