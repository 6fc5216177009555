/**
 * Whether a member may stop. This is judged from the findings that `admin status` prints, so that
 * `admin safe-to-stop` cannot contradict them. `judge` in `findings.ts` gives both.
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
import { predicated, type Situation } from "./situation.ts";
import type { FindingCode } from "./steps.ts";

export interface StopVerdict {
  /** Why it is not safe; empty if it is. */
  readonly reasons: readonly string[];
  /** The findings whose step stops this member in spite of the reasons, as waiting cannot end them. */
  readonly cures: readonly FindingCode[];
}

interface Found {
  readonly code: FindingCode;
  readonly nodes: readonly NodeId[];
}

type Holds = Partial<Record<FindingCode, (nodes: readonly NodeId[]) => string>>;

/** The findings whose step forbids every stop until the operator has acted. */
const BANS: Holds = {
  "store-gone": (nodes) =>
    `${predicated(nodes, CONDITIONS["store-gone"])}: save the keys first, as \`status\` says`,
  "reload-failed": (nodes) =>
    `${predicated(nodes, "has")} found files that cannot work: correct them, and send SIGHUP again`,
};

/** The findings whose step is to wait, and to stop no node meanwhile. */
const WAITS: Holds = {
  "recovering": (nodes) => predicated(nodes, "is recovering"),
  "copying": (nodes) => `the copies of ${listed(nodes)} are being made anew after a removal`,
  "transfer-stalled": (nodes) => `the transfers of ${listed(nodes)} do not move`,
};

/** The findings whose step stops their members, and cannot wait until that is safe. */
const CURES: readonly FindingCode[] = [
  "restoring",
  "ranges-lost",
  "down",
  "refused",
  "withheld",
  "unreachable",
  "copies-refused",
  "ranges-in-doubt",
];

/** The findings whose step restarts their members, and can wait until that is safe. */
const RESTARTS: readonly FindingCode[] = [
  "keys-at-limit",
  "keys-near-limit",
  "restore-name-used",
  "settings-differ",
  "unknown-variable",
];

export function stopVerdict(id: NodeId, found: readonly Found[], it: Situation): StopVerdict {
  const reasonsOf = (holds: Holds): string[] =>
    found.flatMap(({ code, nodes }) => holds[code]?.(nodes) ?? []);
  const bans = reasonsOf(BANS);
  const cures = found.filter(({ code, nodes }) => CURES.includes(code) && nodes.includes(id))
    .map(({ code }) => code);
  // Copies, transfers and hints wait for a member that is out, so its restart cannot wait for them.
  const isAwaited = cures.some((code) => isOutWith(code, id, it));
  const waits = isAwaited
    ? []
    : [...changes(it), ...reasonsOf(WAITS), ...disks(it), ...hints(id, it)];
  const reasons = [...quorums(id, it), ...bans, ...cuts(id, it), ...waits];
  return { reasons, cures: reasons.length > 0 && bans.length === 0 ? cures : [] };
}

/** What a finding adds to its step, if that restarts a member that should not stop yet. */
export function cautionOf({ code, nodes }: Found, found: readonly Found[], it: Situation): string {
  if (!RESTARTS.includes(code) && !CURES.includes(code)) return "";
  for (const id of nodes.filter((id) => it.view.members.get(id))) {
    const { reasons: [reason], cures } = stopVerdict(id, found, it);
    if (reason === undefined || cures.length > 0) continue;
    return `\nIt is not safe to stop ${id} at present: ${reason}.`;
  }
  return "";
}

/** A member that is silent only towards the asker still serves. */
function isOutWith(code: FindingCode, id: NodeId, { view: { members } }: Situation): boolean {
  if (code !== "down") return conditionOf(members.get(id) ?? null) === code as Condition;
  return [...members.values()].some((report) => report?.peers[id]?.up === false);
}

/** A client may ask any member that stays, so the one that needs the most owners counts. */
function quorums(id: NodeId, it: Situation): string[] {
  const { view, asker } = it;
  const [config = asker.config] = othersOf(id, it)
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

/** A disk may be unsettled although its member's finding is a graver one than `recovering`. */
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
    return [`the membership is changing: ${predicated(leaving, "is leaving")}`];
  }
  const rings = new Set([...view.members.values()].flatMap((report) => report?.ringVersion ?? []));
  return rings.size > 1 ? ["the members do not agree on the ring yet"] : [];
}

/** The members that stay and answer. */
function othersOf(id: NodeId, { view: { members } }: Situation): NodeId[] {
  return [...members.keys()].filter((other) => other !== id && members.get(other) !== null);
}

function cuts(id: NodeId, it: Situation): string[] {
  const others = othersOf(id, it);
  const bothWays = others.flatMap((other) => {
    const peers = others.filter((peer) => it.view.members.get(other)?.peers[peer]?.up === false);
    return peers.length > 0 ? `${other} does not reach ${peers.join(", ")}` : [];
  });
  const oneWay = it.oneWayCuts.filter(([other]) => other !== id);
  return [...bothWays, ...oneWay.map(([other, text]) => `${other} warns: ${text}`)];
}

/** A hint is a write that an owner lacks. It matters if that owner stays, or if the hint goes away. */
function hints(id: NodeId, it: Situation): string[] {
  const others = othersOf(id, it);
  return [...it.view.members].flatMap(([holder, report]) =>
    Object.entries(report?.hints ?? {})
      .filter(([owner, count]) => count > 0 && (holder === id || others.includes(owner)))
      .map(([owner, count]) => `${holder} has yet to deliver ${plural(count, "hint")} to ${owner}`)
  );
}
