/** The warnings of `admin status` that no node can raise about itself. */
import { sum } from "d3-array";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { FindingCode } from "../../lib/health/steps.ts";
import type { NodeStatus } from "../../lib/node_api/routes.ts";
import { plural } from "../../lib/text/format.ts";

export interface AdminWarning {
  readonly code: FindingCode;
  readonly text: string;
}

/** A member that answers. `share` is the fraction of all keys that it owns. */
interface Holder extends Pick<NodeStatus, "keys" | "hints" | "movesKeys"> {
  readonly id: NodeId;
  readonly share: number;
}

/** A member lags far behind if it lacks this share of its keys, and at least `LAG_KEYS` keys. */
const LAG_SHARE = 0.1;
const LAG_KEYS = 20;
/**
 * Hashing spreads keys at random, so a member's shortfall of keys counts only from this many
 * standard deviations.
 */
const DEVIATIONS = 6;

/**
 * Warns if the member has far fewer keys than the other members' counts predict, or if the others
 * keep many hints for it. Missed overwrites show only as hints; `admin repair` finds the rest.
 */
export function lagWarnings(member: Holder, all: readonly Holder[]): AdminWarning[] {
  const others = all.filter(({ id, share }) => id !== member.id && share > 0);
  const hints = sum(others.map((other) => other.hints[member.id] ?? 0));
  // A member that is moving keys holds more than its share, and would inflate the estimate of the
  // cluster's keys. If all other members are moving keys, only a lower bound is known, as each of
  // them may hold every key.
  const still = others.filter(({ movesKeys }) => !movesKeys);
  const measured = still.length > 0 ? still : others;
  const held = sum(measured.map(({ keys, hints }) => keys - sum(Object.values(hints))));
  const shares = sum(measured.map(({ share, movesKeys }) => movesKeys ? 1 : share));
  const expected = shares === 0 ? 0 : held * member.share / shares;
  // The last factor widens the deviation: a key that by chance is not on this member is on the
  // others, and so also raises `expected`.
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
