/**
 * Gossip: what nodes know of each other, spread by push-pull (Demers et al., 1987; SOSP 2007, section
 * 4.8.1). Each interval a node picks one random peer, sends a digest of what it knows, gets back what
 * the peer knows better, and sends what the peer asked for. A rumour reaches n nodes in about
 * log3 n + log2 ln n rounds.
 *
 * Only a node itself writes its state, and every heartbeat makes it newer: states are ordered by
 * (incarnation, heartbeat). So of two states the newer one is kept, whichever node sends it.
 */
import type { Micros, NodeId } from "../types/ids.ts";
import type { Life, LifeStatus } from "../types/life.ts";
import { compareText } from "../util/compare.ts";
import { type Digest64, digest64, hex } from "../util/digest.ts";
import type { Counts } from "./counts.ts";

/** What a node says of itself. Plain JSON. */
export interface NodeState extends Life {
  readonly id: NodeId;
  readonly heartbeat: number;
  /** Its present gossip interval, ms. */
  readonly intervalMs: number;
  /** Absent when it is settled. */
  readonly status?: Exclude<LifeStatus, "settled">;
}

/** A state that this node keeps. Its counts rise in place; any other change replaces it. */
interface KeptState extends NodeState {
  heartbeat: number;
  writes: number;
}

/** What this node knew at one moment. */
export interface Known {
  /** Sorted by id. Their counts may have risen since. */
  readonly states: readonly KeptState[];
  readonly counts: Counts;
  /** Two nodes with the same fingerprint know the same states but for their counts. */
  readonly fingerprint: string;
}

export interface News {
  readonly state: NodeState;
  readonly restarted: boolean;
}

/** A state as it travels: without the names of its fields, as a round has hundreds of them. */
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

/** One entry a node: enough to tell which side has the newer state. */
export type Digest = readonly DigestLine[];
type DigestLine = readonly [
  id: NodeId,
  incarnation: number,
  heartbeat: number,
  bootNumber: number,
];

interface Reconciliation {
  /** States that are newer on this side. */
  readonly newer: readonly NodeState[];
  /** Nodes whose state is newer on the other side. */
  readonly wanted: readonly NodeId[];
}

/** The adaptive interval's range, as factors of the configured one, and how fast it relaxes. */
const ADAPTIVE_MIN = 0.25;
const ADAPTIVE_MAX = 4;
const ADAPTIVE_RELAX = 1.25;

export class GossipCore {
  private states = new Map<NodeId, KeptState>();
  /** The states in the order of their ids; null when one has come, gone or been replaced. */
  private sorted: readonly KeptState[] | null = null;
  /** The exclusive or of the digests of all states, without their counts. */
  private fingerprint: Digest64 = { high: 0, low: 0 };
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
   * A new interval begins. An adaptive one is short after a change, and grows without. It stays as it
   * is until the next one: peers are told of it, and expect the next heartbeat by then.
   */
  adapt(): void {
    if (!this.adaptive) return;
    const relaxed = Math.min(ADAPTIVE_MAX, this.factor * ADAPTIVE_RELAX);
    this.factor = this.hasChanged ? ADAPTIVE_MIN : relaxed;
    this.hasChanged = false;
  }

  /** Raises this node's heartbeat. `writes` is how many changes its disk has taken. */
  beat(writes = this.life.writes): void {
    this.life = { ...this.life, writes };
    const heartbeat = (this.states.get(this.self)?.heartbeat ?? 0) + 1;
    const { self: id, life, intervalMs, status } = this;
    const { dataId, incarnation, bootNumber } = life;
    const own = { id, dataId, incarnation, bootNumber, writes, heartbeat, intervalMs };
    this.set(status === "settled" ? own : { ...own, status });
  }

  /** Sets what this node tells of itself. */
  describe(life: Life, status: LifeStatus): void {
    this.life = life;
    this.status = status;
    this.beat();
  }

  /** Something has changed that others should hear of soon: the next adaptive interval is short. */
  onChange(): void {
    this.hasChanged = true;
  }

  own(): NodeState {
    return this.states.get(this.self) as NodeState;
  }

  /** Forgets all other nodes: what is remembered of former members is in the membership. */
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

  /** Adds a state that has come to the fingerprint, or takes one out that has gone. */
  private toggle(state: NodeState): void {
    const { high, low } = digest64(JSON.stringify(lineOf({ ...state, heartbeat: 0, writes: 0 })));
    this.fingerprint = { high: this.fingerprint.high ^ high, low: this.fingerprint.low ^ low };
    this.sorted = null;
  }

  /** Sorted, so that what is told depends on what is known and not on how it was learned. */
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
    const { high, low } = this.fingerprint;
    return { states, counts, fingerprint: hex(high) + hex(low) };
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
      // Another boot is sent whichever is newer: the node itself may not know of it.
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
   * Takes over the states of others that are newer; returns those, and whether the node has
   * restarted.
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

  /** Like {@link absorb}, for a peer's counts of the states that this node has `told` it. */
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

  /** The gossip interval of the node's last known state, µs. */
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
