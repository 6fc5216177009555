/** The warnings of `admin status` that no node can raise about itself. */
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { FindingCode } from "../../lib/health/steps.ts";
import type { NodeStatus } from "../../lib/node_api/routes.ts";
import { plural } from "../../lib/text/format.ts";

export interface AdminWarning {
  readonly code: FindingCode;
  readonly text: string;
}

/** A member that answers, and the part of all keys that it owns. */
interface Holder extends Pick<NodeStatus, "keys" | "hints" | "movesKeys"> {
  readonly id: NodeId;
  readonly share: number;
}

/** A member lags far behind if it lacks this share of its keys, and at least so many. */
const LAG_SHARE = 0.1;
const LAG_KEYS = 20;
/** Keys fall on a member by chance. A shortfall of so many standard deviations is no chance. */
const DEVIATIONS = 6;

/**
 * Warns if the member has far fewer keys than its share of what the others hold, or if they keep many
 * hints for it. Missed overwrites show only as hints; `admin repair` finds the rest.
 */
export function lagWarnings(member: Holder, all: readonly Holder[]): AdminWarning[] {
  const others = all.filter(({ id, share }) => id !== member.id && share > 0);
  const hints = sum(others.map((other) => other.hints[member.id] ?? 0));
  // A member that moves keys has more than its share, and would overstate the cluster's keys. If all
  // the others do, only a lower bound is known: each of them may have every key.
  const still = others.filter(({ movesKeys }) => !movesKeys);
  const measured = still.length > 0 ? still : others;
  const held = sum(measured.map(({ keys, hints }) => keys - sum(Object.values(hints))));
  const shares = sum(measured.map(({ share, movesKeys }) => movesKeys ? 1 : share));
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
