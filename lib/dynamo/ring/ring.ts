/**
 * The ring: which nodes hold a key.
 *
 * Every node puts tokens on the circle; walking clockwise from a key, the first N distinct nodes are
 * its primaries, and the walk goes on to rank every other node as a fallback. The three partitionings
 * of the paper's section 6.2 differ in where a walk may start:
 *
 * - `random-tokens`: at the key. Ranges are what lies between two tokens.
 * - `random-tokens-equal-partitions`: at the end of the key's equal partition.
 * - `equal-partitions`: tokens sit on the partition boundaries, and a partition's walk starts at its own.
 *
 * A *range* is a half-open interval [start, end) of the ring with one preference list.
 * The state is plain data; {@link Ring} is the index over it.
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

/** One change of a range's owners: the sender gives way to the receiver. Either may be null. */
export interface OwnerStep {
  readonly range: number;
  readonly sender: NodeId | null;
  readonly receiver: NodeId | null;
}

/** A range of the ring. `index` counts from the one that starts first. */
export interface Range {
  readonly index: number;
  readonly start: Position;
  readonly end: Position;
}

const indexes = new WeakMap<RingState, Ring>();

export class Ring {
  readonly state: RingState;
  /** N, the replicas of a key. */
  readonly n: number;
  private cachedVersion: string | undefined;
  private readonly starts: readonly Position[];
  private readonly tokenPositions: readonly Position[];
  private readonly zones: ReadonlyMap<NodeId, string | undefined>;
  private readonly zoneCount: number;
  private readonly plannedByRange: (readonly NodeId[] | undefined)[];
  private cachedSteps: readonly OwnerStep[] | undefined;
  /** Null where nothing has to change, undefined where it was not looked yet. */
  private readonly stepByRange: (OwnerStep | null | undefined)[];
  private cachedGrid: string | undefined;
  private cachedHolders: number | undefined;
  private rangesByOwner: ReadonlyMap<NodeId, readonly number[]> | undefined;

  /** `before`: the ring that this one follows, from which it takes over what has not changed. */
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
    return this.rangeAt(positionOf(key));
  }

  rangeAt(position: Position): number {
    return (lastAtOrBelow(this.starts, position) + this.starts.length) % this.starts.length;
  }

  /**
   * The owners of the range now, in the order of the preference list: N distinct nodes, or all when
   * there are fewer.
   */
  primaries(range: number): readonly NodeId[] {
    return this.state.segments?.[range]?.owners ?? this.planned(range);
  }

  primariesOfKey(key: string): readonly NodeId[] {
    return this.primaries(this.rangeOfKey(key));
  }

  /** Every node, ranked: the primaries, then the fallbacks in the order they are asked. */
  preferenceList(range: number): readonly NodeId[] {
    const primaries = this.primaries(range);
    const others = this.walk(range, this.state.members.length)
      .filter((id) => !primaries.includes(id));
    return [...primaries, ...others];
  }

  /**
   * Who should own it according to the tokens: the first N distinct nodes clockwise (SOSP 2007,
   * section 4.3).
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

  /** Nodes with at least one token. */
  private get holderCount(): number {
    return this.cachedHolders ??= new Set(this.state.tokens.map(({ owner }) => owner)).size;
  }

  /** Distinct owners clockwise, until there are `count`. */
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
        // Past every token, the walk goes on at the first.
        return lastAtOrBelow(this.tokenPositions, this.starts[range] as Position) + 1;
      case "random-tokens-equal-partitions": {
        // The last partition ends where the circle starts: at the first token.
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

  /** The ranges that the node owns now. */
  rangesOf(node: NodeId): number[] {
    if (this.state.segments !== undefined) {
      return Array.from(this.ranges).filter((range) => this.primaries(range).includes(node));
    }
    // All simulated nodes share the first ring, so one pass serves them all.
    if (this.rangesByOwner === undefined) {
      const owned = new Map<NodeId, number[]>(this.state.members.map(({ id }) => [id, []]));
      for (const range of this.ranges) {
        for (const id of this.primaries(range)) owned.get(id)?.push(range);
      }
      this.rangesByOwner = owned;
    }
    return [...this.rangesByOwner.get(node) ?? []];
  }

  range(index: number): Range {
    const next = (index + 1) % this.starts.length;
    return {
      index,
      start: this.starts[index] as Position,
      end: this.starts[next] as Position,
    };
  }

  /** The share of the ring, in 0 … 1, that lies in the range. */
  shareOf(index: number): number {
    const { start, end } = this.range(index);
    return shareBetween(start, end);
  }

  /** The parts of an interval that lie in different ranges, in order; equal ends are the circle. */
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

  /** Equal on two nodes exactly when their rings are: 12 hex digits of a digest. */
  get version(): string {
    const { partitioning, partitions, tokens, members, segments } = this.state;
    return this.cachedVersion ??= md5Of(
      [partitioning, partitions, fingerprintOfAll(tokens, members, segments ?? [])].join(),
    ).slice(0, 12);
  }

  /**
   * The index over a ring, made once for each state: the simulated nodes of one cluster share it.
   */
  static over(state: RingState, n: number): Ring {
    const known = indexes.get(state);
    if (known !== undefined && known.n === n) return known;
    const made = new Ring(state, n);
    indexes.set(state, made);
    return made;
  }

  /** A ring never changes, so a copied replica shares it. */
  clone(): Ring {
    return this;
  }

  // Owners that change while a node joins or leaves: see `membership` -----------------------------

  /** The slots of {@link primaries}: see {@link RangeRegister}. */
  slots(range: number): readonly number[] {
    return this.state.segments?.[range]?.slots ?? initialSlots(this.primaries(range).length);
  }

  /** The range's register, as it is sent. */
  register(range: number): RangeRegister {
    const { start, end } = this.range(range);
    const owners = this.primaries(range);
    return withSlots({ start, end, owners, epoch: this.epochOf(range) }, this.slots(range));
  }

  /** The slot of a node that owns the range now; undefined for others. */
  slotOf(range: number, node: NodeId): number | undefined {
    return this.slots(range)[this.primaries(range).indexOf(node)];
  }

  /** The range's register after a step. */
  registerAfter(step: OwnerStep): RangeRegister {
    const { start, end } = this.range(step.range);
    const epoch = this.epochOf(step.range) + 1;
    return withSlots({ start, end, owners: this.after(step), epoch }, this.slotsAfter(step));
  }

  /** The receiver takes the sender's slot, or the first free one. */
  private slotsAfter(step: OwnerStep): readonly number[] {
    const { range, sender } = step;
    const taken = this.slots(range);
    const inherited = sender === null ? undefined : this.slotOf(range, sender);
    let free = firstOfSeries(seriesOf(taken));
    while (taken.includes(free)) free++;
    return this.after(step).map((owner) => this.slotOf(range, owner) ?? inherited ?? free);
  }

  /** How often an owner of the range has changed, from 1. */
  epochOf(range: number): number {
    return this.state.segments?.[range]?.epoch ?? 1;
  }

  /** Equal where two rings are cut at the same places: only then do range numbers mean the same. */
  get grid(): string {
    return this.cachedGrid ??= md5Of(this.starts.join()).slice(0, 12);
  }

  /** For every range whose owners are not the planned ones, the next change of one owner. */
  get steps(): readonly OwnerStep[] {
    return this.cachedSteps ??= this.state.segments === undefined ? [] : this.findSteps();
  }

  /** Whether a range always starts here: at a token or a partition, whoever the owners are. */
  isBoundary(position: Position): boolean {
    if (this.state.partitioning !== "random-tokens") return true;
    return this.tokenPositions[lastAtOrBelow(this.tokenPositions, position)] === position;
  }

  /** Whether an owner of the range is about to change. */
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

  /** The owners after a step, in the planned order as far as they are planned. */
  after({ range, sender, receiver }: OwnerStep): readonly NodeId[] {
    const planned = this.planned(range);
    const owners = this.primaries(range).filter((id) => id !== sender);
    if (receiver !== null) owners.push(receiver);
    const rank = (id: NodeId) => (planned.indexOf(id) + planned.length + 1) % (planned.length + 1);
    return owners.toSorted((a, b) => rank(a) - rank(b));
  }
}

const initialSlotsOf: (readonly number[])[] = [];

/** 0, 1, 2, …: the slots of a range whose owners were never renumbered. */
function initialSlots(owners: number): readonly number[] {
  return initialSlotsOf[owners] ??= Array.from({ length: owners }, (_, slot) => slot);
}

/** Index of the last start at or below the position, -1 when all lie above. */
function lastAtOrBelow(starts: readonly Position[], position: Position): number {
  return lastIndexWhere(starts.length, (index) => (starts[index] as Position) <= position);
}
