/** Repairs the keys that an anti-entropy exchange has found to differ between two nodes. */
import type { Mover, Turn } from "../context/record_window.ts";
import type { Conversation } from "../conversations.ts";
import type { NodeContext } from "../node_context.ts";
import { type Micros, MICROS_PER_MS, type NodeId } from "../types/ids.ts";
import type { PeerReply } from "../types/peer_messages.ts";
import type { StoredRecord } from "../types/records.ts";
import { valueBytes } from "../versions/value_bytes.ts";
import { sameSiblings } from "../versions/versions.ts";
import type { DifferingKey, Exchange } from "./exchange.ts";

/** Copies are stalled after this many `timeoutMs` without a record. A value of 1 MiB may take 9. */
const TIMEOUTS_STALLED = 10;

/**
 * The repair of one key that differs. This node fetches and merges the peer's record, and sends the
 * result back if the peer's copy differs from it. A small record that the peer has not listed is
 * sent without a fetch. A large one is not: it may have waited long for its turn, and another node
 * may have sent it meanwhile. The fetch costs little then, because a host does not let a peer send
 * large values that it has on its own disk (`nodes/rpc/known_values.ts`).
 */
export class KeyRepair {
  readonly kind = "key-repair";
  /** The size of the larger of the records that the repair has fetched and sent. */
  movedBytes = 0;

  constructor(
    readonly id: number,
    readonly exchange: number,
    readonly peer: NodeId,
    readonly key: string,
    readonly turn: Turn,
  ) {}
}

/** A key that an exchange is about to repair. */
interface DueKey extends DifferingKey {
  readonly exchange: Exchange;
}

/** The part of anti-entropy that runs the exchanges to which the repairs belong. */
interface Exchanges {
  readonly orders: { has(exchange: number): boolean };
  onRepairOver(exchange: number, wentWell: boolean): void;
}

export class KeyRepairs implements Mover<DueKey> {
  /** The number of records that this node's transfers have fetched, and when it was first seen. */
  private progress: { readonly keysTaken: number; readonly seenAt: Micros } | null = null;

  constructor(private readonly node: NodeContext, private readonly exchanges: Exchanges) {}

  /**
   * True if a periodic exchange should skip a record, because other work brings it to the node that
   * is behind. Otherwise several nodes would send it over the same link at the same time.
   *
   * - A node that is copying the record's range from its owners gets the record with that copy.
   * - A peer fetches a large record in its own exchanges, which it runs one at a time. If wrong
   *   clocks make the wrong node seem behind, that node still repairs both copies.
   */
  isLeftToOthers(exchange: Exchange, { bytes, behind }: DifferingKey): boolean {
    if (behind === null || this.exchanges.orders.has(exchange.id)) return false;
    if (behind === "own") return this.isCopying(exchange.currentRange);
    return exchange.isPeerCopying || bytes !== 0;
  }

  /**
   * True if this node has yet to copy the range from an owner that is up, and its copies are not
   * stalled. The range may still wait for its turn, so a record of any range counts as progress.
   */
  isCopying(range: number): boolean {
    const { config, counters: { keysTaken }, liveness, out: { now }, recovery, ring } = this.node;
    const copy = recovery.holdings.copies.get(ring.range(range).start);
    if (!copy?.sources.some((id) => liveness.isUp(id))) return false;
    if (this.progress?.keysTaken !== keysTaken) this.progress = { keysTaken, seenAt: now };
    const stalledUs = TIMEOUTS_STALLED * config.timeoutMs * MICROS_PER_MS;
    return Math.abs(now - this.progress.seenAt) < stalledUs;
  }

  begin(exchange: Exchange, differing: DifferingKey): void {
    this.node.recordWindow.enter(exchange.peer, differing.bytes, this, { ...differing, exchange });
  }

  onTurn({ exchange, key, atPeer, bytes }: DueKey, turn: Turn): void {
    const { node } = this;
    const id = node.out.nextId();
    const repair = new KeyRepair(id, exchange.id, exchange.peer, key, turn);
    const own = node.conversations.add(repair, { kind: "self" });
    node.calls.watch(id, node.out.now, turn.timeoutMs);
    if (atPeer || bytes !== 0) {
      const get = { method: "replica.get", key, purpose: "repair" } as const;
      node.calls.send(own, exchange.peer, get, turn.timeoutMs);
    } else {
      node.records.read(key, { kind: "conversation", conversation: id }, node.out);
    }
  }

  onPeerDown({ exchange }: DueKey): void {
    this.exchanges.onRepairOver(exchange.id, false);
  }

  /** Handles the peer's reply to a repair's get or put, and merges a fetched record locally. */
  onPeerRecord(repair: KeyRepair, reply: PeerReply): void {
    const { node } = this;
    if (reply.status === "stored") this.finish(repair, true);
    else if (reply.status === "error" && reply.error.code === "record-damaged") {
      // The peer's copy is damaged, and the peer replaces that copy by itself. Only an operator's
      // exchange counts the key as failed, which makes `admin repair` compare once more.
      this.finish(repair, !this.exchanges.orders.has(repair.exchange));
    } else if (
      reply.status !== "record" ||
      node.out.guard("answer-outdated", node.conversations.hasOutdated(repair.id))
    ) {
      this.finish(repair, false);
    } else {
      const { siblings } = reply;
      repair.movedBytes = valueBytes(siblings);
      const taken = node.records.change(repair.key, {
        kind: "merge",
        siblings,
        request: null,
        hintFor: null,
        repair: repair.id,
      }, node.out);
      if (!taken) this.finish(repair, false);
    }
  }

  /** Continues a repair after the local merge: sends the result to the peer if its copy differs. */
  onMerged(id: number, merged: StoredRecord["siblings"], theirs: StoredRecord["siblings"]): void {
    const conversation = this.node.conversations.find(id, KeyRepair);
    if (conversation === undefined) return;
    const repair = conversation.coordinator;
    // If this node has just reaped the key's tombstone, `merged` is empty and nothing is sent.
    if (merged.length === 0 || sameSiblings(merged, theirs)) this.finish(repair, true);
    else this.push(conversation, repair, merged);
  }

  onMergeFailed(id: number): void {
    const repair = this.node.conversations.find(id, KeyRepair)?.coordinator;
    if (repair !== undefined) this.finish(repair, false);
  }

  /** Sends the peer this node's record of a key that the peer did not list. */
  onOwnRecord(conversation: Conversation, repair: KeyRepair, record: StoredRecord | null): void {
    if (record === null) this.finish(repair, true);
    else this.push(conversation, repair, record.siblings);
  }

  private push(
    conversation: Conversation,
    repair: KeyRepair,
    siblings: StoredRecord["siblings"],
  ): void {
    const { out, recovery } = this.node;
    if (out.guard("disk-withheld", recovery.offersNothingTo(repair.peer))) {
      return this.finish(repair, false);
    }
    const put = { method: "replica.put", key: repair.key, siblings, purpose: "repair" } as const;
    repair.movedBytes = Math.max(repair.movedBytes, valueBytes(siblings));
    this.node.calls.sendRecord(conversation, repair.peer, put, repair.turn.timeoutMs);
  }

  finish(repair: KeyRepair, wentWell: boolean): void {
    const { node } = this;
    node.conversations.end(repair.id);
    node.recordWindow.end(repair.turn, wentWell ? repair.movedBytes : 0);
    if (wentWell) node.counters.keysRepaired++;
    this.exchanges.onRepairOver(repair.exchange, wentWell);
  }
}
