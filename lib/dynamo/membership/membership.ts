/**
 * The membership as this node knows it: who belongs to the cluster, which tokens they *should* hold,
 * and who *does* hold each range until the data has moved (SOSP 2007, section 4.8).
 *
 * All of it is versioned entries of which the newer wins, so views that were told the same things
 * are the same, in whatever order they heard them; only what differs from the initial configuration
 * travels. A member that leaves keeps its entry: a forgotten node could come back with old data.
 * `FORMER_MEMBERS_MAX` bounds their number.
 *
 * A change of one entry costs little in a large cluster: what follows from the other entries is kept.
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

/** The result of membership changes; null until there is one. */
interface Changed {
  readonly entries: Map<NodeId, MemberEntry>;
  /** Partitions that have changed owners, by position. */
  readonly tokens: Map<Position, Token>;
  readonly ownership: Ownership;
}

const UNCHANGED: MembershipState = { members: [], tokens: [], registers: [] };

export class Membership {
  /** Who owns which range now. The object is replaced, never changed. */
  ring: Ring;
  /** Names the view without the era. Empty until something has changed. */
  digest = "";
  /** The highest era that this node has heard of: see `reaping.ts`. */
  era = 0;
  restored: Restored | undefined;
  /** A digest of the members and their planned tokens, without how far the moves have come. */
  planVersion = "";
  /** Whether no two concurrent changes have left tokens to be reassigned: see `amendment`. */
  isSound = true;
  /** The other active members, the initial ones first. */
  peers: readonly NodeId[];
  private changed: Changed | null = null;
  private known: MembershipState = UNCHANGED;
  /** Ranges that this node has promised to serve no more under their present epoch. */
  private fenced: ReadonlySet<number> = new Set();
  /** Ranges that this node has copied to become an owner, and does not know to be one of. */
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

  /**
   * Names the whole view: equal on two nodes exactly when they know the same. Empty until something
   * has changed.
   */
  get version(): string {
    return this.era === 0 ? this.digest : `${this.digest}.${this.era}`;
  }

  /** See `timelines.ts`. */
  get timeline(): number {
    return this.restored?.era ?? 0;
  }

  /** Whether members, tokens and owners are those of the initial configuration. */
  get isInitial(): boolean {
    return this.digest === "";
  }

  /** Whether any range may ever have been planned to move: members or tokens have changed. */
  get hadOtherPlans(): boolean {
    const { members, tokens } = this.known;
    // An entry keeps `asInitial` when its member leaves or is removed.
    return tokens.length > 0 ||
      members.some((each) => !each.asInitial || each.memberStatus !== "member");
  }

  // Members ---------------------------------------------------------------------------------------

  entry(id: NodeId): MemberEntry | undefined {
    const told = this.told(id);
    if (told?.asInitial !== true) return told;
    const { url } = this.initialMember(id) ?? told.member;
    return { ...told, member: { ...told.member, url } };
  }

  /**
   * The entry as nodes exchange it. Its address may differ from the one in this start's
   * configuration.
   */
  private told(id: NodeId): MemberEntry | undefined {
    const changed = this.changed?.entries.get(id);
    if (changed !== undefined) return changed;
    const member = this.initialMember(id);
    return member === undefined ? undefined : { member, memberStatus: "member", version: 1 };
  }

  private initialMember(id: NodeId): Member | undefined {
    return initialIndexOf(this.initialConfig).members.get(id);
  }

  /** Whether nothing but the member's data directory differs from the initial configuration. */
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

  /** Whether the node is a member or still leaving: it may hold data that counts. */
  isActive(id: NodeId): boolean {
    const memberStatus = this.memberStatus(id);
    return memberStatus === "member" || memberStatus === "leaving";
  }

  /** Whether the node was removed: it is dead, and its data is lost. */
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

  /** The tokens with their planned owners, sorted by position. */
  plannedTokens(): readonly Token[] {
    return this.ring.state.tokens;
  }

  /** Tokens that two concurrent changes have left with nodes that should hold none. */
  orphans(): Token[] {
    return this.plannedTokens().filter(({ owner }) => this.memberStatus(owner) !== "member");
  }

  /** A staying member that has no token and should have one; undefined when there is none. */
  get emptyHanded(): RingMember | undefined {
    const { partitioning, partitions, members, tokens } = this.ring.state;
    if (partitioning === "equal-partitions" && partitions < members.length) return undefined;
    const holders = new Set(tokens.map(({ owner }) => owner));
    return members.find(({ id }) => !holders.has(id));
  }

  /** Whether exactly the staying members hold tokens, as far as that is possible. */
  private judge(): boolean {
    if (this.ring.state.members.length === 0) return true;
    return this.orphans().length === 0 && this.emptyHanded === undefined;
  }

  /** Members that are not leaving, sorted by id. */
  staying(): NodeId[] {
    return this.entries().filter(({ memberStatus }) => memberStatus === "member")
      .map(({ member }) => member.id).toSorted();
  }

  private plannedToken(position: Position): Token | undefined {
    return this.changed?.tokens.get(position) ??
      initialIndexOf(this.initialConfig).tokens.get(position);
  }

  /** Whether this node has promised to serve the range no more under its present epoch. */
  isFenced(range: number): boolean {
    return this.fenced.has(range);
  }

  get hasFences(): boolean {
    return this.fenced.size > 0;
  }

  /**
   * Whether this node may own the range without knowing it: it has copied the range, and may have asked
   * the register writer to make it an owner. Only a later epoch tells.
   */
  mayOwnUnheard(range: number): boolean {
    return this.unsettled.has(range);
  }

  /** Whether this node has copied all of the interval from its owners, to become one. */
  isFilled(interval: Interval): boolean {
    return this.changed?.ownership.segmentsIn(interval)
      .every((segment) => segment.filled === true) ?? false;
  }

  /** Merges what a peer or the disk knows; true when any of it was new. */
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

  /** `plan`: whether any of it is new for the ring, and not only an address or a directory. */
  private mergeMembers({ entries }: Changed, members: readonly MemberEntry[]): News {
    const news = { members: false, plan: false };
    for (const entry of members) {
      const known = this.told(entry.member.id);
      const newer = known === undefined || isNewer(entry, known) ? entry : known;
      // It never goes down: of two changes at once, one would take back what the other has told.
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
   * Fences a range at once, and keeps that off the disk until {@link mark} is called for it. A fence
   * that the disk has, or is getting, stays there: it may have been promised.
   */
  fence(mark: LocalMark): void {
    this.setMarks((ownership) => ownership.fence(mark));
  }

  /**
   * Sets a mark on one of this node's ranges, where the range still has the mark's epoch. It must
   * be durable before any node relies on it.
   */
  mark(mark: LocalMark): void {
    this.setMarks((ownership) => ownership.mark(mark));
  }

  /** The marks of transfers are of an earlier state of the disk. */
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

  /** Registers for the ranges of the initial ring, all at epoch 1. */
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

  /** The tokens, and the members that they are placed for. */
  private planOf({ tokens }: Changed): Pick<RingState, "tokens" | "members"> {
    const entries = this.entries();
    const members = entries.filter(({ memberStatus }) => memberStatus === "member")
      .map(({ member }) => ringMemberOf(member)).toSorted((a, b) => compareText(a.id, b.id));
    return { tokens: plannedTokens(this.initialConfig, entries, tokens), members };
  }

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
  plan: boolean;
}

export function ringMemberOf({ id, weight, zone }: Member): RingMember {
  return zone === undefined ? { id, weight } : { id, weight, zone };
}

/** What the ring depends on, as text. */
function placeOf({ member: { weight, zone }, memberStatus, tokens }: MemberEntry): string {
  return JSON.stringify([weight, zone, memberStatus, tokens]);
}

/** Without `epochsFrom`, which is merged by itself. */
function textOf({ epochsFrom: _, ...entry }: MemberEntry): string {
  return JSON.stringify(entry);
}

/**
 * Whether the entry wins over another one of the same node. `epochsFrom` is merged by itself.
 *
 * A removal wins over all that was changed without knowing of it, however often: a node that is cut off
 * may register its directory meanwhile. Who lets the node join again does know, and keeps `removedData`.
 */
export function isNewer(entry: MemberEntry, known: MemberEntry): boolean {
  return (compareEntries(entry, known) || compareText(textOf(known), textOf(entry))) > 0;
}

/** The order of {@link isNewer} without its tie-break. Entries that tie have the same status. */
export function compareEntries(entry: MemberEntry, known: MemberEntry): number {
  return (entry.removedData?.length ?? 0) - (known.removedData?.length ?? 0) ||
    entry.version - known.version ||
    MEMBER_STATUSES.indexOf(entry.memberStatus) - MEMBER_STATUSES.indexOf(known.memberStatus);
}

/** The same for who should own a token. All nodes have the first epoch from the configuration. */
export function isNewerToken(token: Token, known: Token): boolean {
  const order = token.epoch - known.epoch || compareText(known.owner, token.owner);
  return token.epoch > 1 && order > 0;
}
