/** The limits on how many runs of experiments the dashboard keeps and queues. */
import { ProblemError } from "../../nodes/http/problems.ts";
import type { RunRecord } from "./run_record.ts";

const RUNS_MAX = 200;
const QUEUED_MAX = 20;
/** The most compressed bytes that all kept runs may take together. */
const BYTES_MAX = 1_073_741_824;

/** Throws a 409 {@link ProblemError} unless a new run can be kept and queued beside these runs. */
export function requireRoomForRun(runs: readonly RunRecord[]): void {
  if (runs.length >= RUNS_MAX) {
    throw new ProblemError(
      "conflict",
      `At most ${RUNS_MAX} runs are kept: there are ${runs.length}. Delete some first`,
    );
  }
  const bytes = runs.reduce((sum, run) => sum + run.bytes, 0);
  if (bytes >= BYTES_MAX) {
    throw new ProblemError(
      "conflict",
      `The runs kept may take ${BYTES_MAX} bytes: they take ${bytes}. Delete some first`,
    );
  }
  requireRoomInQueue(runs);
}

/** Throws a 409 {@link ProblemError} if too many of these runs are already waiting in the queue. */
export function requireRoomInQueue(runs: readonly RunRecord[]): void {
  const queued = runs.filter(({ state }) => state === "queued").length;
  if (queued < QUEUED_MAX) return;
  throw new ProblemError(
    "conflict",
    `At most ${QUEUED_MAX} runs can wait: ${queued} are waiting. Stop one, or try again later`,
  );
}
