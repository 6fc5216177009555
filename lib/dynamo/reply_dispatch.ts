/**
 * Finds the conversation that an answer, a failed call or a passing deadline belongs to, and its
 * handler. What each of these tells the failure detector and the membership is decided here, for all
 * kinds of conversations.
 */
import { handlerOf, type Silence } from "./conversation_handlers.ts";
import type { Parts } from "./parts.ts";
import { whyApart } from "./recovery/timelines.ts";
import type { DynamoError } from "./types/errors.ts";
import type { Micros } from "./types/ids.ts";
import type { PeerReply } from "./types/peer_messages.ts";
import { replyBytes } from "./versions/message_bytes.ts";

export class ReplyDispatch {
  constructor(private readonly parts: Parts) {}

  onReply(id: number, received: PeerReply): void {
    const { node } = this.parts;
    const taken = node.conversations.takeCall(id);
    if (taken === undefined) return;
    const { call, conversation } = taken;
    const handler = handlerOf(conversation);
    if (node.out.guard("answer-of-removed", node.membership.isGone(call.to))) {
      // What a removed node has stored is lost, even if it is alive and has not heard of it.
      const reason = `${call.to} was removed from the cluster`;
      handler.onFailed(this.parts, conversation, { to: call.to, reason, undelivered: false });
      return;
    }
    const reply = this.parts.recoveryDriver.timelines.screen(call.to, received);
    if (reply === null) {
      const reason = whyApart(call.to, node.self);
      handler.onFailed(this.parts, conversation, { to: call.to, reason, undelivered: false });
      return;
    }
    node.conversations.keep(conversation, replyBytes(reply));
    // A member on a directory that was removed refuses everything: others have to stand in for it.
    if (reply.status === "error" && reply.error.code === "removed") {
      node.liveness.onFailure(call.to, true);
    } else node.liveness.onAnswer(call);
    this.parts.recoveryDriver.onContact(call.to);
    if (reply.status === "error") this.learnFrom(reply.error);
    // Requests are forwarded to the primary whose last read was the fastest.
    if (conversation.coordinator.kind === "get") node.conversations.noteRead(call, node.out.now);
    handler.onReply(this.parts, conversation, reply, call.to);
  }

  /** A refusal carries the range register that the sender of the request did not know. */
  private learnFrom({ registers = [] }: DynamoError): void {
    this.parts.node.registry.learn({ members: [], tokens: [], registers });
  }

  onCallFailed(id: number, undelivered: boolean, reason: string): void {
    const { node } = this.parts;
    const taken = node.conversations.takeCall(id);
    if (taken === undefined) return;
    const { call: { to }, conversation } = taken;
    node.liveness.onFailure(to, undelivered);
    node.counters.callsFailed++;
    node.out.emit({ type: "call-failed", to, method: conversation.coordinator.kind, reason });
    handlerOf(conversation).onFailed(this.parts, conversation, { to, reason, undelivered });
  }

  /**
   * The timeout of one call in a conversation of many; the call may have been answered long ago.
   */
  onCallSilent(id: number, call: number): void {
    if (this.parts.node.conversations.isCallOpen(call)) this.onTimeout(id);
  }

  onTimeout(id: number): void {
    const conversation = this.parts.node.conversations.get(id);
    if (conversation !== undefined) handlerOf(conversation).onTimeout(this.parts, conversation);
  }

  /**
   * A request has waited long enough for some replica. Each one that is asked in another's place has
   * the same time, so the request is looked at again until it ends, at last for its timeout.
   */
  onPatienceOver(id: number, endsAt: Micros): void {
    const { node } = this.parts;
    const conversation = node.conversations.get(id);
    if (conversation === undefined) return;
    const silence = handlerOf(conversation).onPatienceOver?.(this.parts, conversation);
    if (silence !== undefined) this.noteSilence(silence);
    const nextAt = silence?.nextAt ?? endsAt;
    const kind = nextAt < endsAt ? "patience" : "timeout";
    node.deadlines.add(Math.min(nextAt, endsAt), { kind, conversation: id, endsAt });
  }

  private noteSilence({ nodes, key, isEvidence }: Silence): void {
    const { node } = this.parts;
    for (const peer of nodes) {
      if (peer === node.self) continue;
      if (isEvidence === true) node.liveness.onFailure(peer, false);
      if (key === null) continue;
      node.counters.silences++;
      node.out.emit({ type: "silent", peer, key });
    }
  }
}
