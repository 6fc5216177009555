/**
 * Keeps the states that nodes gossip about, and reconciles them by push-pull (Demers et al., 1987;
 * SOSP 2007, section 4.8.1). In each interval, a node compares its states with those of a random
 * peer. Each of the two nodes then takes the states that the other has in a newer version. News
 * reaches n nodes in about log3 n + log2 ln n rounds.
 *
 * Each node is the only writer of its own state, and raises its heartbeat with every change. So
 * states are ordered by (incarnation, heartbeat), and the newer state wins whichever node sends it.
 */
import type { Micros, NodeId } from "../types/ids.ts";
import type { Life, LifeStatus } from "../types/life.ts";
import { compareText } from "../util/compare.ts";
import { type Digest64, digest64, hex } from "../util/digest.ts";
import type { Counts } from "./counts.ts";

/** The state that a node publishes about itself through gossip, as plain JSON. */
export interface NodeState extends Life {
  readonly id: NodeId;
  readonly heartbeat: number;
  readonly intervalMs: number;
  /** Set while the node has yet to confirm that its disk is its latest, or to refill the disk. */
  readonly status?: Exclude<LifeStatus, "settled">;
}

/** A stored gossip state. Only `heartbeat` and `writes` change without replacing the object. */
interface KeptState extends NodeState {
  heartbeat: number;
  writes: number;
}

/** A snapshot of the gossip states that this node knew at one moment. */
export interface Known {
  /** The gossip states, sorted by id. Their `heartbeat` and `writes` may have risen since. */
  readonly states: readonly KeptState[];
  /** The `heartbeat` and `writes` of each gossip state at the time of the snapshot. */
  readonly counts: Counts;
  /** A digest of the gossip states without their `heartbeat` and `writes` fields. */
  readonly fingerprint: string;
}

export interface News {
  readonly state: NodeState;
  readonly restarted: boolean;
}

/** A gossip state as it is sent: without field names, as one round can carry hundreds. */
export type StateLine = readonly [
  id: NodeId,
  dataId: string,
  incarnation: number,
  bootNumber: number,
  writes: number,
  heartbeat: number,
  intervalMs: number,
  status?: Exclude<LifeStatus, "settled">,
];

export function lineOf(state: NodeState): StateLine {
  const { id, dataId, incarnation, bootNumber, writes, heartbeat, intervalMs, status } = state;
  const line = [id, dataId, incarnation, bootNumber, writes, heartbeat, intervalMs] as const;
  return status === undefined ? line : [...line, status];
}

export function stateOf(line: StateLine): NodeState {
  const [id, dataId, incarnation, bootNumber, writes, heartbeat, intervalMs, status] = line;
  const state = { id, dataId, incarnation, bootNumber, writes, heartbeat, intervalMs };
  return status === undefined ? state : { ...state, status };
}

/** A summary of the known states, with enough of each to tell which side has the newer one. */
export type Digest = readonly DigestLine[];
type DigestLine = readonly [
  id: NodeId,
  incarnation: number,
  heartbeat: number,
  bootNumber: number,
];

interface Reconciliation {
  /** The states that the peer lacks, or has in an older version or from another boot. */
  readonly newer: readonly NodeState[];
  /** The nodes whose state this node lacks, or has in an older version than the peer. */
  readonly wanted: readonly NodeId[];
}

/** The bounds of the adaptive gossip interval, as multiples of the configured interval. */
const ADAPTIVE_MIN = 0.25;
const ADAPTIVE_MAX = 4;
/** The factor by which the adaptive interval grows after each interval without a change. */
const ADAPTIVE_RELAX = 1.25;

export class GossipCore {
  private states = new Map<NodeId, KeptState>();
  /** A cache of the states, sorted by id; null after a state was added, removed or replaced. */
  private sorted: readonly KeptState[] | null = null;
  /** The XOR of the digests of all gossip states, each taken without `heartbeat` and `writes`. */
  private sum: Digest64 = { high: 0, low: 0 };
  /** `sum` as the text that each round sends. */
  private fingerprint = "";
  private factor = 1;
  private hasChanged = false;

  constructor(
    readonly self: NodeId,
    private life: Life,
    private readonly baseMs: number,
    private readonly adaptive: boolean,
    private status: LifeStatus = "settled",
  ) {
    this.beat();
  }

  get intervalMs(): number {
    return Math.max(1, Math.round(this.baseMs * this.factor));
  }

  /**
   * Chooses the length of the next adaptive interval: the shortest after a change, and otherwise a
   * longer one than the last, up to a limit. The length must not change within an interval, because
   * peers are told the length and use it to judge this node's silence.
   */
  adapt(): void {
    if (!this.adaptive) return;
    const relaxed = Math.min(ADAPTIVE_MAX, this.factor * ADAPTIVE_RELAX);
    this.factor = this.hasChanged ? ADAPTIVE_MIN : relaxed;
    this.hasChanged = false;
  }

  /** Raises this node's heartbeat, and publishes `writes`, its disk's count of changes. */
  beat(writes = this.life.writes): void {
    this.life = { ...this.life, writes };
    const heartbeat = (this.states.get(this.self)?.heartbeat ?? 0) + 1;
    const { self: id, life, intervalMs, status } = this;
    const { dataId, incarnation, bootNumber } = life;
    const own = { id, dataId, incarnation, bootNumber, writes, heartbeat, intervalMs };
    this.set(status === "settled" ? own : { ...own, status });
  }

  /** Sets what this node gossips about its boot and its disk, and raises its heartbeat. */
  describe(life: Life, status: LifeStatus): void {
    this.life = life;
    this.status = status;
    this.beat();
  }

  /** Notes a change that peers should hear of soon, so that the next adaptive interval is short. */
  onChange(): void {
    this.hasChanged = true;
  }

  own(): NodeState {
    return this.states.get(this.self) as NodeState;
  }

  /** Forgets the states of all nodes except this node and `peers`. */
  keepOnly(peers: ReadonlySet<NodeId>): void {
    for (const [id, state] of this.states) {
      if (id === this.self || peers.has(id)) continue;
      this.states.delete(id);
      this.toggle(state);
    }
  }

  private set(state: NodeState): void {
    const known = this.states.get(state.id);
    if (known !== undefined && differsInCountsOnly(state, known)) {
      known.heartbeat = state.heartbeat;
      known.writes = state.writes;
      return;
    }
    if (known !== undefined) this.toggle(known);
    this.toggle(state);
    this.states.set(state.id, { ...state });
  }

  /** Adds a state to the fingerprint or removes it. With XOR, both are the same operation. */
  private toggle(state: NodeState): void {
    const { high, low } = digest64(JSON.stringify(lineOf({ ...state, heartbeat: 0, writes: 0 })));
    this.sum = { high: this.sum.high ^ high, low: this.sum.low ^ low };
    this.fingerprint = hex(this.sum.high) + hex(this.sum.low);
    this.sorted = null;
  }

  /** Returns the states sorted by id, so that nodes with the same states list them in one order. */
  private inOrder(): readonly KeptState[] {
    if (this.sorted !== null) return this.sorted;
    const sorted = [...this.states.values()].sort((a, b) => compareText(a.id, b.id));
    this.states = new Map(sorted.map((state) => [state.id, state]));
    return this.sorted = sorted;
  }

  known(): Known {
    const states = this.inOrder();
    const counts: number[] = [];
    for (const { heartbeat, writes } of states) counts.push(heartbeat, writes);
    return { states, counts, fingerprint: this.fingerprint };
  }

  digest(): Digest {
    return this.inOrder().map(({ id, incarnation, heartbeat, bootNumber }) =>
      [id, incarnation, heartbeat, bootNumber] as const
    );
  }

  compare(digest: Digest): Reconciliation {
    const newer: NodeState[] = [];
    const wanted: NodeId[] = [];
    const mentioned = new Set<NodeId>();
    for (const [id, incarnation, heartbeat, bootNumber] of digest) {
      mentioned.add(id);
      const known = this.states.get(id);
      const order = known === undefined
        ? -1
        : known.incarnation - incarnation || known.heartbeat - heartbeat;
      if (order < 0) wanted.push(id);
      // A gossip state from another start of its node is sent even if it is older. That node may
      // not know of that start, and may have to learn that its disk is a backup.
      const isOther = known !== undefined && known.bootNumber !== bootNumber;
      if (known !== undefined && (order > 0 || isOther)) newer.push(known);
    }
    for (const [id, state] of this.states) {
      if (!mentioned.has(id)) newer.push(state);
    }
    return { newer, wanted };
  }

  statesOf(ids: readonly NodeId[]): NodeState[] {
    return ids.map((id) => this.states.get(id)).filter((state) => state !== undefined);
  }

  /**
   * Stores each of the given states that is newer than the known one, except this node's own.
   * Returns the stored states, each with `restarted` set if its incarnation has risen.
   */
  absorb(states: readonly NodeState[]): News[] {
    const news: News[] = [];
    for (const state of states) {
      if (state.id === this.self) continue;
      const known = this.states.get(state.id);
      if (known !== undefined && !isNewer(state, known)) continue;
      this.set(state);
      news.push({ state, restarted: known !== undefined && state.incarnation > known.incarnation });
    }
    return news;
  }

  /**
   * Adopts each heartbeat in `theirs` that is newer than the known one, with its count of disk
   * writes. `theirs` holds a peer's values of both numbers for each gossip state in the snapshot
   * `told`. Skips this node and non-members. Returns the changed states.
   */
  advance(told: Known, theirs: Counts, isMember: (id: NodeId) => boolean): News[] {
    const news: News[] = [];
    const areStillKept = told.states === this.sorted;
    told.states.forEach((state, i) => {
      const [heartbeat, writes] = [theirs[2 * i] as number, theirs[2 * i + 1] as number];
      if (heartbeat <= (told.counts[2 * i] as number) || !isMember(state.id)) return;
      if (!areStillKept) news.push(...this.absorb([{ ...state, heartbeat, writes }]));
      else if (heartbeat > state.heartbeat && state.id !== this.self) {
        state.heartbeat = heartbeat;
        state.writes = writes;
        news.push({ state, restarted: false });
      }
    });
    return news;
  }

  /** The mean of the last known gossip intervals of all nodes, including this one. */
  get meanIntervalUs(): Micros {
    let sumMs = 0;
    for (const { intervalMs } of this.states.values()) sumMs += intervalMs;
    return sumMs / this.states.size * 1_000;
  }

  /**
   * Returns this node's state as a peer knows it, if the peer's counts `theirs` have a higher
   * heartbeat or count of writes for this node than `told` has. Otherwise returns null.
   */
  ownIfAhead(told: Known, theirs: Counts): NodeState | null {
    const i = told.states.findIndex(({ id }) => id === this.self);
    const [heartbeat, writes] = [theirs[2 * i] as number, theirs[2 * i + 1] as number];
    const isAhead = heartbeat > (told.counts[2 * i] as number) ||
      writes > (told.counts[2 * i + 1] as number);
    return isAhead ? { ...told.states[i] as NodeState, heartbeat, writes } : null;
  }

  /** Returns the node's last known gossip interval, or the configured interval if none is known. */
  intervalUsOf(id: NodeId): Micros {
    return (this.states.get(id)?.intervalMs ?? this.baseMs) * 1_000;
  }
}

function isNewer(state: NodeState, known: NodeState): boolean {
  return (state.incarnation - known.incarnation || state.heartbeat - known.heartbeat) > 0;
}

function differsInCountsOnly(state: NodeState, known: NodeState): boolean {
  return state.incarnation === known.incarnation && state.bootNumber === known.bootNumber &&
    state.dataId === known.dataId && state.intervalMs === known.intervalMs &&
    state.status === known.status;
}
