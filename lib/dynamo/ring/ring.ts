/**
 * The ring says which nodes hold a key.
 *
 * Nodes have tokens on the ring. A *walk* goes clockwise from token to token. The first N
 * distinct nodes that a key's walk meets are the key's primaries, and the further nodes are its
 * stand-ins. The primaries may be other nodes if there are zones, or while a range is moving. The
 * three partitionings of the paper's section 6.2 differ in where a walk starts:
 *
 * - `random-tokens`: at the key. A range usually reaches from one token to the next.
 * - `random-tokens-equal-partitions`: at the end of the equal partition that contains the key.
 * - `equal-partitions`: at the start of that partition, where each partition has its own token.
 *
 * A *range* is a half-open interval [start, end) of the ring with one preference list. `RingState`
 * is the ring as plain data, and {@link Ring} is an immutable index over that data.
 */
import type { NodeId } from "../types/ids.ts";
import { assert } from "../util/assert.ts";
import { fingerprintOfAll } from "../util/fingerprint.ts";
import { lastIndexWhere } from "../util/search.ts";
import { type Interval, isWithin, withSlots } from "./ownership.ts";
import { boundaryOf, md5Of, type Position, positionOf, shareBetween } from "./position.ts";
import type { RangeRegister, RingState, Token } from "./ring_state.ts";
import { firstOfSeries, seriesOf } from "./slots.ts";
import { ownersAmong } from "./zones.ts";

/**
 * One change of a range's owners, in which the receiver replaces the sender. Without a sender an
 * owner is added, and without a receiver an owner is dropped. With neither, the owners only change
 * their order.
 */
export interface OwnerStep {
  readonly range: number;
  readonly sender: NodeId | null;
  readonly receiver: NodeId | null;
}

/** A range of the ring. Ranges are numbered from 0, in the order of their starts. */
export interface Range {
  readonly index: number;
  readonly start: Position;
  readonly end: Position;
}

const indexes = new WeakMap<RingState, Ring>();

export class Ring {
  readonly state: RingState;
  /** N, the number of replicas of each key. */
  readonly n: number;
  private cachedVersion: string | undefined;
  private readonly starts: readonly Position[];
  private readonly tokenPositions: readonly Position[];
  private readonly zones: ReadonlyMap<NodeId, string | undefined>;
  private readonly zoneCount: number;
  private readonly plannedByRange: (readonly NodeId[] | undefined)[];
  private cachedSteps: readonly OwnerStep[] | undefined;
  /** The next change of each range's owners: null if none is needed, undefined if not known yet. */
  private readonly stepByRange: (OwnerStep | null | undefined)[];
  private cachedGrid: string | undefined;
  private cachedHolders: number | undefined;
  private rangesByOwner: ReadonlyMap<NodeId, readonly number[]> | undefined;
  private readonly coOwnersByNode = new Map<NodeId, readonly NodeId[]>();
  /** The last key whose range was asked for. One step asks about the same key several times. */
  private lastKey: string | undefined;
  private lastRange = 0;

  /** `before` is the previous ring, whose cached results are reused where they still hold. */
  constructor(state: RingState, n: number, before?: Ring) {
    if (state.tokens.length === 0) throw new Error("Cannot index a ring without tokens");
    this.state = state;
    this.n = n;
    const isPlanSame = before?.state.tokens === state.tokens &&
      before.state.members === state.members;
    this.tokenPositions = isPlanSame
      ? before.tokenPositions
      : state.tokens.map((token) => token.position);
    this.starts = state.segments?.map((segment) => segment.start) ??
      (state.partitioning === "random-tokens-equal-partitions"
        ? Array.from({ length: state.partitions }, (_, i) => boundaryOf(i, state.partitions))
        : this.tokenPositions);
    this.zones = isPlanSame
      ? before.zones
      : new Map(state.members.map((member) => [member.id, member.zone]));
    this.zoneCount = new Set(this.zones.values()).size;
    const isGridSame = before !== undefined && before.starts.length === this.starts.length &&
      this.starts.every((start, i) => start === before.starts[i]);
    this.plannedByRange = isPlanSame && isGridSame ? before.plannedByRange : [];
    if (isGridSame) this.cachedGrid = before.cachedGrid;
    this.stepByRange = isPlanSame && isGridSame
      ? before.stepByRange.map((step, range) =>
        state.segments?.[range] === before.state.segments?.[range] ? step : undefined
      )
      : [];
  }

  // From a key to its nodes (sections 4.2 and 4.3) ------------------------------------------------

  rangeOfKey(key: string): number {
    if (key !== this.lastKey) {
      this.lastRange = this.rangeAt(positionOf(key));
      this.lastKey = key;
    }
    return this.lastRange;
  }

  rangeAt(position: Position): number {
    return (lastAtOrBelow(this.starts, position) + this.starts.length) % this.starts.length;
  }

  /**
   * Returns the range's present owners, in the order of the preference list. A range has N distinct
   * owners, or fewer if, for example, the cluster has fewer nodes or an owner has yet to be added.
   */
  primaries(range: number): readonly NodeId[] {
    return this.state.segments?.[range]?.owners ?? this.planned(range);
  }

  primariesOfKey(key: string): readonly NodeId[] {
    return this.primaries(this.rangeOfKey(key));
  }

  /** Returns the range's primaries, followed by the stand-ins in the order of the walk. */
  preferenceList(range: number): readonly NodeId[] {
    const primaries = this.primaries(range);
    const others = this.walk(range, this.holderCount)
      .filter((id) => !primaries.includes(id));
    return [...primaries, ...others];
  }

  /**
   * Returns the nodes that should own the range according to the tokens: the first N distinct nodes
   * clockwise (SOSP 2007, section 4.3). With several zones, `zones.ts` chooses among the nodes.
   */
  planned(range: number): readonly NodeId[] {
    const cached = this.plannedByRange[range];
    if (cached !== undefined) return cached;
    const planned = this.zoneCount > 1 ? this.zonedPrimaries(range) : this.walk(range, this.n);
    assert(
      new Set(planned).size ===
        Math.min(this.n, this.holderCount, this.zoneCount > 1 ? this.zones.size : Infinity),
      "N distinct nodes should own a range",
      this.n,
      planned,
    );
    this.plannedByRange[range] = planned;
    return planned;
  }

  /** The number of nodes that have at least one token. */
  private get holderCount(): number {
    return this.cachedHolders ??= new Set(this.state.tokens.map(({ owner }) => owner)).size;
  }

  /** Walks clockwise from the range, and returns the first `count` distinct nodes with a token. */
  private walk(range: number, count: number): NodeId[] {
    const { tokens } = this.state;
    const first = this.firstTokenOf(range);
    const found = new Set<NodeId>();
    for (let step = 0; step < tokens.length; step++) {
      found.add((tokens[(first + step) % tokens.length] as Token).owner);
      if (found.size >= count) break;
    }
    return [...found];
  }

  private zonedPrimaries(range: number): NodeId[] {
    const { members, zoneRule } = this.state;
    return ownersAmong(this.walk(range, members.length), this.n, this.zones, zoneRule);
  }

  private firstTokenOf(range: number): number {
    switch (this.state.partitioning) {
      case "equal-partitions":
        return range;
      case "random-tokens":
        // If no token follows the range's start, `walk` wraps this index around to the first token.
        return lastAtOrBelow(this.tokenPositions, this.starts[range] as Position) + 1;
      case "random-tokens-equal-partitions": {
        // The last partition ends at position zero, so its walk starts at the first token.
        const { end } = this.range(range);
        const positions = this.tokenPositions;
        return lastIndexWhere(positions.length, (i) => (positions[i] as Position) < end) + 1;
      }
    }
  }

  // Ranges, and the ring as a whole ---------------------------------------------------------------

  get rangeCount(): number {
    return this.starts.length;
  }

  /** The numbers of all ranges: 0, 1, 2, … */
  get ranges(): Iterable<number> {
    return this.starts.keys();
  }

  /** Returns the numbers of the ranges that the node owns at present. */
  rangesOf(node: NodeId): number[] {
    if (this.state.segments !== undefined) {
      return Array.from(this.ranges).filter((range) => this.primaries(range).includes(node));
    }
    // Simulated nodes share the initial ring, so one pass finds the ranges of all nodes.
    if (this.rangesByOwner === undefined) {
      const owned = new Map<NodeId, number[]>(this.state.members.map(({ id }) => [id, []]));
      for (const range of this.ranges) {
        for (const id of this.primaries(range)) owned.get(id)?.push(range);
      }
      this.rangesByOwner = owned;
    }
    return [...this.rangesByOwner.get(node) ?? []];
  }

  /** Returns the other owners of the node's ranges. */
  coOwnersOf(node: NodeId): readonly NodeId[] {
    const known = this.coOwnersByNode.get(node);
    if (known !== undefined) return known;
    const owners = new Set(this.rangesOf(node).flatMap((range) => this.primaries(range)));
    const others = [...owners].filter((id) => id !== node);
    this.coOwnersByNode.set(node, others);
    return others;
  }

  range(index: number): Range {
    const next = (index + 1) % this.starts.length;
    return {
      index,
      start: this.starts[index] as Position,
      end: this.starts[next] as Position,
    };
  }

  /** Returns the share of the ring, in 0 … 1, that the range covers. */
  shareOf(index: number): number {
    const { start, end } = this.range(index);
    return shareBetween(start, end);
  }

  /** Cuts the interval at the ranges' boundaries, and returns the parts in clockwise order. */
  partsOf({ start, end }: Interval): Interval[] {
    const cuts = [start];
    const first = this.rangeAt(start);
    for (let step = 1; step <= this.rangeCount; step++) {
      const next = this.starts[(first + step) % this.rangeCount] as Position;
      if (next === start || !isWithin(next, start, end)) break;
      cuts.push(next);
    }
    return cuts.map((cut, i) => ({ start: cut, end: cuts[i + 1] ?? end }));
  }

  /**
   * A digest of the partitioning, tokens, members and present owners, as 12 hex digits. Two nodes
   * compare versions to find out whether they know the same ring.
   */
  get version(): string {
    const { partitioning, partitions, tokens, members, segments } = this.state;
    return this.cachedVersion ??= md5Of(
      [partitioning, partitions, fingerprintOfAll(tokens, members, segments ?? [])].join(),
    ).slice(0, 12);
  }

  /** Returns the `Ring` for a state, from a cache, so that simulated nodes share one index. */
  static over(state: RingState, n: number): Ring {
    const known = indexes.get(state);
    if (known !== undefined && known.n === n) return known;
    const made = new Ring(state, n);
    indexes.set(state, made);
    return made;
  }

  /** Returns this same object: a ring never changes, so a cloned replica can share it. */
  clone(): Ring {
    return this;
  }

  // Owners that change while a node joins or leaves: see `membership` -----------------------------

  /** Returns each owner's slot (its place in a quorum), in the order of {@link primaries}. */
  slots(range: number): readonly number[] {
    return this.state.segments?.[range]?.slots ?? initialSlots(this.primaries(range).length);
  }

  /** Returns the range's bounds, its owners and their version, in the form sent to peers. */
  register(range: number): RangeRegister {
    const { start, end } = this.range(range);
    const owners = this.primaries(range);
    return withSlots({ start, end, owners, epoch: this.epochOf(range) }, this.slots(range));
  }

  /** Returns the node's slot (its place in the range's quorums); undefined if it is no owner. */
  slotOf(range: number, node: NodeId): number | undefined {
    return this.slots(range)[this.primaries(range).indexOf(node)];
  }

  /** Returns a range's list of owners after a change, with its version (epoch) raised by one. */
  registerAfter(step: OwnerStep): RangeRegister {
    const { start, end } = this.range(step.range);
    const epoch = this.epochOf(step.range) + 1;
    return withSlots({ start, end, owners: this.after(step), epoch }, this.slotsAfter(step));
  }

  /**
   * Returns each owner's slot, its place in a quorum, after a change of owners. A new owner gets
   * the slot of the owner that it replaces, or else a free slot.
   */
  private slotsAfter(step: OwnerStep): readonly number[] {
    const { range, sender } = step;
    const taken = this.slots(range);
    const inherited = sender === null ? undefined : this.slotOf(range, sender);
    let free = firstOfSeries(seriesOf(taken));
    while (taken.includes(free)) free++;
    return this.after(step).map((owner) => this.slotOf(range, owner) ?? inherited ?? free);
  }

  /** Returns the version (epoch) of the range's list of owners; 1 at the cluster's founding. */
  epochOf(range: number): number {
    return this.state.segments?.[range]?.epoch ?? 1;
  }

  /**
   * A digest of the ranges' starts, as 12 hex digits. Two rings have the same ranges, with the same
   * numbers, only if these digests are equal.
   */
  get grid(): string {
    return this.cachedGrid ??= md5Of(this.starts.join()).slice(0, 12);
  }

  /** The next change of owners for each range whose list of owners is not yet as the tokens say. */
  get steps(): readonly OwnerStep[] {
    return this.cachedSteps ??= this.state.segments === undefined ? [] : this.findSteps();
  }

  /**
   * True if the range that starts at the position cannot be joined with the range before it,
   * because this ring has a token or the start of a partition there.
   */
  isBoundary(position: Position): boolean {
    if (this.state.partitioning !== "random-tokens") return true;
    return this.tokenPositions[lastAtOrBelow(this.tokenPositions, position)] === position;
  }

  /** True if the range's owners, or their order, are not yet as the tokens say. */
  isMoving(range: number): boolean {
    return this.steps.some((step) => step.range === range);
  }

  private findSteps(): OwnerStep[] {
    const steps: OwnerStep[] = [];
    for (const range of this.ranges) {
      let step = this.stepByRange[range];
      if (step === undefined) step = this.stepByRange[range] = this.findStep(range);
      if (step !== null) steps.push(step);
    }
    return steps;
  }

  private findStep(range: number): OwnerStep | null {
    const held = this.primaries(range);
    const planned = this.planned(range);
    if (held.length === planned.length && held.every((id, i) => id === planned[i])) return null;
    const sender = held.find((id) => !planned.includes(id)) ?? null;
    const receiver = planned.find((id) => !held.includes(id)) ?? null;
    return { range, sender, receiver };
  }

  /** Returns a range's owners after a change, in the planned order. Any yet to go come last. */
  after({ range, sender, receiver }: OwnerStep): readonly NodeId[] {
    const planned = this.planned(range);
    const owners = this.primaries(range).filter((id) => id !== sender);
    if (receiver !== null) owners.push(receiver);
    const rank = (id: NodeId) => (planned.indexOf(id) + planned.length + 1) % (planned.length + 1);
    return owners.toSorted((a, b) => rank(a) - rank(b));
  }
}

const initialSlotsOf: (readonly number[])[] = [];

/** Returns 0, 1, 2, …, the owners' slots (places in a quorum) in a range that lists no others. */
function initialSlots(owners: number): readonly number[] {
  return initialSlotsOf[owners] ??= Array.from({ length: owners }, (_, slot) => slot);
}

/** Returns the index of the last start at or below the position, or -1 if there is none. */
function lastAtOrBelow(starts: readonly Position[], position: Position): number {
  return lastIndexWhere(starts.length, (index) => (starts[index] as Position) <= position);
}
