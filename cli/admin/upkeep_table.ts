/** The second table of `admin status`: what each member holds, and how far its upkeep has got. */
import type { Upkeep } from "../../lib/health/backlog.ts";
import type { NodeStatus } from "../../lib/node_api/routes.ts";
import { formatCount, formatDuration } from "../../lib/text/format.ts";
import { table } from "./output.ts";

const COLUMNS = ["NODE", "LIVE", "DELETED", "OLDEST TOMBSTONE", "COMPARED", "SCRUBBED"];

/** Returns the table after an empty line. */
export function upkeepLines(members: readonly NodeStatus[]): string[] {
  const rows = members.map(({ id, config, liveKeys, deletedKeys, upkeep }) => {
    const hasTrees = config.antiEntropyIntervalMs !== 0;
    return [
      id,
      ...[liveKeys, deletedKeys].map((count) => count === null ? "counting" : formatCount(count)),
      deletedKeys === null ? "counting" : oldestTombstone(upkeep, config.reapIntervalMs !== 0),
      hasTrees ? oldestComparison(upkeep) : "off",
      hasTrees && config.scrubIntervalMs !== 0 ? ago(upkeep.scrubbedAgoMs) : "off",
    ];
  });
  return ["", ...table(COLUMNS, rows, ["LIVE", "DELETED"])];
}

function oldestTombstone({ tombstonePastGraceMs: pastMs }: Upkeep, isReaping: boolean): string {
  if (pastMs === null) return "-";
  if (!isReaping) return "reaping is off";
  return pastMs < 0
    ? `${formatDuration(-pastMs)} of grace left`
    : `${formatDuration(pastMs)} past grace`;
}

/** Names the co-owner that has gone longest without a successful comparison. */
function oldestComparison({ comparedAgoMs }: Upkeep): string {
  const longest = Object.entries(comparedAgoMs)
    .toSorted(([, a], [, b]) => (b ?? Number.MAX_VALUE) - (a ?? Number.MAX_VALUE))[0];
  return longest === undefined ? "-" : `${ago(longest[1])} with ${longest[0]}`;
}

function ago(ms: number | null): string {
  return ms === null ? "not yet" : `${formatDuration(ms)} ago`;
}
