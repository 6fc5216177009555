/** How long the batches of tests took, as the runner prints it. */
import { formatSeconds } from "../lib/text/format.ts";
import { tableLines } from "../lib/text/table.ts";
import { type Batch, nameOf } from "./test_plan.ts";

const SLOWEST_SHOWN = 10;

export interface BatchTime {
  readonly batch: Batch;
  readonly wallMs: number;
  /** Null where it cannot be measured. */
  readonly cpuMs: number | null;
}

const formatCpu = (ms: number | null): string => ms === null ? "unknown" : formatSeconds(ms);

export function timeLine({ batch, wallMs, cpuMs }: BatchTime): string {
  return `wall ${formatSeconds(wallMs)}, CPU ${formatCpu(cpuMs)}: ${nameOf(batch)}`;
}

/** The slowest batches, and then the whole run, which took `wallMs`. */
export function slowestLines(times: readonly BatchTime[], wallMs: number): string[] {
  const slowest = times.toSorted((a, b) => b.wallMs - a.wallMs).slice(0, SLOWEST_SHOWN);
  const cpuMs = times.every(({ cpuMs }) => cpuMs !== null)
    ? times.reduce((sum, { cpuMs }) => sum + (cpuMs ?? 0), 0)
    : null;
  return tableLines([
    ["wall", "CPU", "the slowest batches"],
    ...slowest.map((
      each,
    ) => [formatSeconds(each.wallMs), formatCpu(each.cpuMs), nameOf(each.batch)]),
    [formatSeconds(wallMs), formatCpu(cpuMs), "all batches, side by side"],
  ], (column) => column < 2);
}
