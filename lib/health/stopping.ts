/**
 * Decides whether a member is safe to stop. The verdict is derived from the findings that `admin
 * status` prints, so that `admin safe-to-stop` cannot contradict them. `judge` in `findings.ts`
 * returns both the findings and the verdict.
 */
import type { NodeId } from "../dynamo/types/ids.ts";
import { formatShare, listed, plural } from "../text/format.ts";
import {
  type Condition,
  conditionOf,
  CONDITIONS,
  ownersNeeded,
  shortfallWithout,
} from "./health.ts";
import { clauseAbout, type Situation } from "./situation.ts";
import type { FindingCode } from "./steps.ts";

export interface StopVerdict {
  /** The reasons why the member is not safe to stop; empty if it is safe. */
  readonly reasons: readonly string[];
  /**
   * The findings whose step is to restart this member in spite of `reasons`, because waiting would
   * never end those reasons.
   */
  readonly cures: readonly FindingCode[];
}

interface Found {
  readonly code: FindingCode;
  readonly nodes: readonly NodeId[];
}

/** For each code of a finding that forbids a stop, a function that words the reason. */
type StopReasons = Partial<Record<FindingCode, (nodes: readonly NodeId[]) => string>>;

/** The findings that forbid stopping any member until the operator has carried out their step. */
const BANS: StopReasons = {
  "store-gone": (nodes) =>
    `${clauseAbout(nodes, CONDITIONS["store-gone"])}: save the keys first, as \`status\` says`,
  "reload-failed": (nodes) =>
    `${clauseAbout(nodes, "has")} found files that cannot work: ` +
    "correct them, and send SIGHUP again",
};

/** The findings whose step is to wait, and to stop no node meanwhile. */
const WAITS: StopReasons = {
  "recovering": (nodes) => clauseAbout(nodes, "is recovering"),
  "copying": (nodes) => `the copies of ${listed(nodes)} are being made anew after a removal`,
  "transfer-stalled": (nodes) => `the transfers of ${listed(nodes)} do not move`,
};

/**
 * The findings whose step restarts the affected members, and cannot wait until that restart is
 * safe.
 */
const CURES: readonly FindingCode[] = [
  "restoring",
  "ranges-lost",
  "down",
  "refused",
  "withheld",
  "unreachable",
  "copies-refused",
  "ranges-in-doubt",
  "loss-possible",
];

/**
 * The findings whose step restarts the affected members, and can wait until that restart is safe.
 */
const RESTARTS: readonly FindingCode[] = [
  "keys-at-limit",
  "keys-near-limit",
  "restore-name-used",
  "clock-differs",
  "settings-differ",
  "unknown-variable",
];

export function stopVerdict(
  id: NodeId,
  found: readonly Found[],
  situation: Situation,
): StopVerdict {
  const reasonsOf = (reasonsByCode: StopReasons): string[] =>
    found.flatMap(({ code, nodes }) => reasonsByCode[code]?.(nodes) ?? []);
  const bans = reasonsOf(BANS);
  const cures = found.filter(({ code, nodes }) => CURES.includes(code) && nodes.includes(id))
    .map(({ code }) => code);
  // Copying, transfers and hints all wait for a member that is out of service, so that member's
  // restart must not wait for them.
  const isAwaited = cures.some((code) => isOutOfService(code, id, situation));
  const waits = isAwaited
    ? []
    : [...changes(situation), ...reasonsOf(WAITS), ...disks(situation), ...hints(id, situation)];
  const reasons = [...quorums(id, situation), ...bans, ...cuts(id, situation), ...waits];
  return { reasons, cures: reasons.length > 0 && bans.length === 0 ? cures : [] };
}

/**
 * Returns the sentence to append to a finding's step if the step restarts a member that is not safe
 * to stop yet, and otherwise "".
 */
export function cautionOf(
  { code, nodes }: Found,
  found: readonly Found[],
  situation: Situation,
): string {
  if (!RESTARTS.includes(code) && !CURES.includes(code)) return "";
  for (const id of nodes.filter((id) => situation.view.members.get(id))) {
    const { reasons: [reason], cures } = stopVerdict(id, found, situation);
    if (reason === undefined || cures.length > 0) continue;
    return `\nIt is not safe to stop ${id} at present: ${reason}.`;
  }
  return "";
}

/**
 * True if the member is really out of service for the cause that `code` names. A member that only
 * the asker cannot reach has the finding `down`, but still serves its peers.
 */
function isOutOfService(code: FindingCode, id: NodeId, { view: { members } }: Situation): boolean {
  if (code !== "down") return conditionOf(members.get(id) ?? null) === code as Condition;
  return [...members.values()].some((report) => report?.peers[id]?.up === false);
}

/**
 * Returns a reason if some range would lack its quorums without the member. A client may ask any
 * member that keeps running, so the highest quorums among those members apply.
 */
function quorums(id: NodeId, situation: Situation): string[] {
  const { view, asker } = situation;
  const [config = asker.config] = othersOf(id, situation)
    .map((other) => view.members.get(other)?.config ?? asker.config)
    .sort((a, b) => ownersNeeded(b) - ownersNeeded(a));
  const shortfall = shortfallWithout(id, view, config);
  if (shortfall === null) return [];
  const { needed, share, causes } = shortfall;
  const why = causes.length > 0 ? `, as ${causes.join(" and ")}` : "";
  return [
    `${formatShare(share)} of the keys would have fewer than the ${plural(needed, "owner")} that ` +
    `R=${config.r} and W=${config.w} need${why}`,
  ];
}

/**
 * Returns a reason for each disk that is not known to be complete. The finding `recovering` does
 * not cover all such disks, because a member with a graver condition gets only the graver finding.
 */
function disks({ view }: Situation): string[] {
  return [...view.members].flatMap(([id, report]) => {
    const { status = "settled", waitingFor = [] } = report?.recovery ?? {};
    if (status === "settled") return [];
    return `the disk of ${id} is ${status}: it waits for ${waitingFor.join(", ")}`;
  });
}

function changes({ view, asker: { transfersLeft = 0, leaving = [] } }: Situation): string[] {
  if (transfersLeft > 0) {
    return [`the membership is changing: ${plural(transfersLeft, "transfer")} left`];
  }
  if (leaving.length > 0) {
    return [`the membership is changing: ${clauseAbout(leaving, "is leaving")}`];
  }
  const rings = new Set([...view.members.values()].flatMap((report) => report?.ringVersion ?? []));
  return rings.size > 1 ? ["the members do not agree on the ring yet"] : [];
}

/** Returns the members other than `id` that have answered. */
function othersOf(id: NodeId, { view: { members } }: Situation): NodeId[] {
  return [...members.keys()].filter((other) => other !== id && members.get(other) !== null);
}

function cuts(id: NodeId, situation: Situation): string[] {
  const others = othersOf(id, situation);
  const bothWays = others.flatMap((other) => {
    const peers = others.filter((peer) =>
      situation.view.members.get(other)?.peers[peer]?.up === false
    );
    return peers.length > 0 ? `${other} does not reach ${peers.join(", ")}` : [];
  });
  const oneWay = situation.oneWayCuts.filter(([other]) => other !== id);
  return [...bothWays, ...oneWay.map(([other, text]) => `${other} warns: ${text}`)];
}

/**
 * Returns a reason for each group of undelivered hints that the stop would put at risk. A hint is a
 * write that an owner lacks. It matters if that owner keeps serving without the write, or if the
 * stopping member holds the hint.
 */
function hints(id: NodeId, situation: Situation): string[] {
  const others = othersOf(id, situation);
  return [...situation.view.members].flatMap(([holder, report]) =>
    Object.entries(report?.hints ?? {})
      .filter(([owner, count]) => count > 0 && (holder === id || others.includes(owner)))
      .map(([owner, count]) => `${holder} has yet to deliver ${plural(count, "hint")} to ${owner}`)
  );
}
