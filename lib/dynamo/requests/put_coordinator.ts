/**
 * One write, coordinated: commit it here and send *the whole merged record* to the other first N
 * nodes at the same time, and reply after W have committed it, this node among them (SOSP 2007, section
 * 4.5).
 *
 * The whole record, to keep the promise of clock entries (`clock.ts`): a replica that learns of dot
 * (a, 5) must learn of whatever became of (a, 4) as well. And a dot that was sent but is lost here in a
 * crash is not issued again, because each boot has actors of its own (`Actors.mayReuse`).
 *
 * Pure bookkeeping: `Writes` sends, this decides. A delete is a write of a tombstone.
 */
import type { Placement } from "../ring/placement.ts";
import type { DeleteRequest, PutRequest, WriteReply } from "../types/client_messages.ts";
import type { DynamoError } from "../types/errors.ts";
import type { Guarding } from "../types/guards.ts";
import type { Micros, NodeId } from "../types/ids.ts";
import { assert } from "../util/assert.ts";
import type { CausalContext, Siblings } from "../versions/versions.ts";
import { ReplicaResponses } from "./replica_responses.ts";
import type { ResolvedOptions } from "./request_options.ts";

export class PutCoordinator {
  readonly kind = "put";
  readonly responses: ReplicaResponses;
  /** For the client's reply: what it has seen once this write is done. Null until the disk has answered. */
  replyContext: CausalContext | null = null;
  /** All siblings of the key after the write, for the other replicas. Empty until they may have them. */
  siblings: Siblings = [];
  /** Why this node has no copy, if the write goes on without one: then W others are needed. */
  ownError: DynamoError | null = null;
  /** When the client had its answer. */
  repliedAt: Micros | null = null;

  constructor(
    readonly id: number,
    readonly request: PutRequest | DeleteRequest,
    /** The context written over: the client's, or what the coordinator read for a bare delete. */
    readonly context: CausalContext | null,
    readonly options: ResolvedOptions,
    readonly startedAt: Micros,
    readonly placement: Placement,
    out: Guarding,
  ) {
    this.responses = new ReplicaResponses(startedAt, out, placement.self);
  }

  get key(): string {
    return this.request.key;
  }

  addAck(node: NodeId, now: Micros): void {
    this.responses.answer(node, null, now);
  }

  addFailure(node: NodeId, reason: string, now: Micros): void {
    this.responses.fail(node, reason, now);
  }

  /** W nodes have committed, PW of them primaries. */
  get enough(): boolean {
    const { answered, answeredPrimaries } = this.responses;
    return this.replyContext !== null && answered >= this.options.w &&
      answeredPrimaries >= this.options.pw;
  }

  /**
   * True if W or PW can no longer be reached. Stays false until this node's own commit has ended,
   * because the client's answer depends on that commit too.
   */
  get hopeless(): boolean {
    const { answered, pending } = this.responses;
    return this.replyContext !== null &&
      (answered + pending < this.options.w || this.lacksPrimaries);
  }

  get lacksPrimaries(): boolean {
    const { answeredPrimaries, pendingPrimaries } = this.responses;
    return answeredPrimaries + pendingPrimaries < this.options.pw;
  }

  get settled(): boolean {
    return this.responses.pending === 0;
  }

  reply(coordinator: NodeId): WriteReply {
    assert(
      this.replyContext !== null,
      "a write is committed here before it is acknowledged",
      this.key,
    );
    const acks = [...this.responses.answerers];
    const { w } = this.options;
    assert(acks.length >= w, "a write is acknowledged by W nodes", w, acks);
    return {
      status: "written",
      key: this.key,
      context: this.replyContext,
      coordinator,
      acks,
      hints: this.placement.hintsAt(acks),
      replicas: this.options.traced ? this.responses.traces() : [],
    };
  }
}
