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
import type { KeyRepair } from "../../dynamo/repair/exchange.ts";
import { Handoff, type HintDelivery } from "../../dynamo/repair/handoff.ts";
import { MerkleTree } from "../../dynamo/repair/merkle.ts";
import { KnownForwards } from "../../dynamo/requests/forward_core.ts";
import { writeFailure } from "../../dynamo/requests/quorum_failures.ts";
import { Writes } from "../../dynamo/requests/writes.ts";
import type { ClientReply } from "../../dynamo/types/client_messages.ts";
import type { PeerReply } from "../../dynamo/types/peer_messages.ts";
import { alterReplica } from "./patches.ts";

/** A client is answered after W acknowledgements, and again after all. */
export const answeredTwice = () =>
  alterReplica(({ parts: { writes } }) => {
    writes["conclude"] = function (this: Writes, put, outcome) {
      const conversation = this["node"].conversations.get(put.id);
      if (put.enough && conversation !== undefined) this["acknowledge"](conversation, put);
      Writes.prototype["conclude"].call(this, put, outcome);
    };
  });

/** At the timeout a write's conversation ends before its client is answered. */
export const repliedAfterEnd = () =>
  alterReplica(({ parts: { writes } }) => {
    writes.onTimeout = function (this: Writes, conversation, put) {
      this["conclude"](put, put.enough ? "ok" : "quorum-not-met");
      if (put.repliedAt === null) this["fail"](conversation, put, writeFailure(put));
    };
  });

/** A silent replica is asked again instead of a fallback, as if it were another replica. */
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

/** An acknowledgement is counted when it arrives and again when it is processed. */
export const ackCountedTwice = () =>
  alterReplica(({ parts: { writes } }) => {
    writes.onReply = function (this: Writes, conversation, put, from, reply) {
      if (reply.status === "stored") put.responses.answerers.push(from);
      Writes.prototype.onReply.call(this, conversation, put, from, reply);
    };
  });

/** A write is acknowledged as soon as its coordinator has stored it. */
export const acknowledgedBelowW = () =>
  alterReplica(({ parts: { writes } }) => {
    writes["onProgress"] = function (this: Writes, conversation, put) {
      if (put.repliedAt === null && put.replyContext !== null) {
        this["acknowledge"](conversation, put);
      }
      Writes.prototype["onProgress"].call(this, conversation, put);
    };
  });

/** A write whose last replica has failed ends before a fallback is asked. */
export const calledAfterEnd = () =>
  alterReplica(({ parts: { writes } }) => {
    writes["replace"] = function (this: Writes, conversation, put, node, mayAsk) {
      if (put.settled) this["conclude"](put, put.enough ? "ok" : "quorum-not-met");
      return Writes.prototype["replace"].call(this, conversation, put, node, mayAsk);
    };
  });

/** The calls of a conversation are kept when it ends. */
export const callsOutliveConversation = () =>
  alterReplica(({ node: { conversations } }) => {
    conversations.end = function (this: Conversations, id: number) {
      this["open"].take(id);
    };
  });

/** The bytes of the answers that a conversation has kept are not given back when it ends. */
export const bytesKept = () =>
  alterReplica(({ node: { conversations } }) => {
    conversations.end = function (this: Conversations, id: number) {
      const conversation = this.get(id);
      if (conversation !== undefined) conversation.bytes = 0;
      Conversations.prototype.end.call(this, id);
    };
  });

/** A failed request is subtracted twice from the number of requests in flight. */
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

/** The duplicate of a forwarded write in progress is treated as a new write. */
export const forwardCarriedOutTwice = () =>
  alterReplica(({ node: { forwards } }) => {
    forwards.admit = function (this: KnownForwards, requestId: string, request: number) {
      const decision = KnownForwards.prototype.admit.call(this, requestId, request);
      return decision.kind === "waiting" ? { kind: "new" } : decision;
    };
  });

/** A change that arrives during a store is applied at once, and acknowledged with that store. */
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

/** Hints are accepted without a limit. */
export const hintsUnbounded = () =>
  alterReplica(({ node: { hints } }) => {
    hints.hasRoom = () => true;
  });

/** A hint that has reached the disk is subtracted twice from the hints being stored. */
export const hintsSettledTwice = () =>
  alterReplica(({ node: { hints } }) => {
    hints.settleChange = function (this: HintBook, change, certain) {
      HintBook.prototype.settleChange.call(this, change, certain);
      HintBook.prototype.settleChange.call(this, change, certain);
    };
  });

/** A delivered hint is subtracted from its target's count, but not from the total. */
export const hintSumForgotten = () =>
  alterReplica(({ node: { hints } }) => {
    hints["change"] = function (this: HintBook, node, by) {
      const held = this["held"];
      HintBook.prototype["change"].call(this, node, by);
      if (by < 0) this["held"] = held;
    };
  });

/** A delivery is ended by its answer, and then once more. */
export const deliveryEndedTwice = () =>
  alterReplica(({ parts: { handoff } }) => {
    handoff.onReply = function (this: Handoff, delivery: HintDelivery, reply: PeerReply) {
      Handoff.prototype.onReply.call(this, delivery, reply);
      this.onFailed(delivery);
    };
  });

/** Every repair of a key is ended twice. */
export const repairEndedTwice = () =>
  alterReplica(({ parts: { antiEntropy } }) => {
    antiEntropy.finishRepair = function (this: AntiEntropy, repair: KeyRepair, wentWell: boolean) {
      AntiEntropy.prototype.finishRepair.call(this, repair, wentWell);
      AntiEntropy.prototype.finishRepair.call(this, repair, wentWell);
    };
  });

/** A changed leaf does not change the root of its tree. */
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

/** The heap's last deadline replaces the removed first one, and does not sink to its place. */
export const deadlinesUnsorted = () =>
  alterReplica(({ node: { deadlines } }) => {
    deadlines["queue"]["emptyTop"] = () => 0;
  });
