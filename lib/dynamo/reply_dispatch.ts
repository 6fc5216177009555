/**
 * Routes each reply, failed call and timeout to the handler of its conversation. This file also
 * passes what these events reveal to the failure detector and the membership.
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
      // A removed node's copy must not count towards a quorum, even if that node is still running.
      // So its reply is treated as a failed call.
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
    // A member that runs on a removed data directory refuses requests with `removed`. Counting that
    // as a refused call marks the member as down, so that stand-ins take its place. (Healthy peers
    // send the same error if this node is the one that was removed.)
    if (reply.status === "error" && reply.error.code === "removed") {
      node.liveness.onFailure(call.to, true);
    } else node.liveness.onAnswer(call);
    this.parts.recoveryDriver.onContact(call.to);
    if (reply.status === "error") this.learnFrom(reply.error);
    // The coordinator choice `fastest` needs to know how long each owner's last read took.
    if (conversation.coordinator.kind === "get") node.conversations.noteRead(call, node.out.now);
    handler.onReply(this.parts, conversation, reply, call.to);
  }

  /** Merges the ranges' lists of owners that a peer has sent with a refusal like `wrong-owner`. */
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

  /** Handles one call's deadline. If the call is still open, the work that made it times out. */
  onCallSilent(id: number, call: number): void {
    if (this.parts.node.conversations.isCallOpen(call)) this.onTimeout(id);
  }

  onTimeout(id: number): void {
    const conversation = this.parts.node.conversations.get(id);
    if (conversation !== undefined) handlerOf(conversation).onTimeout(this.parts, conversation);
  }

  /**
   * Checks a conversation for silent nodes, and sets its next deadline. A stand-in can be silent
   * too, so a request is checked repeatedly. The last deadline is the timeout at `endsAt`.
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
