/** The warnings of `admin status` that no node can raise about itself. */
import type { TransfersState } from "../../lib/dynamo/types/admin.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import { type RangeView, shareOf } from "../../lib/health/health.ts";
import type { FindingCode } from "../../lib/health/steps.ts";
import type { NodeStatus } from "../../lib/node_api/routes.ts";
import { plural } from "../../lib/text/format.ts";

export interface AdminWarning {
  readonly code: FindingCode;
  readonly text: string;
}

/** A member that answers, and the part of all keys that it owns. */
interface Holder extends Pick<NodeStatus, "keys" | "hints"> {
  readonly id: NodeId;
  readonly share: number;
  /**
   * The most of the ring that it may have keys of, with the ranges that it is receiving. Null if it
   * keeps ranges that it has handed over, as nobody tells how many. The default is its share.
   */
  readonly heldShare?: number | null;
}

/** A member lags far behind if it lacks this share of its keys, and at least so many. */
const LAG_SHARE = 0.1;
const LAG_KEYS = 20;
/** Keys fall on a member by chance. A shortfall of so many standard deviations is no chance. */
const DEVIATIONS = 6;

/** `transfers` are known only with the secret. Without them, any range of a leaving node may be arriving. */
export function holdersOf(
  statuses: readonly Pick<NodeStatus, "id" | "keys" | "hints">[],
  ranges: readonly RangeView[],
  leaving: readonly NodeId[],
  transfers: ReadonlyMap<NodeId, Pick<TransfersState, "moves" | "orphanedReplicas">>,
): Holder[] {
  return statuses.map(({ id, keys, hints }) => {
    const own = transfers.get(id);
    const arriving = new Set(own?.moves.filter(({ to }) => to === id).map(({ start }) => start));
    const owned = ranges.filter(({ primaries }) => primaries.includes(id));
    const held = ranges.filter(({ start, primaries }) =>
      primaries.includes(id) || arriving.has(start) ||
      (own === undefined && primaries.some((owner) => leaving.includes(owner)))
    );
    const hasOrphans = leaving.includes(id) || own?.orphanedReplicas === true;
    return { id, keys, hints, share: shareOf(owned), heldShare: hasOrphans ? null : shareOf(held) };
  });
}

/**
 * Warns if the member has far fewer keys than its share of what the others hold, or if they keep many
 * hints for it. Missed overwrites show only as hints; `admin repair` finds the rest.
 */
export function lagWarnings(member: Holder, all: readonly Holder[]): AdminWarning[] {
  const others = all.filter(({ id, share }) => id !== member.id && share > 0);
  const hints = sum(others.map((other) => other.hints[member.id] ?? 0));
  // Keys beyond a member's share would overstate the cluster's keys. If all the others have an unknown
  // number of those, each of them may have every key.
  const known = others.filter(({ heldShare }) => heldShare !== null);
  const measured = known.length > 0 ? known : others;
  const held = sum(measured.map(({ keys, hints }) => keys - sum(Object.values(hints))));
  const shares = sum(measured.map(({ share, heldShare = share }) => heldShare ?? 1));
  const expected = shares === 0 ? 0 : held * member.share / shares;
  // The others hold what this member lacks, so its own bad luck also raises what is expected of it.
  const deviation = Math.sqrt(expected * Math.max(0, 1 - member.share)) *
    (1 + member.share / shares);
  const far = Math.max(LAG_KEYS, LAG_SHARE * expected);
  const facts = [
    ...expected - member.keys >= Math.max(far, DEVIATIONS * deviation)
      ? [`it has ${member.keys} of about ${plural(Math.round(expected), "key")}`]
      : [],
    ...hints >= far ? [`others keep ${plural(hints, "hint")} for it`] : [],
  ];
  if (facts.length === 0) return [];
  return [{ code: "lagging", text: `it lags far behind: ${facts.join(", and ")}` }];
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, each) => total + each, 0);
}
