/** Warns of a node's own clock. Reaping waits for it: see `lib/dynamo/repair/clock_watch.ts`. */
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import { KNOBS } from "../../lib/dynamo/types/knobs.ts";
import type { Warning } from "../../lib/health/warnings.ts";
import { formatAbout } from "../../lib/text/format.ts";

/** Returns a warning if the node's clock differs from those of most peers that it has heard. */
export function clockWarnings(offsets: readonly (readonly [NodeId, number])[]): Warning[] {
  const differing = offsets.filter(([, aheadMs]) => Math.abs(aheadMs) > KNOBS.clockOffsetMsMax);
  const [first] = differing;
  if (first === undefined || differing.length <= offsets.length / 2) return [];
  const [peer, aheadMs] = first;
  const text = `its clock is ${formatAbout(Math.abs(aheadMs))} ` +
    `${aheadMs > 0 ? "behind" : "ahead of"} that of ${peer}, so reaping waits`;
  return [{ code: "clock-differs", text }];
}
