/**
 * Mutants that break invariants of requests, replies, records and counters. An assert in the core
 * (`lib/dynamo/util/assert.ts`) must stop the node at once.
 */
import { Requests } from "../../dynamo/context/requests.ts";
import { type Conversation, Conversations } from "../../dynamo/conversations.ts";
import type { Outbox } from "../../dynamo/outbox.ts";
import { HintBook } from "../../dynamo/records/hints.ts";
import { LocalRecords } from "../../dynamo/records/local_records.ts";
import type { Change } from "../../dynamo/records/record_changes.ts";
import { AntiEntropy } from "../../dynamo/repair/anti_entropy.ts";
import { Handoff, type HintDelivery } from "../../dynamo/repair/handoff.ts";
import { MerkleTree } from "../../dynamo/repair/merkle.ts";
import { KnownForwards } from "../../dynamo/requests/forward_core.ts";
import { writeFailure } from "../../dynamo/requests/quorum_failures.ts";
import { Writes } from "../../dynamo/requests/writes.ts";
import type { ClientReply } from "../../dynamo/types/client_messages.ts";
import { alterReplica } from "./patches.ts";

/** Mutant: a client is answered after W acknowledgements, and again when the write ends. */
export const answeredTwice = () =>
  alterReplica(({ parts: { writes } }) => {
    writes["conclude"] = function (this: Writes, put, outcome) {
      const conversation = this["node"].conversations.get(put.id);
      if (put.enough && conversation !== undefined) this["acknowledge"](conversation, put);
      Writes.prototype["conclude"].call(this, put, outcome);
    };
  });

/** Mutant: at the timeout, a write's conversation ends before its client is answered. */
export const repliedAfterEnd = () =>
  alterReplica(({ parts: { writes } }) => {
    writes.onTimeout = function (this: Writes, conversation, put) {
      this["conclude"](put, put.enough ? "ok" : "quorum-not-met");
      if (put.repliedAt === null) this["fail"](conversation, put, writeFailure(put));
    };
  });

/**
 * Mutant: instead of a stand-in, the silent replica is asked again, as if it were another replica.
 */
export const askedTwice = () =>
  alterReplica(({ parts: { writes } }) => {
    writes["replace"] = function (this: Writes, conversation, put, node) {
      this["send"](
        conversation,
        put,
        { node, primary: true, standsInFor: null, slot: null },
        false,
      );
      return true;
    };
  });

/** Mutant: an acknowledgement is counted when it arrives and again when it is processed. */
export const ackCountedTwice = () =>
  alterReplica(({ parts: { writes } }) => {
    writes.onReply = function (this: Writes, conversation, put, from, reply) {
      if (reply.status === "stored") put.responses.answerers.push(from);
      Writes.prototype.onReply.call(this, conversation, put, from, reply);
    };
  });

/** Mutant: a write is acknowledged as soon as its coordinator has stored it, whatever W is. */
export const acknowledgedBelowW = () =>
  alterReplica(({ parts: { writes } }) => {
    writes["onProgress"] = function (this: Writes, conversation, put) {
      if (put.repliedAt === null && put.replyContext !== null) {
        this["acknowledge"](conversation, put);
      }
      Writes.prototype["onProgress"].call(this, conversation, put);
    };
  });

/** Mutant: a write whose last replica has failed is ended first, and then asks a stand-in. */
export const calledAfterEnd = () =>
  alterReplica(({ parts: { writes } }) => {
    writes["replace"] = function (this: Writes, conversation, put, node, mayAsk) {
      if (put.settled) this["conclude"](put, put.enough ? "ok" : "quorum-not-met");
      return Writes.prototype["replace"].call(this, conversation, put, node, mayAsk);
    };
  });

/** Mutant: when a conversation ends, its calls stay in the table of open calls. */
export const callsOutliveConversation = () =>
  alterReplica(({ node: { conversations } }) => {
    conversations.end = function (this: Conversations, id: number) {
      this["open"].take(id);
    };
  });

/**
 * Mutant: when a conversation ends, the bytes of the answers that it held still count as memory in
 * use.
 */
export const bytesKept = () =>
  alterReplica(({ node: { conversations } }) => {
    conversations.end = function (this: Conversations, id: number) {
      const conversation = this.get(id);
      if (conversation !== undefined) conversation.bytes = 0;
      Conversations.prototype.end.call(this, id);
    };
  });

/** Mutant: a failed request is subtracted twice from the number of requests in flight. */
export const inFlightCountedDown = () =>
  alterReplica(({ node }) => {
    node.requests.finish = function (
      this: Requests,
      conversation: Conversation,
      reply: ClientReply,
    ) {
      if (reply.status === "error") this.inFlight--;
      Requests.prototype.finish.call(this, conversation, reply);
    };
  });

/**
 * Mutant: the duplicate of a forwarded write that is still in progress is treated as a new write.
 */
export const forwardCarriedOutTwice = () =>
  alterReplica(({ node: { forwards } }) => {
    forwards.admit = function (this: KnownForwards, requestId: string, request: number) {
      const decision = KnownForwards.prototype.admit.call(this, requestId, request);
      return decision.kind === "waiting" ? { kind: "new" } : decision;
    };
  });

/**
 * Mutant: a change that arrives while its record is being stored is applied at once, and is
 * acknowledged when that store ends, although the store does not include it.
 */
export const appliedWhileStoring = () =>
  alterReplica(({ node: { records } }) => {
    records.change = function (this: LocalRecords, key: string, change: Change, out: Outbox) {
      const work = this["works"].get(key);
      if (work?.phase !== "storing") {
        return LocalRecords.prototype.change.call(this, key, change, out);
      }
      work.applied.push(this["apply"](work, change, out));
      return true;
    };
  });

/** Mutant: a node accepts hints without a limit. */
export const hintsUnbounded = () =>
  alterReplica(({ node: { hints } }) => {
    hints.hasRoom = () => true;
  });

/** Mutant: a hint that has reached the disk is subtracted twice from the hints being stored. */
export const hintsSettledTwice = () =>
  alterReplica(({ node: { hints } }) => {
    hints.settleChange = function (this: HintBook, change, certain) {
      HintBook.prototype.settleChange.call(this, change, certain);
      HintBook.prototype.settleChange.call(this, change, certain);
    };
  });

/** Mutant: a delivered hint is subtracted from its target's count, but not from the total. */
export const hintSumForgotten = () =>
  alterReplica(({ node: { hints } }) => {
    hints["change"] = function (this: HintBook, node, by) {
      const held = this["held"];
      HintBook.prototype["change"].call(this, node, by);
      if (by < 0) this["held"] = held;
    };
  });

/** Mutant: the delivery of a hint is ended twice, first by its answer and then as a failure. */
export const deliveryEndedTwice = () =>
  alterReplica(({ parts: { handoff } }) => {
    handoff.onReply = function (this: Handoff, conversation, delivery: HintDelivery, reply) {
      Handoff.prototype.onReply.call(this, conversation, delivery, reply);
      this.onFailed(delivery);
    };
  });

/** Mutant: anti-entropy ends every repair of a key twice. */
export const repairEndedTwice = () =>
  alterReplica(({ parts: { antiEntropy } }) => {
    antiEntropy.onRepairOver = function (this: AntiEntropy, exchange: number, wentWell: boolean) {
      AntiEntropy.prototype.onRepairOver.call(this, exchange, wentWell);
      AntiEntropy.prototype.onRepairOver.call(this, exchange, wentWell);
    };
  });

/** Mutant: changing a leaf of a Merkle tree does not change the tree's root hash. */
export const rootNotRehashed = () =>
  alterReplica(({ node: { trees } }) => {
    for (const tree of trees["trees"].values()) {
      tree["toggleLeaf"] = function (this: MerkleTree, leaf, by) {
        const root = [this["words"]?.[0] ?? 0, this["words"]?.[1] ?? 0];
        MerkleTree.prototype["toggleLeaf"].call(this, leaf, by);
        this["words"]?.set(root);
      };
    }
  });

/**
 * Mutant: when the first deadline is removed from the heap, the last one takes its place and is not
 * sifted down.
 */
export const deadlinesUnsorted = () =>
  alterReplica(({ node: { deadlines } }) => {
    deadlines["queue"]["emptyTop"] = () => 0;
  });
