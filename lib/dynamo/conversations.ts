/**
 * Tracks a replica's open conversations and their calls to peers. A *conversation* is one piece of
 * work that waits for replies, such as a get or a gossip round. The times of the calls and replies
 * also show how quickly each peer answers.
 */
import type { PeerView } from "./requests/forward_core.ts";
import { ReadLatency } from "./requests/read_latency.ts";
import type { Micros, NodeId } from "./types/ids.ts";
import { assert } from "./util/assert.ts";
import { IdTable } from "./util/id_table.ts";

/**
 * The state of one conversation, such as a get, a gossip round or a comparison of Merkle trees.
 * `kind` selects the conversation's handler in `conversation_handlers.ts`.
 */
export interface Coordinator {
  readonly id: number;
  readonly kind: string;
}

/** The requester that receives the outcome of a piece of work, such as a get. */
export type Origin = Requester & {
  /**
   * True if a delete without a context found a value when it read the key. The flag stays with the
   * requester, as the delete's write may be forwarded to another node, which does not read again.
   */
  readonly found?: boolean;
};

type Requester =
  /** A client of this node. `isLastResort` is set if forwarding found no coordinator. */
  | { readonly kind: "client"; readonly request: number; readonly isLastResort?: true }
  /** A peer that forwarded a read. */
  | { readonly kind: "peer"; readonly request: number }
  /** A peer that forwarded a write. Duplicates get the same outcome while it is remembered. */
  | { readonly kind: "forward"; readonly requestId: string }
  /** This node itself, for background work such as a gossip round or a repair. */
  | { readonly kind: "self" };

export interface Conversation<C extends Coordinator = Coordinator> {
  readonly coordinator: C;
  readonly origin: Origin;
  readonly calls: number[];
  /**
   * This node's era (the counter for reaping tombstones) when this work began. A record that the
   * work reads and then sends carries this era, so that old copies expire: see "Reaping tombstones"
   * in docs/design.md.
   */
  readonly era: number;
  /** The bytes of the values that replies have brought, which are held until this work ends. */
  bytes: number;
}

export interface Call {
  readonly conversation: number;
  readonly to: NodeId;
  readonly sentAt: Micros;
  /** The bytes of the values that the call has sent. They count as in use until the call ends. */
  readonly bytes: number;
  readonly debt: Debt;
}

/** How recently and how quickly a peer has responded. `Hedges` detects overload from this data. */
interface Signs {
  /** When the peer last answered a call that this node was still waiting for. */
  answeredAt: Micros;
  /** When the last request, or reply that was still awaited, arrived from the peer. */
  heardAt: Micros;
  /** The peer's latest delay: how long a reply took, or how long a late call had been open. */
  delayUs: Micros;
  delayAt: Micros;
  /** An estimate of the delay of the peer's quickest recent reply; 0 before the first sample. */
  quickestUs: Micros;
}

const NO_SIGNS: Readonly<Signs> = {
  answeredAt: -Infinity,
  heardAt: -Infinity,
  delayUs: 0,
  delayAt: 0,
  quickestUs: 0,
};
/**
 * In this time, a peer's quickest recent delay (`quickestUs`) can grow two- to threefold. Without
 * this growth, a link that has become slower for good could always look busy.
 */
const QUICKEST_GROWS_US = 60_000_000;

/** The replies that a peer owes this node, and statistics of its earlier replies. */
interface Debt {
  readonly signs: Signs;
  /** The number of open calls to the peer. */
  calls: number;
  /**
   * When the peer's present silence began: at its last request or awaited reply, or when `calls`
   * last rose from 0, whichever is later. The time has a meaning only while a call is open.
   */
  since: Micros;
  /** A moving average of how long the peer is silent before a reply; 0 before the first reply. */
  silenceUs: Micros;
  /** How long the peer's last reply to a read took; undefined before the first such reply. */
  lastReadUs: Micros | undefined;
  /** The peer's usual latency for reads. It is sampled only under `readFanout: quorum`. */
  readonly readLatency: ReadLatency;
}

interface Members {
  readonly era: number;
  isActive(node: NodeId): boolean;
}

/** The weight of the newest sample in `Debt.silenceUs`, as in TCP's round-trip time (RFC 6298). */
const NEWEST = 1 / 8;
/** `isLate` holds only if a peer's silence lasts more than this many times its usual silence. */
const LATE_FACTOR = 4;

export class Conversations implements PeerView {
  private readonly open = new IdTable<Conversation>();
  private readonly calls = new IdTable<Call>();
  private readonly debts = new Map<NodeId, Debt>();
  /** The bytes of the values that open calls have sent, or that unfinished work has received. */
  bytes = 0;

  constructor(private readonly membership: Members, private readonly bytesMax: number) {}

  /** True if values in flight take so few bytes that background work may move several at once. */
  get hasRoom(): boolean {
    return this.bytes < this.bytesMax;
  }

  get size(): number {
    return this.open.size;
  }

  get callsOpen(): number {
    return this.calls.size;
  }

  add<C extends Coordinator>(coordinator: C, origin: Origin): Conversation<C> {
    const { era } = this.membership;
    const conversation: Conversation<C> = { coordinator, origin, calls: [], bytes: 0, era };
    this.open.set(coordinator.id, conversation);
    return conversation;
  }

  get(id: number): Conversation | undefined {
    return this.open.get(id);
  }

  /**
   * True if `era` is at least two behind this node's era, the counter for reaping tombstones. A
   * copy that was read so long ago may hold a value whose tombstone has been reaped: see "Reaping
   * tombstones" in docs/design.md.
   */
  isOutdated(era = 0): boolean {
    return era < this.membership.era - 1;
  }

  /** True if the open work with this id began so long ago that its records could undo a delete. */
  hasOutdated(id: number): boolean {
    return this.isOutdated(this.open.get(id)?.era);
  }

  isOpen(id: number): boolean {
    return this.open.has(id);
  }

  find<C extends Coordinator>(
    id: number,
    type: abstract new (...args: never[]) => C,
  ): Conversation<C> | undefined {
    const conversation = this.open.get(id);
    return conversation?.coordinator instanceof type ? conversation as Conversation<C> : undefined;
  }

  get all(): Conversation[] {
    return Array.from(this.open.entries(), ([, conversation]) => conversation);
  }

  some(isMeant: (coordinator: Coordinator) => boolean): boolean {
    for (const [, { coordinator }] of this.open.entries()) if (isMeant(coordinator)) return true;
    return false;
  }

  /** Ends a piece of work, such as a get, and its open calls. Later replies to them are ignored. */
  end(id: number): void {
    const conversation = this.open.take(id);
    if (conversation === undefined) return;
    this.bytes -= conversation.bytes;
    for (const call of conversation.calls) this.endCall(call);
    assert(this.bytes >= 0, "bytes under way are never negative", id, this.bytes);
    const isLast = this.open.size === 0;
    assert(!isLast || this.bytes === 0, "bytes under way belong to conversations", id, this.bytes);
  }

  /** Drops the statistics of former members that have no open call. */
  onRing(): void {
    for (const [node, debt] of this.debts) this.forgetFormer(node, debt);
  }

  private forgetFormer(node: NodeId, { calls }: Debt): void {
    if (calls === 0 && !this.membership.isActive(node)) this.debts.delete(node);
  }

  /** Counts the bytes of a reply's values as in use until the work that asked for them ends. */
  keep(conversation: Conversation, bytes: number): void {
    conversation.bytes += bytes;
    this.bytes += bytes;
  }

  addCall(
    call: number,
    conversation: Conversation,
    to: NodeId,
    sentAt: Micros,
    bytes: number,
  ): void {
    const { id } = conversation.coordinator;
    assert(this.isOpen(id), "a call belongs to an open conversation", id, to);
    const debt = this.debts.get(to) ?? this.addDebt(to, sentAt);
    if (debt.calls++ === 0) debt.since = sentAt;
    conversation.calls.push(call);
    this.calls.set(call, { conversation: id, to, sentAt, bytes, debt });
    this.bytes += bytes;
  }

  private addDebt(to: NodeId, since: Micros): Debt {
    const readLatency = new ReadLatency();
    const signs = { ...NO_SIGNS };
    const debt: Debt = { signs, calls: 0, since, silenceUs: 0, lastReadUs: undefined, readLatency };
    this.debts.set(to, debt);
    return debt;
  }

  isCallOpen(id: number): boolean {
    return this.calls.has(id);
  }

  /** Ends an open call and returns it with its conversation; undefined if the call is not open. */
  takeCall(id: number): { call: Call; conversation: Conversation } | undefined {
    const call = this.endCall(id);
    if (call === undefined) return undefined;
    const conversation = this.open.get(call.conversation);
    assert(conversation !== undefined, "no call outlives its conversation", id, call.to);
    return { call, conversation };
  }

  private endCall(id: number): Call | undefined {
    const call = this.calls.take(id);
    if (call === undefined) return undefined;
    this.bytes -= call.bytes;
    call.debt.calls--;
    assert(call.debt.calls >= 0, "calls owed by a peer are never negative", call.to);
    this.forgetFormer(call.to, call.debt);
    return call;
  }

  /** Updates a peer's delays and its usual silence with a reply that arrived at `now`. */
  noteAnswer({ debt, to, sentAt, conversation }: Call, now: Micros): void {
    const { signs } = debt;
    // The reply to a forwarded request also waits for other nodes, so it is no sample of the delay.
    if (this.get(conversation)?.coordinator.kind !== "forward") {
      this.noteDelay(to, sentAt, now);
      const grownUs = signs.quickestUs * (1 + Math.abs(now - signs.answeredAt) / QUICKEST_GROWS_US);
      signs.quickestUs = grownUs > 0 ? Math.min(signs.delayUs, grownUs) : signs.delayUs;
    }
    signs.answeredAt = signs.heardAt = now;
    const silenceUs = now - debt.since;
    if (debt.silenceUs === 0) debt.silenceUs = silenceUs;
    else debt.silenceUs += NEWEST * (silenceUs - debt.silenceUs);
    debt.since = now;
  }

  /** Records that a request from the node has arrived, which ends the node's present silence. */
  noteContact(node: NodeId, now: Micros): void {
    const debt = this.debts.get(node);
    if (debt !== undefined) debt.since = debt.signs.heardAt = now;
  }

  /**
   * True if the node owes a reply, and has been silent for longer than both `afterUs` and
   * `LATE_FACTOR` times its usual silence. A late node need not have failed, but a forwarded
   * request usually goes to other nodes first.
   */
  isLate(node: NodeId, afterUs: Micros, now: Micros): boolean {
    const debt = this.debts.get(node);
    if (debt === undefined || debt.calls === 0) return false;
    return now - debt.since > Math.max(afterUs, LATE_FACTOR * debt.silenceUs);
  }

  /** Records the time since `sentAt` as the node's delay, whether or not the call is answered. */
  noteDelay(node: NodeId, sentAt: Micros, now: Micros): void {
    const signs = this.debts.get(node)?.signs;
    if (signs === undefined) return;
    signs.delayUs = now - sentAt;
    signs.delayAt = now;
  }

  signsOf(node: NodeId): Readonly<Signs> {
    return this.debts.get(node)?.signs ?? NO_SIGNS;
  }

  noteRead(call: Call, now: Micros): void {
    call.debt.lastReadUs = now - call.sentAt;
  }

  /** Returns the number of open calls to the node. */
  load(node: NodeId): number {
    return this.debts.get(node)?.calls ?? 0;
  }

  /** Returns the peer's usual latency for reads; undefined if the peer has no statistics. */
  readLatency(node: NodeId): ReadLatency | undefined {
    return this.debts.get(node)?.readLatency;
  }

  lastReadUs(node: NodeId): Micros | undefined {
    return this.debts.get(node)?.lastReadUs;
  }
}
