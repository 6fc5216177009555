/** Sends the calls of a conversation, and sets the deadlines by which they must be answered. */
import type { Conversation, Conversations } from "../conversations.ts";
import type { Due } from "../due.ts";
import type { Outbox } from "../outbox.ts";
import { withEra } from "../repair/era.ts";
import type { ClusterConfig } from "../types/config.ts";
import { type Micros, MICROS_PER_MS, type NodeId } from "../types/ids.ts";
import type { PeerRequest, RequestOf } from "../types/peer_messages.ts";
import type { Deadlines } from "../util/deadlines.ts";
import { requestBytes } from "../versions/message_bytes.ts";

interface Context {
  readonly config: ClusterConfig;
  readonly knobs: { readonly deadlinesSweepMin: number };
  readonly out: Outbox;
  readonly conversations: Conversations;
  readonly deadlines: Deadlines<Due>;
}

export class Calls {
  private sweepAbove: number;

  constructor(private readonly node: Context) {
    this.sweepAbove = node.knobs.deadlinesSweepMin;
  }

  send(conversation: Conversation, to: NodeId, request: PeerRequest, timeoutMs: number): number {
    const id = this.node.out.call(to, request, timeoutMs);
    this.node.conversations.addCall(id, conversation, to, this.node.out.now, requestBytes(request));
    return id;
  }

  /**
   * Sends a record that the conversation has read. It carries the conversation's era, so that a late
   * copy cannot bring a deleted key back: see `reaping.ts`.
   */
  sendRecord(
    conversation: Conversation,
    to: NodeId,
    put: RequestOf<"replica.put">,
    timeoutMs = this.node.config.timeoutMs,
  ): void {
    this.send(conversation, to, withEra(put, conversation.era), timeoutMs);
  }

  /** Makes one call of background work that may need many: each has a timeout of its own. */
  ask(conversation: Conversation, to: NodeId, request: PeerRequest): void {
    const { timeoutMs } = this.node.config;
    const call = this.send(conversation, to, request, timeoutMs);
    const { id } = conversation.coordinator;
    const at = this.node.out.now + timeoutMs * MICROS_PER_MS;
    this.node.deadlines.add(at, { kind: "call-silent", conversation: id, call });
  }

  /** A replica that is silent for this long in a request with that timeout is passed over. */
  patienceUs({ timeoutMs }: { readonly timeoutMs: number }): Micros {
    return Math.min(this.node.config.patienceMs, timeoutMs) * MICROS_PER_MS;
  }

  /**
   * Sets the conversation's first deadline, `patienceMs` after `startedAt` (µs), when silent
   * replicas are passed over. The next one, at last its timeout, is set then: most conversations
   * are over before, so fewer deadlines are kept.
   */
  watch(conversation: number, startedAt: Micros, timeoutMs: number): void {
    // The sweep comes first: it would take the new deadline of a conversation that is yet to be added.
    if (this.node.deadlines.size > this.sweepAbove) this.sweep();
    const endsAt = startedAt + timeoutMs * MICROS_PER_MS;
    const at = startedAt + this.patienceUs({ timeoutMs });
    this.node.deadlines.add(at, { kind: "patience", conversation, endsAt });
  }

  private sweep(): void {
    this.node.deadlines.keep((due) =>
      !("conversation" in due) || this.node.conversations.get(due.conversation) !== undefined
    );
    this.sweepAbove = Math.max(this.node.knobs.deadlinesSweepMin, 2 * this.node.deadlines.size);
  }
}
