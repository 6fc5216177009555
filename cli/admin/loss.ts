/** How `admin` reports lost ranges. */
import type { Loss } from "../../lib/dynamo/health.ts";
import { extentOf, waysOut } from "../../nodes/host/loss.ts";

/** The loss in a result of `--json`. */
export function lossFields({ starts, share, waitingFor }: Loss): object {
  return { lostRanges: starts.length, lostShare: share, lostWaitingFor: waitingFor };
}

/** What is lost, and what to do. Empty if nothing is. */
export function lossLines(loss: Loss): string[] {
  if (loss.starts.length === 0) return [];
  return [
    `Lost: ${extentOf(loss.starts.length, loss.share)}. A get that finds nothing there fails.`,
    `${waysOut(loss)}.`,
  ];
}
