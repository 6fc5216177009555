/**
 * The conversations that a replica has open, who waits for the outcome of each, and which call to a
 * peer belongs to which.
 */
import type { PeerView } from "./requests/forward_core.ts";
import { ReadLatency } from "./requests/read_latency.ts";
import type { Micros, NodeId } from "./types/ids.ts";
import { assert } from "./util/assert.ts";
import { IdTable } from "./util/id_table.ts";

/**
 * Decides what the answers of one conversation mean: of a request, a gossip round, a comparison of
 * trees. `kind` tells who carries it out: see `conversation_handlers.ts`.
 */
export interface Coordinator {
  readonly id: number;
  readonly kind: string;
}

/** Who is answered when a conversation has its outcome. */
export type Origin = Requester & {
  /**
   * For the reply to a delete without a context: whether its read met a value. The origin carries
   * this because the write may be passed on to another node, as a delete with a context.
   */
  readonly found?: boolean;
};

type Requester =
  /** `isLastResort`: the request was to be forwarded, and no other node has taken it. */
  | { readonly kind: "client"; readonly request: number; readonly isLastResort?: true }
  /** A peer that forwarded a read. */
  | { readonly kind: "peer"; readonly request: number }
  /** Peers that forwarded a write: all copies of it are answered alike. */
  | { readonly kind: "forward"; readonly requestId: string }
  /** The node started this itself. */
  | { readonly kind: "self" };

export interface Conversation<C extends Coordinator = Coordinator> {
  readonly coordinator: C;
  readonly origin: Origin;
  readonly calls: number[];
  /** The era in which it began: what it carries is no older (`reaping.ts`). */
  readonly era: number;
  /**
   * The size of the values that the conversation has received in answers, and keeps until it ends.
   */
  bytes: number;
}

export interface Call {
  readonly conversation: number;
  readonly to: NodeId;
  readonly sentAt: Micros;
  /** The size of the values that the call has sent. They are kept until the answer arrives. */
  readonly bytes: number;
  readonly debt: Debt;
}

/** What a peer's messages tell of it. */
interface Signs {
  /** When it last answered a call. */
  answeredAt: Micros;
  /** When any message of it last came. */
  heardAt: Micros;
  /** How long its last answer took, or a later call has waited in vain, µs; and when that was. */
  delayUs: Micros;
  delayAt: Micros;
  /** The delay of its quickest recent answer, µs; 0 before the first. */
  quickestUs: Micros;
}

const NO_SIGNS: Readonly<Signs> = {
  answeredAt: -Infinity,
  heardAt: -Infinity,
  delayUs: 0,
  delayAt: 0,
  quickestUs: 0,
};
/** A peer's quickest delay grows by itself in this time, µs, so that a link may become slower. */
const QUICKEST_GROWS_US = 60_000_000;

/** What a peer owes this node. */
interface Debt {
  readonly signs: Signs;
  /** Calls without an answer. */
  calls: number;
  /** Since this time (µs) it has owed at least one answer without any sign of life. */
  since: Micros;
  /**
   * How long it usually stays silent while it owes an answer, µs: a moving average, 0 before the
   * first.
   */
  silenceUs: Micros;
  /** How long its last answer to a read took; undefined before the first. */
  lastReadUs: Micros | undefined;
  /** Sampled only under `readFanout: quorum`. */
  readonly readLatency: ReadLatency;
}

interface Members {
  readonly era: number;
  isActive(node: NodeId): boolean;
}

/**
 * Weight of the newest silence in the moving average, as in TCP's estimate of round trips (RFC
 * 6298).
 */
const NEWEST = 1 / 8;
/** A peer is late when it is silent this many times longer than usual. */
const LATE_FACTOR = 4;

export class Conversations implements PeerView {
  private readonly open = new IdTable<Conversation>();
  private readonly calls = new IdTable<Call>();
  private readonly debts = new Map<NodeId, Debt>();
  /** The total size of the values that open conversations have sent or received. */
  bytes = 0;

  constructor(private readonly membership: Members, private readonly bytesMax: number) {}

  /** Whether background work may begin to send another record. */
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
   * Whether a copy that was read in that era may be older than a tombstone which is forgotten by
   * now: see `reaping.ts`.
   */
  isOutdated(era = 0): boolean {
    return era < this.membership.era - 1;
  }

  /** Likewise for what the conversation has read since it began. */
  hasOutdated(id: number): boolean {
    return this.isOutdated(this.open.get(id)?.era);
  }

  isOpen(id: number): boolean {
    return this.open.has(id);
  }

  /**
   * The conversation with that id, if its coordinator is of that class; undefined when it is over.
   */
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

  /** Whether one of these coordinators is at work. */
  some(isMeant: (coordinator: Coordinator) => boolean): boolean {
    for (const [, { coordinator }] of this.open.entries()) if (isMeant(coordinator)) return true;
    return false;
  }

  /** Forgets the conversation and whatever answers are still owed to it. */
  end(id: number): void {
    const conversation = this.open.take(id);
    if (conversation === undefined) return;
    this.bytes -= conversation.bytes;
    for (const call of conversation.calls) this.endCall(call);
    assert(this.bytes >= 0, "bytes under way are never negative", id, this.bytes);
    const isLast = this.open.size === 0;
    assert(!isLast || this.bytes === 0, "bytes under way belong to conversations", id, this.bytes);
  }

  /** Members come and go: forgets how former ones have answered. */
  onRing(): void {
    for (const [node, debt] of this.debts) this.forgetFormer(node, debt);
  }

  /** A node that is no member is remembered only while it owes an answer. */
  private forgetFormer(node: NodeId, { calls }: Debt): void {
    if (calls === 0 && !this.membership.isActive(node)) this.debts.delete(node);
  }

  /** An answer with values has come, which the conversation keeps. */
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

  /** The call and its conversation, once; undefined for late or unknown answers. */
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

  /** The call was answered at `now`: updates how long the node usually takes to speak. */
  noteAnswer({ debt, to, sentAt, conversation }: Call, now: Micros): void {
    const { signs } = debt;
    // The time of a forwarded request includes that of other nodes.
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

  /** A message of the node came at `now`: it is alive, whatever it still owes. */
  noteContact(node: NodeId, now: Micros): void {
    const debt = this.debts.get(node);
    if (debt !== undefined) debt.since = debt.signs.heardAt = now;
  }

  /**
   * Whether the node has owed an answer for so long, and for much longer than usual, without any sign
   * of life: no evidence of a failure yet, and enough to prefer another.
   */
  isLate(node: NodeId, afterUs: Micros, now: Micros): boolean {
    const debt = this.debts.get(node);
    if (debt === undefined || debt.calls === 0) return false;
    return now - debt.since > Math.max(afterUs, LATE_FACTOR * debt.silenceUs);
  }

  /** The node has answered a call of `sentAt` only now, or has not answered it yet. */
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

  load(node: NodeId): number {
    return this.debts.get(node)?.calls ?? 0;
  }

  /** Undefined for a node that was never called. */
  readLatency(node: NodeId): ReadLatency | undefined {
    return this.debts.get(node)?.readLatency;
  }

  lastReadUs(node: NodeId): Micros | undefined {
    return this.debts.get(node)?.lastReadUs;
  }
}
