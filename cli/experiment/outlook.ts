/**
 * Estimates the time and memory that a user's own experiment will take, so that a large run can
 * announce them before it begins.
 */
import { roomFor } from "../../cluster/experiments/room.ts";
import { ParameterError } from "../../lib/config/parameters.ts";
import { estimateMs } from "../../lib/experiments/estimate.ts";
import type { Prepared } from "../../lib/experiments/experiment.ts";
import { formatAbout, formatBytes, plural } from "../../lib/text/format.ts";

const LONG_MS = 10_000;

/**
 * Returns the lines with the estimate for the points that are `left`; none for a short, small run.
 * Throws `ParameterError` if a point cannot fit into memory.
 */
export function outlookOf(prepared: Prepared, left: readonly number[], cores: number): string[] {
  if (prepared.definition === undefined || left.length === 0) return [];
  const { workers, bytes, isLarge, warning, refusal } = roomFor(prepared, left, cores);
  if (refusal !== null) throw new ParameterError(refusal);
  const ms = estimateMs({ ...prepared, pointCount: left.length }, workers);
  if (ms < LONG_MS && !isLarge && warning === null) return [];
  const where = prepared.engine === "live"
    ? "on real processes"
    : `and ${formatBytes(bytes)} of memory, on ${plural(workers, "core")}`;
  const about = prepared.experiment.runs?.mayEndSooner(prepared.engine) ? "up to about" : "about";
  const estimate = `estimate: ${about} ${formatAbout(ms)} ${where}`;
  return warning === null ? [estimate] : [estimate, `warning: ${warning}`];
}
