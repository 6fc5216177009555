/**
 * Works out what a membership change would do before it is committed: which tokens and ranges
 * change owners, and how even the nodes' shares are before and after (SOSP 2007, section 4.9).
 */
import { joinRing } from "../ring/initial_ring.ts";
import { givePartitions } from "../ring/rebalance.ts";
import { Ring } from "../ring/ring.ts";
import type { Position } from "../ring/position.ts";
import type { RingMember, Token } from "../ring/ring_state.ts";
import type { NodeId } from "../types/ids.ts";
import { UNKNOWN_DIRECTORY } from "../types/life.ts";
import type {
  MembershipAct,
  MembershipPlan,
  Newcomer,
  NodeShare,
  RangeMove,
} from "../types/membership_plan.ts";
import { type Random, randomFrom } from "../types/random.ts";
import { compareText } from "../util/compare.ts";
import { fingerprintOfAll } from "../util/fingerprint.ts";
import { epochsForNewLife } from "./epochs.ts";
import { type Membership, ringMemberOf } from "./membership.ts";
import type { MemberEntry, MembershipState } from "./membership_state.ts";

/** A plan for a membership change, and the entries that a commit of the plan merges. */
export interface Draft {
  readonly plan: MembershipPlan;
  readonly change: MembershipState;
  /** The membership's `planVersion` at planning time. A commit is refused if that has changed. */
  readonly basis: string;
}

/**
 * With at least this many former members, a node with a new id cannot join. The entry of each
 * former member is kept for ever, and takes about 150 bytes.
 */
export const FORMER_MEMBERS_MAX = 1_000;
/** A node id cannot join again once at least this many of its data directories were removed. */
export const REMOVALS_MAX = 16;

/** Thrown for an impossible membership change. The message is for the operator who asked for it. */
export class ActError extends Error {
  override name = "ActError";
}

interface Around {
  readonly membership: Membership;
  readonly n: number;
  readonly tokensPerNode: number;
  /** The larger of R and W. At least this many members must remain after a leave or a removal. */
  readonly quorum: number;
  readonly isUp: (node: NodeId) => boolean;
  /** True if the node is known to be refilling its disk. */
  readonly isRecovering: (node: NodeId) => boolean;
  /** Returns the id of the data directory that gossip last reported for the node. */
  readonly dataIdOf: (node: NodeId) => string | undefined;
}

/**
 * Works out what a membership change would do. All members that know the same ring plan the same
 * moves, so a dry run shows what a later commit does. Throws {@link ActError} with the reason if
 * the change is not possible.
 */
export function draftOf(act: MembershipAct, planId: string, around: Around): Draft {
  const { membership, n } = around;
  requireSense(act, around);
  const now = membership.ring;
  const tokens = tokensAfter(act, around);
  const entries = entriesOf(act, around, tokens);
  const members = membersAfter(membership, entries);
  const { segments: _, ...planned } = now.state;
  const after = new Ring({ ...planned, tokens, members }, n);
  const lost = act.kind === "remove" ? lastOwnedBy(act.node, around) : [];
  const share = lost.reduce((sum, range) => sum + now.shareOf(range), 0);
  return {
    plan: {
      planId,
      act,
      moves: movesBetween(now, after),
      ...(lost.length === 0 ? {} : { lost: { ranges: lost.length, share } }),
      balance: { before: sharesOf(now), after: sharesOf(after) },
    },
    change: { members: entries, tokens: changedPartitions(tokens, membership), registers: [] },
    basis: membership.planVersion,
  };
}

// Validation --------------------------------------------------------------------------------------

function requireSense(act: MembershipAct, around: Around): void {
  const { membership, isUp, quorum } = around;
  if (act.kind === "join") requireNewcomer(act, membership);
  else {
    const memberStatus = membership.memberStatus(act.node);
    // A node whose membership status is `left` may still own ranges, and can then be removed or
    // replaced: see `MembershipActs.stayUntilDone`.
    const holdsData = memberStatus === "leaving" ||
      (memberStatus === "left" && membership.ring.rangesOf(act.node).length > 0);
    if (memberStatus !== "member" && !(holdsData && act.kind !== "leave")) {
      throw new ActError(
        `${cannot(act.kind, act.node)} as it is ${
          memberStatus === null
            ? "no member"
            : memberStatus === "leaving"
            ? "leaving already"
            : memberStatus
        }; members are ${active(membership).join(", ")}`,
      );
    }
  }
  if (act.kind === "remove" || act.kind === "replace") {
    if (isUp(act.node)) {
      throw new ActError(
        `${cannot(act.kind, act.node)} as it is alive: let it leave, or stop it first`,
      );
    }
    if (!("force" in act)) requireSurvivors(act.kind, act.node, around);
  }
  if (act.kind === "replace") requireNewcomer(act, membership);
  if (act.kind === "leave" || act.kind === "remove") {
    const left = membership.staying().filter((id) => id !== act.node);
    if (left.length < quorum) {
      throw new ActError(
        `${cannot(act.kind, act.node)} as requests need ${quorum} nodes and ${left.length} ` +
          "would be left: let another node join first",
      );
    }
    const { partitioning, tokens } = membership.ring.state;
    if (partitioning !== "equal-partitions" && tokens.every(({ owner }) => owner === act.node)) {
      throw new ActError(
        `${cannot(act.kind, act.node)} as no other member has tokens yet: try again in a moment, ` +
          `while ${left.join(" or ")} is running`,
      );
    }
  }
}

function requireNewcomer({ member, dataId, condition }: Newcomer, membership: Membership): void {
  const known = membership.entry(member.id);
  requireMemory(member.id, known, membership);
  if (
    known !== undefined && (known.memberStatus === "member" || known.memberStatus === "leaving")
  ) {
    throw new ActError(
      `Cannot let '${member.id}' join as a node with this id is ${
        known.memberStatus === "member" ? "a member" : "leaving"
      } already, at ${known.member.url}`,
    );
  }
  const holder = membership.entries().find((entry) =>
    entry.member.url === member.url && membership.isActive(entry.member.id)
  );
  if (holder !== undefined) {
    throw new ActError(
      `Cannot let '${member.id}' join from ${member.url} as '${holder.member.id}' has that address`,
    );
  }
  // The list of a removed node's banned data directories may be incomplete. So a removed node is
  // also refused with any directory whose saved `condition` shows that it once belonged to a
  // member.
  const isOld = known?.memberStatus === "removed" && condition !== undefined;
  if (isOld || (dataId !== undefined && known?.removedData?.includes(dataId) === true)) {
    throw new ActError(
      `Cannot let '${member.id}' join with the data that it was removed with, which may hold what ` +
        "was deleted since: give it an empty data directory",
    );
  }
}

/**
 * Throws if a join would exceed what the membership may remember. The entries of former members are
 * kept for ever, or a node that was away for long could spread their old entries again. So a
 * cluster with too many former members admits only nodes that reuse a former member's id.
 */
function requireMemory(id: NodeId, known: MemberEntry | undefined, membership: Membership): void {
  const removed = known?.removedData ?? [];
  if (removed.length >= REMOVALS_MAX) {
    throw new ActError(
      `Cannot let '${id}' join as a node with this id was removed ${removed.length} times, and at most ` +
        `${REMOVALS_MAX} of its data directories are remembered: give it another id`,
    );
  }
  if (known !== undefined) return;
  const former = membership.entries().filter((entry) => !membership.isActive(entry.member.id));
  if (former.length < FORMER_MEMBERS_MAX) return;
  throw new ActError(
    `Cannot let '${id}' join as the cluster has ${former.length} former members, and at most ` +
      `${FORMER_MEMBERS_MAX} are remembered: give it the id of one, such as ` +
      `'${former.at(-1)?.member.id}'`,
  );
}

/**
 * Returns the node's ranges in which every other owner was removed or is recovering. A recovering
 * owner does not count as a survivor, because it may be waiting to copy the range from this node.
 */
function lastOwnedBy(node: NodeId, { membership, isRecovering }: Around): number[] {
  const { ring } = membership;
  return ring.rangesOf(node).filter((range) =>
    ring.primaries(range).every((id) => id === node || membership.isGone(id) || isRecovering(id))
  );
}

function requireSurvivors(kind: "remove" | "replace", node: NodeId, around: Around): void {
  const { length } = lastOwnedBy(node, around);
  if (length === 0) return;
  throw new ActError(
    `${cannot(kind, node)} as it is the last owner of the data in ${length} ranges: start it ` +
      "again, and let it leave. If its disk is gone for good, remove it with --force: then " +
      "these ranges are lost",
  );
}

function active(membership: Membership): NodeId[] {
  return membership.entries().map((entry) => entry.member.id).filter((id) =>
    membership.isActive(id)
  );
}

function cannot(kind: "leave" | "remove" | "replace", node: NodeId): string {
  return kind === "leave" ? `Cannot let '${node}' leave` : `Cannot ${kind} '${node}'`;
}

// Changes -----------------------------------------------------------------------------------------

function entriesOf(
  act: MembershipAct,
  { membership, dataIdOf }: Around,
  tokens: readonly Token[],
): MemberEntry[] {
  const next = (id: NodeId) => (membership.entry(id)?.version ?? 0) + 1;
  const entries: MemberEntry[] = [];
  if (act.kind !== "join") {
    const known = membership.entry(act.node) as MemberEntry;
    const removedData = removedDataAfter(known, dataIdOf(act.node));
    const { tokens: _, ...rest } = known;
    const gone = act.kind === "leave"
      ? { ...rest, memberStatus: "leaving" as const }
      : { ...rest, memberStatus: "removed" as const, removedData };
    entries.push({ ...gone, version: next(act.node) });
  }
  if (act.kind === "join" || act.kind === "replace") {
    const member = act.dataId === undefined ? act.member : { ...act.member, dataId: act.dataId };
    const former = membership.entry(member.id);
    const removedData = former?.removedData;
    const entry = {
      member,
      memberStatus: "member" as const,
      version: next(member.id),
      ...drawnBy(member.id, tokens, membership),
      ...(former === undefined ? {} : { epochsFrom: epochsForNewLife(membership) }),
    };
    entries.push(removedData === undefined ? entry : { ...entry, removedData });
  }
  return entries;
}

/** Returns a membership entry's `tokens` field. Under `equal-partitions`, entries have none. */
function drawnBy(
  id: NodeId,
  tokens: readonly Token[],
  { ring }: Membership,
): { readonly tokens?: readonly Position[] } {
  if (ring.state.partitioning === "equal-partitions") return {};
  return { tokens: tokens.filter(({ owner }) => owner === id).map(({ position }) => position) };
}

/**
 * Returns a node's `removedData` after its removal. The removal bans the data directory in the
 * node's membership entry, and also the one that gossip last `reported`, because the entry may not
 * name the node's new directory yet. If there is no directory to add, a placeholder is added: only
 * a longer list lets the removal win over concurrent changes of the entry (`isNewer`).
 */
function removedDataAfter(
  { member, removedData = [] }: MemberEntry,
  reported: string | undefined,
): string[] {
  const added = [...new Set([member.dataId, reported])]
    .flatMap((dataId) => dataId === undefined || removedData.includes(dataId) ? [] : [dataId]);
  return [...removedData, ...added.length === 0 ? [UNKNOWN_DIRECTORY] : added];
}

function membersAfter(membership: Membership, changes: readonly MemberEntry[]): RingMember[] {
  const entries = new Map(membership.entries().map((entry) => [entry.member.id, entry]));
  for (const change of changes) entries.set(change.member.id, change);
  return [...entries.values()].filter(({ memberStatus }) => memberStatus === "member")
    .map(({ member }) => ringMemberOf(member))
    .toSorted((a, b) => compareText(a.id, b.id));
}

function tokensAfter(act: MembershipAct, { membership, tokensPerNode }: Around): readonly Token[] {
  const { partitioning, members, tokens } = membership.ring.state;
  switch (act.kind) {
    case "join":
      return tokensWith(ringMemberOf(act.member), membership, tokensPerNode);
    case "replace":
      return tokens.map((token) =>
        token.owner === act.node
          ? { ...token, owner: act.member.id, epoch: token.epoch + 1 }
          : token
      );
    case "leave":
    case "remove":
      return partitioning === "equal-partitions"
        ? tokensFor(members.filter(({ id }) => id !== act.node), membership)
        : tokens.filter(({ owner }) => owner !== act.node);
  }
}

/** Returns all tokens of the ring after a member without tokens has taken its share. */
function tokensWith(member: RingMember, { ring }: Membership, count: number): readonly Token[] {
  const members = ring.state.members.filter(({ id }) => id !== member.id);
  return joinRing({ ...ring.state, members }, member, count, diceOf(ring, member.id), ring.n)
    .tokens;
}

/** Returns all partitions, after the `staying` members have taken over those of other nodes. */
function tokensFor(staying: readonly RingMember[], { ring }: Membership): Token[] {
  return givePartitions(ring.state, staying, ring.n, diceOf(ring, ""));
}

/**
 * Returns the random generator for a plan. Its seed is the ring's tokens and the newcomer's id, so
 * members with the same ring draw alike for one newcomer, and differently for different newcomers.
 */
export function diceOf(ring: Ring, newcomer: NodeId): Random {
  return randomFrom(`${fingerprintOfAll(ring.state.tokens)} ${newcomer}`);
}

/**
 * Returns a change that repairs the tokens, usually after concurrent membership changes. For
 * example, one plan may give a partition to n3 while another plan lets n3 leave. The change gives
 * such partitions to members that stay. Otherwise it gives tokens to one member that has none. That
 * also relieves a leaving or former member of random tokens, which it holds only while no staying
 * member has any (`planned_tokens.ts`). Call this only while `Membership.isSound` is false.
 */
export function amendment(membership: Membership, tokensPerNode: number): MembershipState {
  const hasStrayPartitions = membership.ring.state.partitioning === "equal-partitions" &&
    membership.orphans().length > 0;
  if (!hasStrayPartitions) return placeEmptyHanded(membership, tokensPerNode);
  const after = tokensFor(membership.ring.state.members, membership);
  return { members: [], tokens: changedPartitions(after, membership), registers: [] };
}

function placeEmptyHanded(membership: Membership, tokensPerNode: number): MembershipState {
  const member = membership.emptyHanded as RingMember;
  const after = tokensWith(member, membership, tokensPerNode);
  if (membership.ring.state.partitioning === "equal-partitions") {
    return { members: [], tokens: changedPartitions(after, membership), registers: [] };
  }
  const entry = membership.entry(member.id) as MemberEntry;
  const drawn = drawnBy(member.id, after, membership);
  return {
    members: [{ ...entry, ...drawn, version: entry.version + 1 }],
    tokens: [],
    registers: [],
  };
}

function changedPartitions(tokens: readonly Token[], membership: Membership): Token[] {
  if (membership.ring.state.partitioning !== "equal-partitions") return [];
  const before = new Set(membership.plannedTokens());
  return tokens.filter((token) => !before.has(token));
}

// Comparison --------------------------------------------------------------------------------------

function movesBetween(before: Ring, after: Ring): RangeMove[] {
  // Under `random-tokens`, a new token cuts a range in two, and each part has its own moves. So the
  // rings are compared between the boundaries of both.
  const cuts = [before, after].flatMap((ring) =>
    Array.from(ring.ranges, (range) => ring.range(range).start)
  );
  const starts = [...new Set(cuts)].toSorted();
  const part = new Ring(
    { ...after.state, segments: starts.map((start) => ({ start, owners: [], epoch: 1 })) },
    after.n,
  );
  return starts.flatMap((start, range) => {
    const held = before.primaries(before.rangeAt(start));
    const planned = after.primaries(after.rangeAt(start));
    const from = held.filter((id) => !planned.includes(id));
    const to = planned.filter((id) => !held.includes(id));
    return Array.from({ length: Math.max(from.length, to.length) }, (_, i) => ({
      range,
      start,
      from: from[i] ?? null,
      to: to[i] ?? null,
      share: part.shareOf(range),
    }));
  });
}

export function sharesOf(ring: Ring): Record<NodeId, NodeShare> {
  const shares = new Map<NodeId, { tokens: number; ranges: number; share: number }>();
  const of = (id: NodeId) => {
    const share = shares.get(id) ?? { tokens: 0, ranges: 0, share: 0 };
    shares.set(id, share);
    return share;
  };
  for (const { id } of ring.state.members) of(id);
  for (const { owner } of ring.state.tokens) of(owner).tokens++;
  for (const range of ring.ranges) {
    for (const id of ring.primaries(range)) {
      of(id).ranges++;
      of(id).share += ring.shareOf(range);
    }
  }
  return Object.fromEntries(shares);
}
