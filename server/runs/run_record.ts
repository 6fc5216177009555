/** A run as the dashboard keeps it, and as its API shows it. */
import type { RunShare, RunState, RunView } from "../../contract/run_api.ts";
import type { Check, NotChecked } from "../../lib/experiments/experiment.ts";
import type { RunPlan } from "../../lib/experiments/run_plan.ts";

export interface RunRecord {
  readonly id: number;
  readonly plan: RunPlan;
  readonly title: string;
  readonly command: string;
  readonly state: RunState;
  readonly points: { readonly done: number; readonly total: number };
  readonly checks: readonly Check[];
  readonly notChecked?: readonly NotChecked[];
  /**
   * The duration that was estimated when the run was created, not adjusted to this machine's speed.
   */
  readonly expectedMs: number;
  readonly createdAt: string;
  readonly startedAt: string | null;
  /** The release that began the run. Records of releases up to 0.2.0 lack it. */
  readonly version?: string;
  /** The time that the run has taken, not counting the attempt that is in progress. */
  readonly durationMs: number;
  readonly failure: string | null;
  /** The bytes that the run's documents take in the database. */
  readonly bytes: number;
}

export const isOpen = ({ state }: RunRecord) => state === "queued" || state === "running";

/**
 * Returns the run as the API shows it. For a run in progress, `share` is its progress, and
 * `elapsedMs` the time of its current attempt.
 */
export function viewOf(record: RunRecord, share?: RunShare, elapsedMs = 0): RunView {
  const { id, plan, points } = record;
  return {
    id: `${id}`,
    experiment: plan.experiment,
    title: record.title,
    engine: plan.engine,
    seed: plan.seed,
    set: plan.given,
    state: record.state,
    progress: share ?? { ...points, leftMs: record.state === "done" ? 0 : null },
    checks: record.checks,
    notChecked: record.notChecked ?? [],
    createdAt: record.createdAt,
    startedAt: record.startedAt,
    durationMs: Math.round(record.durationMs + elapsedMs),
    failure: record.failure,
    command: record.command,
    links: linksOf(record),
  };
}

function linksOf(record: RunRecord): RunView["links"] {
  const self = `/api/runs/${record.id}`;
  const files = `${self}/files`;
  return {
    self,
    page: `/runs/${record.id}`,
    experiment: record.plan.definition === undefined
      ? `/experiments/${record.plan.experiment}`
      : `/experiments/own?run=${record.id}`,
    events: `${self}/events`,
    ...(isOpen(record) ? { stop: `${self}/stop` } : {}),
    ...(record.state === "stopped" || record.state === "failed"
      ? { resume: `${self}/resume` }
      : {}),
    ...(record.points.done > 0
      ? {
        report: `${files}/report.html`,
        result: `${files}/result.json`,
        rows: `${files}/rows.csv`,
      }
      : {}),
  };
}
