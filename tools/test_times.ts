/** Formats the durations of the test batches for the runner's output. */
import { formatSeconds } from "../lib/text/format.ts";
import { tableLines } from "../lib/text/table.ts";
import { type Batch, nameOf } from "./test_plan.ts";

const SLOWEST_SHOWN = 10;

export interface BatchTime {
  readonly batch: Batch;
  readonly wallMs: number;
  /** The batch's CPU time; null if it could not be measured. */
  readonly cpuMs: number | null;
}

const formatCpu = (ms: number | null): string => ms === null ? "unknown" : formatSeconds(ms);

export function timeLine({ batch, wallMs, cpuMs }: BatchTime): string {
  return `wall ${formatSeconds(wallMs)}, CPU ${formatCpu(cpuMs)}: ${nameOf(batch)}`;
}

/**
 * Returns a table of the slowest batches, with a last row for the whole run, which took `wallMs`.
 */
export function slowestLines(times: readonly BatchTime[], wallMs: number): string[] {
  const slowest = times.toSorted((a, b) => b.wallMs - a.wallMs).slice(0, SLOWEST_SHOWN);
  const cpuMs = times.every(({ cpuMs }) => cpuMs !== null)
    ? times.reduce((sum, { cpuMs }) => sum + (cpuMs ?? 0), 0)
    : null;
  const rowOf = (time: BatchTime): string[] => [
    formatSeconds(time.wallMs),
    formatCpu(time.cpuMs),
    nameOf(time.batch),
  ];
  return tableLines([
    ["wall", "CPU", "the slowest batches"],
    ...slowest.map(rowOf),
    [formatSeconds(wallMs), formatCpu(cpuMs), "all batches, side by side"],
  ], (column) => column < 2);
}
