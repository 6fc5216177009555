/**
 * Holds this node's view of the membership: who belongs to the cluster, which tokens each member
 * *should* hold, and who *does* own each range until the data has moved (SOSP 2007, section 4.8).
 *
 * The view consists of versioned entries, and the newer entry wins. So nodes that have heard the
 * same news have the same view, whatever the order of the news. Only entries that differ from the
 * initial configuration are stored and sent. A former member keeps its entry, because a forgotten
 * node could come back with old data (see `FORMER_MEMBERS_MAX`).
 *
 * A merge reuses what it can of the previous ring, so a small change is cheap in a large cluster.
 */
import { type Interval, Ownership, registersOf, requireSuccession } from "../ring/ownership.ts";
import type { Position } from "../ring/position.ts";
import { Ring } from "../ring/ring.ts";
import type { LocalMark, RingMember, RingState, Segment, Token } from "../ring/ring_state.ts";
import type { Member, MemberStatus, NodeId } from "../types/ids.ts";
import type { InitialClusterConfig } from "../types/initial_config.ts";
import { compareText } from "../util/compare.ts";
import { fingerprintOfAll } from "../util/fingerprint.ts";
import { initialIndexOf } from "./initial_index.ts";
import type {
  MemberEntry,
  MembershipDocument,
  MembershipState,
  Restored,
} from "./membership_state.ts";
import { plannedTokens } from "./planned_tokens.ts";

const MEMBER_STATUSES: readonly MemberStatus[] = ["member", "leaving", "left", "removed"];

/** How the membership differs from the initial configuration. Created when first needed. */
interface Changed {
  readonly entries: Map<NodeId, MemberEntry>;
  /** The partitions whose planned owner has changed, by position. */
  readonly tokens: Map<Position, Token>;
  readonly ownership: Ownership;
}

const UNCHANGED: MembershipState = { members: [], tokens: [], registers: [] };

export class Membership {
  /** The ring, which says who owns each range now. The object is replaced, never modified. */
  ring: Ring;
  /** A digest of the members, tokens and ranges' owners. Empty while all are the initial ones. */
  digest = "";
  /** The cluster's counter for reaping tombstones, as this node has it: see `repair/reaping.ts`. */
  era = 0;
  restored: Restored | undefined;
  /** A digest of the members' entries and the planned tokens. Moving a range does not change it. */
  planVersion = "";
  /**
   * False while `amendment` must repair the tokens, for example after concurrent membership
   * changes: a token is with a leaving or former member, or a member lacks tokens (`emptyHanded`).
   */
  isSound = true;
  /** The ids of all other nodes that are members or are leaving, with the initial members first. */
  peers: readonly NodeId[];
  private changed: Changed | null = null;
  private known: MembershipState = UNCHANGED;
  /** The ranges that this node has stopped serving until their next epoch, durably or not. */
  private fenced: ReadonlySet<number> = new Set();
  /** The ranges that this node has copied to take them over, but does not yet know that it owns. */
  private unsettled: ReadonlySet<number> = new Set();

  constructor(
    private readonly initialConfig: InitialClusterConfig,
    private readonly self: NodeId,
    remembered?: MembershipDocument,
  ) {
    this.ring = Ring.over(initialConfig.ring, initialConfig.config.n);
    const { ids } = initialIndexOf(initialConfig);
    const own = ids.indexOf(self);
    this.peers = own < 0 ? ids : ids.toSpliced(own, 1);
    if (remembered === undefined) return;
    this.merge(remembered.state);
    for (const mark of remembered.marks) this.mark(mark);
  }

  /** A digest of the membership and the era. It is equal on two nodes that agree on both. */
  get version(): string {
    return this.era === 0 ? this.digest : `${this.digest}.${this.era}`;
  }

  /** Identifies the last restore of all disks by its era, or is 0: see `recovery/timelines.ts`. */
  get timeline(): number {
    return this.restored?.era ?? 0;
  }

  /** True if the members' entries, the tokens and the owners are all as initially configured. */
  get isInitial(): boolean {
    return this.digest === "";
  }

  /**
   * True if members or tokens have changed, so that a range may have been planned to move. An
   * initial member's replaced or rolled-back disk does not count as a change.
   */
  get hadOtherPlans(): boolean {
    const { members, tokens } = this.known;
    // An initial member keeps the flag `asInitial` after a leave or a removal, so check its status.
    return tokens.length > 0 ||
      members.some((each) => !each.asInitial || each.memberStatus !== "member");
  }

  // Members ---------------------------------------------------------------------------------------

  /** Returns a node's membership entry, with the configured address if the entry is `asInitial`. */
  entry(id: NodeId): MemberEntry | undefined {
    const told = this.told(id);
    if (told?.asInitial !== true) return told;
    const { url } = this.initialMember(id) ?? told.member;
    return { ...told, member: { ...told.member, url } };
  }

  /** Returns a node's membership entry as gossiped. Its address may be from an earlier start. */
  private told(id: NodeId): MemberEntry | undefined {
    const changed = this.changed?.entries.get(id);
    if (changed !== undefined) return changed;
    const member = this.initialMember(id);
    return member === undefined ? undefined : { member, memberStatus: "member", version: 1 };
  }

  private initialMember(id: NodeId): Member | undefined {
    return initialIndexOf(this.initialConfig).members.get(id);
  }

  isAsInitial(id: NodeId): boolean {
    const changed = this.changed?.entries.get(id);
    return changed === undefined
      ? this.initialMember(id) !== undefined
      : changed.asInitial === true;
  }

  entries(): MemberEntry[] {
    const joined = [...this.changed?.entries.keys() ?? []]
      .filter((id) => this.initialMember(id) === undefined).toSorted();
    return [...this.initialConfig.members.map((member) => member.id), ...joined]
      .map((id) => this.entry(id) as MemberEntry);
  }

  memberStatus(id: NodeId): MemberStatus | null {
    return this.told(id)?.memberStatus ?? null;
  }

  /** True if the node is a member or is still leaving, and so may hold data that counts. */
  isActive(id: NodeId): boolean {
    const memberStatus = this.memberStatus(id);
    return memberStatus === "member" || memberStatus === "leaving";
  }

  /** True if the node was removed. Its data counts as lost, even if the node is still running. */
  isGone(id: NodeId): boolean {
    return this.changed?.entries.get(id)?.memberStatus === "removed";
  }

  // State -----------------------------------------------------------------------------------------

  state(): MembershipState {
    const { known, era, restored } = this;
    return era === 0 ? known : { ...known, era, ...restored && { restored } };
  }

  document(): MembershipDocument {
    return { state: this.state(), marks: this.changed?.ownership.marks() ?? [] };
  }

  /** Returns the tokens with their planned owners, sorted by position. */
  plannedTokens(): readonly Token[] {
    return this.ring.state.tokens;
  }

  /** Returns the tokens that are with a leaving or former member, as after concurrent changes. */
  orphans(): Token[] {
    return this.plannedTokens().filter(({ owner }) => this.memberStatus(owner) !== "member");
  }

  /**
   * The first member that is not leaving and has no token. Undefined if there is no such member, or
   * if `equal-partitions` has fewer partitions than members.
   */
  get emptyHanded(): RingMember | undefined {
    const { partitioning, partitions, members, tokens } = this.ring.state;
    if (partitioning === "equal-partitions" && partitions < members.length) return undefined;
    const holders = new Set(tokens.map(({ owner }) => owner));
    return members.find(({ id }) => !holders.has(id));
  }

  /** True if the tokens need no repair after concurrent changes, or no member stays to take one. */
  private judge(): boolean {
    if (this.ring.state.members.length === 0) return true;
    return this.orphans().length === 0 && this.emptyHanded === undefined;
  }

  /** Returns the sorted ids of the members that are not leaving. */
  staying(): NodeId[] {
    return this.entries().filter(({ memberStatus }) => memberStatus === "member")
      .map(({ member }) => member.id).toSorted();
  }

  private plannedToken(position: Position): Token | undefined {
    return this.changed?.tokens.get(position) ??
      initialIndexOf(this.initialConfig).tokens.get(position);
  }

  /** True if this node has stopped serving the range until its list of owners has a new version. */
  isFenced(range: number): boolean {
    return this.fenced.has(range);
  }

  get hasFences(): boolean {
    return this.fenced.size > 0;
  }

  /**
   * True if this node may own the range without knowing it. The node has copied the range, and may
   * have asked to be made an owner. Only the range's next list of owners shows the outcome.
   */
  mayOwnUnheard(range: number): boolean {
    return this.unsettled.has(range);
  }

  /**
   * True if the whole interval is marked as copied by this node, in order to take it over. The mark
   * is temporary: see `Segment.filled`.
   */
  isFilled(interval: Interval): boolean {
    return this.changed?.ownership.segmentsIn(interval)
      .every((segment) => segment.filled === true) ?? false;
  }

  /** Merges membership state into this view, and returns true if anything was new. */
  merge({ members, tokens, registers, era = 0, restored }: MembershipState): boolean {
    const isNewTimeline = restored !== undefined && restored.era > this.timeline && era > 0;
    const isNewEra = era > this.era || isNewTimeline;
    if (isNewTimeline) this.restored = restored;
    this.era = Math.max(this.era, era);
    if ([members, tokens, registers].flat().length === 0) return isNewEra;
    const changed = this.changed ??= this.begin();
    const { ownership } = changed;
    ownership.tidy();
    const before = [...ownership.list];
    const news = this.mergeMembers(changed, members);
    if (this.mergeTokens(changed, tokens)) news.plan = true;
    const plan = news.plan ? this.planOf(changed) : this.ring.state;
    if (news.plan && this.initialConfig.ring.partitioning === "random-tokens") {
      ownership.cutAt(new Set(plan.tokens.map(({ position }) => position)));
    }
    let isMoved = false;
    for (const register of registers) if (ownership.merge(register)) isMoved = true;
    requireSuccession(before, ownership.list);
    const isNews = news.members || news.plan || isMoved;
    if (isNews) this.refresh(changed, plan, news);
    return isNews || isNewEra;
  }

  private mergeMembers({ entries }: Changed, members: readonly MemberEntry[]): News {
    const news = { members: false, plan: false };
    for (const entry of members) {
      const known = this.told(entry.member.id);
      const newer = known === undefined || isNewer(entry, known) ? entry : known;
      // `epochsFrom`, the lowest version that the node may give a range's list of owners, is merged
      // as a maximum. Otherwise a concurrent change of the entry could lower an announced bound.
      const epochsFrom = Math.max(entry.epochsFrom ?? 1, known?.epochsFrom ?? 1);
      const next = epochsFrom === (newer.epochsFrom ?? 1) ? newer : { ...newer, epochsFrom };
      if (next === known) continue;
      entries.set(entry.member.id, next);
      news.members = true;
      if (known === undefined || placeOf(next) !== placeOf(known)) news.plan = true;
    }
    return news;
  }

  private mergeTokens({ tokens }: Changed, given: readonly Token[]): boolean {
    let news = false;
    for (const token of given) {
      const known = this.plannedToken(token.position);
      if (known === undefined || !isNewerToken(token, known)) continue;
      tokens.set(token.position, token);
      news = true;
    }
    return news;
  }

  /**
   * Stops serving a range, in memory only. This fence is left out of saves until {@link mark} is
   * called for it. A fence that is already being saved stays in the saves, because a receiver may
   * rely on it.
   */
  fence(mark: LocalMark): void {
    this.setMarks((ownership) => ownership.fence(mark));
  }

  /**
   * Marks a range as fenced (not served here) or filled (copied here), in the parts that still have
   * the mark's epoch. The caller must make the mark durable before any node relies on it.
   */
  mark(mark: LocalMark): void {
    this.setMarks((ownership) => ownership.mark(mark));
  }

  /** Forgets which incoming ranges were fully copied, since a disk being refilled may lack them. */
  forgetFilled(): void {
    if (this.changed !== null) this.setMarks((ownership) => ownership.tidy(() => true));
  }

  private setMarks(set: (ownership: Ownership) => void): void {
    const { ownership } = this.changed ??= this.begin();
    const before = [...ownership.list];
    set(ownership);
    requireSuccession(before, ownership.list);
    this.noteMarks(ownership);
  }

  private noteMarks({ list }: Ownership): void {
    const rangesOf = (segments: readonly Segment[]) =>
      new Set(segments.map(({ start }) => this.ring.rangeAt(start)));
    this.fenced = rangesOf(list.filter(({ fenced }) => fenced === true));
    this.unsettled = rangesOf(
      list.filter(({ filled, owners }) => filled === true && !owners.includes(this.self)),
    );
  }

  /** Creates an empty set of changes, in which each range has its initial owners, in epoch 1. */
  private begin(): Changed {
    const { ring } = this;
    const segments = Array.from(ring.ranges, (range) => ({
      start: ring.range(range).start,
      owners: ring.primaries(range),
      epoch: 1,
    }));
    const ownership = new Ownership(segments, this.self);
    if (ring.state.partitioning === "random-tokens") {
      ownership.cutAt(new Set(segments.map(({ start }) => start)));
    }
    return { entries: new Map(), tokens: new Map(), ownership };
  }

  /** Returns the planned tokens, and the members that are not leaving. */
  private planOf({ tokens }: Changed): Pick<RingState, "tokens" | "members"> {
    const entries = this.entries();
    const members = entries.filter(({ memberStatus }) => memberStatus === "member")
      .map(({ member }) => ringMemberOf(member)).toSorted((a, b) => compareText(a.id, b.id));
    return { tokens: plannedTokens(this.initialConfig, entries, tokens), members };
  }

  /** Rebuilds the ring, the digests and the other derived fields after a merge has brought news. */
  private refresh(
    { entries, tokens, ownership }: Changed,
    plan: Pick<RingState, "tokens" | "members">,
    news: News,
  ): void {
    const segments = ownership.ranges();
    this.known = {
      members: news.members
        ? [...entries.values()].toSorted((a, b) => compareText(a.member.id, b.member.id))
        : this.known.members,
      tokens: news.plan
        ? [...tokens.values()].toSorted((a, b) => compareText(a.position, b.position))
        : this.known.tokens,
      registers: registersOf(segments),
    };
    const { members, tokens: moved, registers } = this.known;
    this.digest = fingerprintOfAll(members, moved, registers);
    const { tokens: planned, members: holders } = plan;
    const state = { ...this.initialConfig.ring, tokens: planned, members: holders, segments };
    this.ring = new Ring(state, this.initialConfig.config.n, this.ring);
    this.noteMarks(ownership);
    if (!news.members && !news.plan) return;
    this.planVersion = fingerprintOfAll(members, moved);
    this.isSound = this.judge();
    this.peers = this.entries().map(({ member }) => member.id)
      .filter((id) => id !== this.self && this.isActive(id));
  }
}

interface News {
  members: boolean;
  /** True if the news can change the planned owners, unlike a new address or data directory. */
  plan: boolean;
}

export function ringMemberOf({ id, weight, zone }: Member): RingMember {
  return zone === undefined ? { id, weight } : { id, weight, zone };
}

/** Returns, as text, the fields of a member's entry that the planned owners depend on. */
function placeOf({ member: { weight, zone }, memberStatus, tokens }: MemberEntry): string {
  return JSON.stringify([weight, zone, memberStatus, tokens]);
}

/** Returns a member's entry as text, without `epochsFrom`, which is merged separately. */
function textOf({ epochsFrom: _, ...entry }: MemberEntry): string {
  return JSON.stringify(entry);
}

/**
 * True if `entry` wins over `known`, another entry of the same node. The longer `removedData` wins,
 * then the higher version, then the status that comes later in `MEMBER_STATUSES`. The entries' text
 * breaks a tie.
 *
 * Every removal makes `removedData` longer. That list is compared first, so that a removal wins
 * over changes made without knowing of it:
 *
 * 1. n1 removes n3. n3's entry gets version 2, and n3's directory is added to `removedData`.
 * 2. n3 has not heard of the removal, and changes its own entry twice, up to version 3.
 * 3. The removal still wins. A later join of n3 keeps `removedData`, and wins by its version.
 */
export function isNewer(entry: MemberEntry, known: MemberEntry): boolean {
  return (compareEntries(entry, known) || compareText(textOf(known), textOf(entry))) > 0;
}

/** Orders two membership entries of a node like {@link isNewer}, but their text breaks no tie. */
export function compareEntries(entry: MemberEntry, known: MemberEntry): number {
  return (entry.removedData?.length ?? 0) - (known.removedData?.length ?? 0) ||
    entry.version - known.version ||
    MEMBER_STATUSES.indexOf(entry.memberStatus) - MEMBER_STATUSES.indexOf(known.memberStatus);
}

/**
 * True if `token` wins over `known`: by a higher `epoch` (the token's version), or else by a lower
 * id of its owner. Epoch 1 never wins, because every node has those tokens from its configuration.
 */
export function isNewerToken(token: Token, known: Token): boolean {
  const order = token.epoch - known.epoch || compareText(known.owner, token.owner);
  return token.epoch > 1 && order > 0;
}
