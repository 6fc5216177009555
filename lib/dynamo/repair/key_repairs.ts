/** Repairs the keys that an anti-entropy exchange has found to differ between two nodes. */
import type { Conversation } from "../conversations.ts";
import type { NodeContext } from "../node_context.ts";
import type { NodeId } from "../types/ids.ts";
import type { PeerReply } from "../types/peer_messages.ts";
import type { StoredRecord } from "../types/records.ts";
import { sameSiblings } from "../versions/versions.ts";
import type { DifferingKey, Exchange } from "./exchange.ts";

/**
 * The repair of one key that differs. If the peer has listed the key (`atPeer`), this node fetches
 * and merges the peer's record, and sends the result back if the peer's copy differs from it.
 * Otherwise this node only sends its own record.
 */
export class KeyRepair {
  readonly kind = "key-repair";

  constructor(
    readonly id: number,
    readonly exchange: number,
    readonly peer: NodeId,
    readonly key: string,
    readonly atPeer: boolean,
  ) {}
}

/** The part of anti-entropy that runs the exchanges to which the repairs belong. */
interface Exchanges {
  readonly orders: { has(exchange: number): boolean };
  onRepairOver(repair: KeyRepair, wentWell: boolean): void;
}

export class KeyRepairs {
  constructor(private readonly node: NodeContext, private readonly exchanges: Exchanges) {}

  begin(exchange: Exchange, next: DifferingKey): void {
    const { node } = this;
    const id = node.out.nextId();
    const repair = new KeyRepair(id, exchange.id, exchange.peer, next.key, next.atPeer);
    const own = node.conversations.add(repair, { kind: "self" });
    node.calls.watch(id, node.out.now, node.config.timeoutMs);
    if (next.atPeer) {
      const get = { method: "replica.get", key: next.key, purpose: "repair" } as const;
      node.calls.send(own, exchange.peer, get, node.config.timeoutMs);
    } else {
      node.records.read(next.key, { kind: "conversation", conversation: id }, node.out);
    }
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
    const put = { method: "replica.put", key: repair.key, siblings, purpose: "repair" } as const;
    this.node.calls.sendRecord(conversation, repair.peer, put);
  }

  finish(repair: KeyRepair, wentWell: boolean): void {
    const { node } = this;
    node.conversations.end(repair.id);
    if (wentWell) node.counters.keysRepaired++;
    this.exchanges.onRepairOver(repair, wentWell);
  }
}
