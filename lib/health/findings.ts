/**
 * Turns the members' reports into the findings that an operator reads.
 *
 * A *finding* describes one problem of the cluster: which requests fail because of it, its cause,
 * and one next step (`steps.ts`). Each problem is reported once, however many members show it, and
 * the gravest comes first. A finding is *grave* if it makes the cluster unhealthy.
 */
import type { NodeId } from "../dynamo/types/ids.ts";
import { formatRanges, formatShare, listed, plural } from "../text/format.ts";
import { costOf } from "./cost.ts";
import { failures, whatWorks } from "./cost_words.ts";
import { type ClusterView, conditionOf, CONDITIONS, type RangeView, shareOf } from "./health.ts";
import { namesOf } from "./losses.ts";
import { otherSideCause } from "./restores.ts";
import { type Asker, clauseAbout, quotes, sentences, Situation } from "./situation.ts";
import { type FindingCode, hasRemovedOwner, STEPS } from "./steps.ts";
import { cautionOf, type StopVerdict, stopVerdict } from "./stopping.ts";

export interface Finding {
  readonly code: FindingCode;
  readonly nodes: readonly NodeId[];
  /** The part of the ring that the problem affects at present, from 0 to 1. */
  readonly share: number;
  readonly text: string;
  /**
   * The next step, in words. Commands are in backticks, and each alternative step begins a new
   * line.
   */
  readonly next: string;
  /** True if the problem makes the cluster unhealthy; false if the finding is only a warning. */
  readonly grave: boolean;
}

/** The conclusions that `admin status` and `admin safe-to-stop` draw from one set of reports. */
export interface Judgement {
  readonly findings: Finding[];
  readonly onStopping: (id: NodeId) => StopVerdict;
}

/** A finding whose next step has not been chosen yet. */
type Diagnosis = Omit<Finding, "next">;

const ORDER = Object.keys(STEPS) as FindingCode[];
/**
 * The codes that are listed first even if they affect no requests yet, because following the step
 * of another finding before them could lose data.
 */
const URGENT = ORDER.slice(0, ORDER.indexOf("ranges-lost"));
/**
 * The codes of members' warnings that become findings unchanged, and make the cluster unhealthy.
 */
const GRAVE: readonly FindingCode[] = ["other-cluster", "transfer-stalled"];
/** The codes of members' warnings that become findings unchanged, and leave the cluster healthy. */
const NOT_GRAVE = ORDER.slice(ORDER.indexOf("certificate-expired"));

/**
 * Returns the findings, the gravest first. The cluster is healthy if no finding is grave, and any
 * one disk may then be replaced. Healthy means all of this:
 *
 * - No loss of acknowledged writes is possible, and the ranges of removed nodes have been copied again.
 * - Every member serves with all its data, and reaches the other members.
 * - No transfer is stalled, and no member is in contact with a second cluster.
 */
export function findingsOf(view: ClusterView, asker: Asker): Finding[] {
  return judge(view, asker).findings;
}

export function judge(view: ClusterView, asker: Asker): Judgement {
  const situation = new Situation(view, asker);
  const diagnoses = [...losses(situation), ...outages(situation), ...warnings(situation)]
    .sort((a, b) => rankOf(a) - rankOf(b));
  const steps = diagnoses.map(({ code, nodes }) => STEPS[code](nodes, situation));
  const findings = diagnoses.map((each, i) => {
    const next = steps[i] as string;
    // A step that an earlier finding has given already is not repeated.
    const first = next.startsWith("First fix") ? i : steps.indexOf(next);
    if (first !== i) return { ...each, next: `As for ${diagnoses[first]?.code}.` };
    return { ...each, next: next + cautionOf(each, diagnoses, situation) };
  });
  return { findings, onStopping: (id) => stopVerdict(id, diagnoses, situation) };
}

/**
 * Returns a finding's place in the output. Grave findings that affect requests or are urgent come
 * first, then the other grave findings, and then the warnings. `ORDER` sorts each of these groups.
 */
function rankOf({ code, grave, share }: Diagnosis): number {
  const place = ORDER.indexOf(code);
  if (!grave) return 2 * ORDER.length + place;
  return share > 0 || URGENT.includes(code) ? place : ORDER.length + place;
}

/**
 * Returns whether findings with this code are grave, for the manual's table. `too-few-members` is
 * grave only if requests fail. A certificate that is out of date is grave only if it keeps the
 * member from answering.
 */
export function gravityOf(code: FindingCode): "always" | "sometimes" | "never" {
  if (code === "too-few-members") return "sometimes";
  if (!NOT_GRAVE.includes(code)) return "always";
  return code in SILENCES ? "sometimes" : "never";
}

/** The only finding that can be made if no member answers at all. */
export const NO_ANSWER: Finding = {
  code: "down",
  nodes: [],
  share: 1,
  text: "no member answers at the given addresses.",
  next: "Give --url another member. If all are down, start them on their own disks. If one " +
    "refuses to start, do what its log says.",
  grave: true,
};

/**
 * True if no finding is grave. The simulator calls this often, so the members' conditions are
 * checked first: any condition is grave, and checking one builds no text.
 */
export function isHealthy(view: ClusterView, asker: Asker): boolean {
  return [...view.members.values()].every((report) => conditionOf(report) === null) &&
    !findingsOf(view, asker).some(({ grave }) => grave);
}

function losses({ losses: { lost, doubtful, missing } }: Situation): Diagnosis[] {
  const extent = ({ starts, share }: typeof doubtful, state: string): string =>
    `${formatShare(share)} of the keys (${plural(starts.length, "range")}) are ${state}`;
  const disks = `the disks of ${namesOf(missing)} are missing`;
  const nodes = [...new Set(missing.map(({ id }) => id))];
  const isLost = lost.starts.length > 0;
  return present(
    isLost && {
      code: "ranges-lost",
      nodes: nodes.length > 0 ? nodes : lost.waitingFor,
      share: lost.share,
      text: `${extent(lost, "lost")}, because ` +
        `${nodes.length > 0 ? disks : "no owner has a disk that ever held them"}. A get that ` +
        "finds nothing there fails, and nothing is reaped.",
      grave: true,
    },
    doubtful.starts.length > 0 && {
      code: "ranges-in-doubt",
      nodes,
      share: doubtful.share,
      text: `${extent(doubtful, "in doubt")}, because ` +
        `${isLost ? "some of those disks also held them" : disks}. Acknowledged writes may be ` +
        "only there, so a get may find an older value, and fails if it finds " +
        `none.${isLost ? "" : " Until this ends, nothing is reaped."}`,
      grave: true,
    },
    !isLost && doubtful.starts.length === 0 && nodes.length > 0 && {
      code: "loss-possible",
      nodes,
      share: 0,
      text: `acknowledged writes of any key may be lost, because ${disks}. A sloppy write may ` +
        "be only there. Until this ends, nothing is reaped.",
      grave: true,
    },
  );
}

function ownedBy(nodes: readonly NodeId[], { ranges }: ClusterView): RangeView[] {
  return ranges.filter(({ primaries }) => primaries.some((id) => nodes.includes(id)));
}

/**
 * Returns the findings about members that cannot serve. Each range in which requests fail is
 * counted in one finding only, that of its first cause.
 */
function outages(situation: Situation): Diagnosis[] {
  const { view, asker: { config } } = situation;
  const causes = [...conditions(situation), ...shortages(situation)];
  const others = [...cuts(situation), ...keyLimits(situation)];
  if (causes.length === 0) return others;
  const all = costOf(view, config);
  const reported = new Set<RangeView>();
  const isAlone = others.length === 0 && situation.losses.lost.starts.length === 0 &&
    situation.membersIn("claimed").length === 0 &&
    situation.membersIn(null, "recovering", "copies-refused").length > 0;
  const found = causes.map(({ code, nodes, cause, details }, i): Diagnosis => {
    // The last cause takes all remaining ranges: a range whose own owners are well can still
    // fail because the cluster has too few stand-ins or members.
    const isOwn = (range: RangeView): boolean =>
      !reported.has(range) &&
      (i === causes.length - 1 || range.primaries.some((id) => nodes.includes(id)));
    const gets = all.unreadable.filter(isOwn);
    const puts = all.unwritable.filter(isOwn);
    const failing = [...new Set([...gets, ...puts])];
    for (const range of failing) reported.add(range);
    // A claimed member still receives requests for its keys, and those requests fail whatever
    // their quorum is.
    const exposed = code === "claimed" ? ownedBy(nodes, view) : [];
    const cost = failures(gets, puts, "cannot") || exposed.length > 0 &&
        `requests can fail for ${formatShare(shareOf(exposed))} of the keys`;
    // A member that is too old gives no report, but its peers may not be able to tell, and use it.
    const text = sentences(
      cost && code !== "too-old" ? `${cost}, because ${cause}.` : `${cause}.`,
      i === 0 && whatWorks(all, isAlone, situation),
      ...details,
    );
    const grave = code !== "too-few-members" || failing.length > 0;
    return { code, nodes, share: shareOf(failing.length > 0 ? failing : exposed), text, grave };
  });
  return [...found, ...others];
}

/** A reason why some members do not serve, before the ranges that it affects are known. */
interface Cause extends Pick<Diagnosis, "code" | "nodes"> {
  /** The cause as a clause that can follow "because", without a full stop. */
  readonly cause: string;
  readonly details: readonly (string | false)[];
}

/**
 * For a member's condition, the codes of the warnings that its finding quotes. A condition that is
 * not listed quotes the warnings with its own code.
 */
const EVIDENCE: Partial<Record<FindingCode, readonly string[]>> = {
  refused: ["peer-unreachable"],
  withheld: ["not-ready"],
  recovering: [],
};

/**
 * The reasons why a member gives no report although a node runs at its address. Each completes a
 * sentence that begins with the member's id.
 */
const SILENCES = {
  "displaced": "has a node of another cluster at its address",
  "waiting": "is waiting for its cluster with an empty store",
  "too-old": "is too old for this release",
  "certificate-expired": "has an expired certificate",
  "certificate-not-yet-valid": "has a certificate that is not valid yet",
} as const;
const PREDICATES = Object.entries({ ...SILENCES, ...CONDITIONS }) as [FindingCode, string][];

/** Returns a cause for each condition that some members are in, with those members. */
function conditions(situation: Situation): Cause[] {
  const { members } = situation.view;
  const lost = new Set(situation.losses.lost.starts);
  const codeOf = (id: NodeId): FindingCode | null => {
    const report = members.get(id) ?? null;
    if (report === null) return situation.asker.silences?.get(id)?.code ?? "down";
    // A member is behind if it has yet to copy ranges that their other owners have, or to find out
    // whether its earlier disk was missing together with others.
    const { neverComplete = [], ranges, unchecked = [] } = report.recovery;
    const isBehind = ranges > 0 || neverComplete.some((start) => !lost.has(start)) ||
      unchecked.includes(id);
    return conditionOf(report) ?? (isBehind ? "recovering" : null);
  };
  const coded = [...members.keys()].map((id) => [id, codeOf(id)] as const);
  return PREDICATES.flatMap(([code, predicate]) => {
    const nodes = coded.filter(([, own]) => own === code).map(([id]) => id);
    if (nodes.length === 0) return [];
    const unaware = nodes.filter((id) => code === "not-ready" && members.get(id)?.ready);
    const details = [
      ...silence(nodes.filter((id) => !members.get(id)), situation),
      ...quotes([
        ...situation.warnings(EVIDENCE[code] ?? [code], nodes),
        ...code === "restoring" ? nodes.map((id) => [id, awaitedBy(id, situation)] as const) : [],
        ...unaware.map((id) => [id, "it does not take itself for a member"] as const),
      ]),
      code === "recovering" && progress(nodes, situation),
      code === "copies-refused" &&
      "A full member fails puts and gets only for keys that it does not have.",
    ];
    return [{ code, nodes, cause: clauseAbout(nodes, predicate), details }];
  });
}

/** Returns whom a member waits for in a restore, in words that the finding quotes. */
function awaitedBy(id: NodeId, { view }: Situation): string {
  const { restoring, waitingFor = [], otherSide } = view.members.get(id)?.recovery ?? {};
  if (otherSide !== undefined) return otherSideCause(otherSide);
  const who = waitingFor.length === 0 ? "every member has" : clauseAbout(waitingFor, "has not");
  const mismatched = waitingFor.filter((each) =>
    view.members.get(each)?.recovery.restoring === restoring
  );
  const why = mismatched.length === 0
    ? ""
    : `. ${clauseAbout(mismatched, "has")} the name, but cannot be called`;
  return `${who} come ${why ? "for the restore" : "with --restored"} ${restoring}${why}`;
}

/** Returns the sentences that say why members do not answer, and whether their peers reach them. */
function silence(nodes: readonly NodeId[], { view, asker }: Situation): (string | false)[] {
  const reports = [...view.members.values()].flatMap((report) => report ?? []);
  const heard = nodes.filter((id) => asker.silences?.get(id)?.code !== "too-old")
    .filter((id) => reports.every(({ peers }) => peers[id]?.up === true));
  return [
    ...quotes(nodes.flatMap((id) => {
      const reason = asker.silences?.get(id)?.reason;
      return reason === undefined ? [] : [[id, reason] as const];
    })),
    heard.length > 0 && reports.length > 0 &&
    `The members still count ${listed(heard)} as up: if that lasts, only the way from here is ` +
      "cut, and clients lose nothing.",
  ];
}

function progress(nodes: readonly NodeId[], { view }: Situation): string | false {
  const states = nodes.flatMap((id) => view.members.get(id)?.recovery ?? []);
  const left = states.reduce((sum, { ranges }) => sum + ranges, 0);
  const awaited = [...new Set(states.flatMap(({ waitingFor }) => waitingFor))].sort();
  return sentences(
    left > 0 && `Still to be copied: ${plural(left, "range")}.`,
    awaited.length > 0 && `That waits for ${listed(awaited)}.`,
  );
}

/**
 * Returns the causes for which ranges have fewer than N owners: a member was removed, or the
 * cluster has fewer than N members.
 */
function shortages(situation: Situation): Cause[] {
  const { view: { ranges, members }, asker: { config: { n } } } = situation;
  const lost = new Set(situation.losses.lost.starts);
  const short = ranges.filter(({ start, primaries }) =>
    !lost.has(start) && hasRemovedOwner(primaries, situation)
  );
  const removed = [
    ...new Set([
      ...short.flatMap(({ primaries }) => primaries),
      ...[...members.values()].flatMap((report) => report?.recovery.unchecked ?? []),
    ]),
  ].filter((id) => !members.has(id)).sort();
  return present<Cause>(
    removed.length > 0 && {
      code: "copying",
      nodes: removed,
      cause: `the copies of ${listed(removed)} are being made anew after a removal`,
      details: [
        short.length > 0
          ? `Left: ${formatRanges({ ranges: short.length, share: shareOf(short) })}.`
          : "That ends when every member has confirmed that it has kept its own disk.",
      ],
    },
    members.size < n && {
      code: "too-few-members",
      nodes: [],
      cause: `N is ${n}, but the cluster has only ${plural(members.size, "member")}`,
      details: [],
    },
  );
}

/**
 * Returns the finding about members that do not reach each other. Which requests fail depends on
 * the member that a client asks, so the finding reports the worst member.
 */
function cuts(situation: Situation): Diagnosis[] {
  const { view, asker: { config }, oneWayCuts } = situation;
  const reported = [...situation.cuts].map(([id, peers]) =>
    [id, `it does not reach ${listed(peers)}`] as const
  );
  const nodes = [...new Set([...reported, ...oneWayCuts].map(([id]) => id))];
  if (nodes.length === 0) return [];
  const without = costOf(view, config);
  const [worst] = [...situation.cuts].map(([id, peers]) => {
    const cost = costOf(view, config, (peer) => !peers.includes(peer));
    const gets = cost.unreadable.filter((range) => !without.unreadable.includes(range));
    const puts = cost.unwritable.filter((range) => !without.unwritable.includes(range));
    return { id, share: shareOf([...new Set([...gets, ...puts])]), gets, puts };
  }).sort((a, b) => b.share - a.share);
  const cost = worst?.share &&
    `through ${worst.id}, ${failures(worst.gets, worst.puts, "may not")}`;
  const text = sentences(
    `${cost ? `${cost}, because ` : ""}some members do not reach each other.`,
    ...quotes([...oneWayCuts, ...reported]),
  );
  return [{ code: "cut-off", nodes, share: worst?.share ?? 0, text, grave: true }];
}

function keyLimits(situation: Situation): Diagnosis[] {
  const reported = situation.warnings(["keys-at-limit"]);
  if (reported.length === 0) return [];
  const nodes = reported.map(([id]) => id);
  const share = shareOf(ownedBy(nodes, situation.view));
  const text = sentences(
    `in ${formatShare(share)} of the ring, puts of new keys may be refused, because ` +
      `${clauseAbout(nodes, "has reached its limit")}.`,
    ...quotes(reported),
  );
  return [{ code: "keys-at-limit", nodes, share, text, grave: true }];
}

function warnings(situation: Situation): Diagnosis[] {
  // Some warnings only follow from a graver finding about the same member, and are left out. For
  // example, a member that owns lost ranges also lags.
  const explained: Partial<Record<FindingCode, readonly NodeId[]>> = {
    "other-cluster": situation.membersIn("claimed"),
    "secret-refused": situation.membersIn("refused"),
    "lagging": situation.losses.lost.waitingFor,
  };
  return [...GRAVE, ...NOT_GRAVE].flatMap((code) => {
    const reported = situation.warnings([code]).filter(([id]) => !explained[code]?.includes(id));
    if (reported.length === 0) return [];
    const nodes = [...new Set(reported.map(([id]) => id))];
    const text = sentences(...quotes(reported));
    return [{ code, nodes, share: 0, text, grave: GRAVE.includes(code) }];
  });
}

function present<T = Diagnosis>(...all: readonly (NoInfer<T> | false)[]): T[] {
  return all.filter((each): each is T => each !== false);
}
