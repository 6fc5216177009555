/** How `admin` reports ranges that are lost or in doubt. */
import { awaitedNodes, type Losses, namesOf, startsOf } from "../../lib/health/losses.ts";
import { extentOf, waysOut } from "../../nodes/host/loss.ts";

/** The losses in a result of `--json`. */
export function lossFields({ lost, doubtful, missing }: Losses): object {
  return {
    lostRanges: lost.starts.length,
    lostShare: lost.share,
    lostWaitingFor: lost.waitingFor,
    doubtfulRanges: doubtful.starts.length,
    doubtfulShare: doubtful.share,
    missingDisks: missing,
  };
}

/** What is lost or in doubt, and what to do. Empty if nothing is. */
export function lossLines(losses: Losses): string[] {
  if (startsOf(losses).length === 0) return [];
  const { lost, doubtful, missing } = losses;
  return [
    lost.starts.length > 0 &&
    `Lost: ${extentOf(lost.starts.length, lost.share)}. A get that finds nothing there fails.`,
    doubtful.starts.length > 0 &&
    `In doubt: ${extentOf(doubtful.starts.length, doubtful.share)}. Acknowledged writes may be ` +
      "only on the missing disks, so a get there may find an older value, or none.",
    missing.length > 0 && `Missing disks: ${namesOf(missing)}. Reaping has stopped.`,
    `${waysOut(awaitedNodes(losses))}.`,
  ].flatMap((line) => line || []);
}
