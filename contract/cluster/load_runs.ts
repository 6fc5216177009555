/**
 * The rule, shared by the server and the pages, for which of a cluster's load runs are retained.
 */
import type { LoadRunView } from "../api.ts";

/**
 * How many finished runs are retained for each cluster, in addition to those that the user has
 * kept.
 */
export const RUNS_KEPT = 12;

/**
 * Returns the runs with `run` added or updated, sorted by number, and without the oldest beyond the
 * limit.
 */
export function withRun(runs: readonly LoadRunView[], run: LoadRunView): readonly LoadRunView[] {
  const known = runs.filter((other) => other.run !== run.run);
  const all = [...known, run].sort((a, b) => a.run - b.run);
  const replaceable = all.filter((other) => other.state !== "running" && !other.kept);
  const forgotten = new Set(replaceable.slice(0, Math.max(0, replaceable.length - RUNS_KEPT)));
  return all.filter((other) => !forgotten.has(other));
}
