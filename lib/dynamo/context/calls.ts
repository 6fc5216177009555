/** Sends calls to peers, and sets the deadlines by which they must be answered. */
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
  /** When more deadlines than this are queued, `watch` removes those of ended conversations. */
  private sweepAbove: number;

  constructor(private readonly node: Context) {
    this.sweepAbove = node.knobs.deadlinesSweepMin;
  }

  send(conversation: Conversation, to: NodeId, request: PeerRequest, timeoutMs: number): number {
    const { era } = conversation;
    // No callee can be two eras behind a lower era than 2.
    const sent = request.method === "replica.get" && era >= 2 ? { ...request, era } : request;
    const id = this.node.out.call(to, sent, timeoutMs);
    this.node.conversations.addCall(id, conversation, to, this.node.out.now, requestBytes(request));
    return id;
  }

  /**
   * Sends a record to a peer, tagged with the era in which the conversation began. The peer refuses
   * a copy that is two or more eras old, so a delayed copy cannot bring a deleted key back: see
   * "Reaping tombstones" in docs/design.md.
   */
  sendRecord(
    conversation: Conversation,
    to: NodeId,
    put: RequestOf<"replica.put">,
    timeoutMs = this.node.config.timeoutMs,
  ): void {
    this.send(conversation, to, withEra(put, conversation.era), timeoutMs);
  }

  /** Sends a call with a timeout of its own, for background work that may need many calls. */
  ask(
    conversation: Conversation,
    to: NodeId,
    request: PeerRequest,
    timeoutMs = this.node.config.timeoutMs,
  ): void {
    const call = this.send(conversation, to, request, timeoutMs);
    const { id } = conversation.coordinator;
    const at = this.node.out.now + timeoutMs * MICROS_PER_MS;
    this.node.deadlines.add(at, { kind: "call-silent", conversation: id, call });
  }

  /** Returns how long a request waits for a silent replica before it looks for a stand-in. */
  patienceUs({ timeoutMs }: { readonly timeoutMs: number }): Micros {
    return Math.min(this.node.config.patienceMs, timeoutMs) * MICROS_PER_MS;
  }

  /**
   * Schedules the first check for silent replicas, `patienceMs` after `startedAt`, or at the
   * timeout if that is sooner. Each check schedules the next deadline, and the last deadline is the
   * timeout. Most conversations end before the first check, and so need only one deadline.
   */
  watch(conversation: number, startedAt: Micros, timeoutMs: number): void {
    // Remove the deadlines of ended work before adding this one. The caller may not have registered
    // its work in `conversations` yet, and the sweep would then remove the new deadline too.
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
