/**
 * How a replica carries out writes: it commits and sends, lets `PutCoordinator` decide, and answers
 * (SOSP 2007, section 4.5). In place of a replica that fails or is silent it asks a stand-in, which
 * keeps the record with a hint (section 4.6).
 */
import type { Conversation, Origin } from "../conversations.ts";
import type { NodeContext } from "../node_context.ts";
import type { StorageCompletion } from "../records/record_changes.ts";
import type { Health, Place } from "../ring/placement.ts";
import type { DeleteRequest, PutRequest } from "../types/client_messages.ts";
import { type DynamoError, refusal } from "../types/errors.ts";
import type { Micros, NodeId } from "../types/ids.ts";
import type { PeerReply } from "../types/peer_messages.ts";
import type { CausalContext, Siblings } from "../versions/versions.ts";
import { mustCoordinate } from "./disk_limits.ts";
import { PutCoordinator } from "./put_coordinator.ts";
import { reasonOf, writeFailure } from "./quorum_failures.ts";
import type { ResolvedOptions } from "./request_options.ts";

/** A tombstone has no bytes; on the wire a version always has a content type. */
const TOMBSTONE_CONTENT_TYPE = "application/octet-stream";

/** Forwards a write that this node must not make, or refuses it to the node that forwarded it. */
interface WriteForwarder {
  start(request: PutRequest | DeleteRequest, origin: Origin, startedAt: Micros): void;
  refuseForGood(requestId: string, error: DynamoError): void;
}

export class Writes {
  forwardDriver: WriteForwarder | null = null;

  constructor(private readonly node: NodeContext) {}

  /**
   * Starts a write. `startedAt` (µs) is when the client's request came: a delete may have read
   * first.
   */
  start(
    request: PutRequest | DeleteRequest,
    context: CausalContext | null,
    options: ResolvedOptions,
    startedAt: Micros,
    origin: Origin,
  ): void {
    const { now } = this.node.out;
    const isPrimary = this.node.ownership.isPrimaryOf(request.key);
    if (this.node.out.guard("commit-at-non-owner", !this.mayCommit(isPrimary, options))) {
      this.passOn(
        { ...request, context },
        startedAt,
        origin,
        this.node.ownership.noOwnerError(request.key),
      );
      return;
    }
    const id = this.node.out.nextId();
    const placement = this.node.ownership.placement(request.key, options.sloppy);
    const put = new PutCoordinator(
      id,
      request,
      context,
      options,
      startedAt,
      placement,
      this.node.out,
    );
    const conversation = this.node.conversations.add(put, origin);
    const own = isPrimary
      ? placement.coordinatorInside()
      : placement.coordinatorOutside(this.node.liveness.health);
    put.responses.add(own, now);
    const isPut = request.method === "put";
    const taken = this.node.records.change(request.key, {
      kind: "write",
      conversation: id,
      context,
      value: isPut ? request.value : null,
      contentType: isPut ? request.contentType : TOMBSTONE_CONTENT_TYPE,
      hintFor: own.standsInFor,
      buffered: this.node.config.durability === "buffered" && this.node.config.n > 1,
      isLastResort: mustCoordinate(this.node, request.key, origin),
    }, this.node.out);
    if (taken) this.node.calls.watch(id, startedAt, options.timeoutMs);
    else {
      const why = `Too many changes of '${request.key}' are waiting`;
      this.refuse(conversation, put, refusal("overloaded", why));
    }
  }

  /**
   * Under a strict quorum only an owner may commit. This node may have fenced the range since the
   * request came, as a delete without a context reads first; what is fenced must not be
   * acknowledged.
   */
  private mayCommit(isPrimary: boolean, { sloppy }: ResolvedOptions): boolean {
    return isPrimary || sloppy;
  }

  /** Another node has to make the write. A node that has forwarded it is told `why`. */
  passOn(
    request: PutRequest | DeleteRequest,
    startedAt: Micros,
    origin: Origin,
    why: DynamoError,
  ): void {
    if (origin.kind === "forward") this.forwardDriver?.refuseForGood(origin.requestId, why);
    else this.forwardDriver?.start(request, origin, startedAt);
  }

  /** The write is on its way to this node's disk, and goes to the other replicas at the same time. */
  onStoring(id: number, siblings: Siblings): void {
    const conversation = this.node.conversations.find(id, PutCoordinator);
    if (conversation !== undefined) this.spread(conversation, conversation.coordinator, siblings);
  }

  /** The coordinator's own commit is done. */
  onChanged({ siblings, context }: StorageCompletion & { kind: "changed" }, id: number): void {
    const conversation = this.node.conversations.find(id, PutCoordinator);
    if (conversation === undefined) return;
    const put = conversation.coordinator;
    put.replyContext = context;
    put.addAck(this.node.self, this.node.out.now);
    if (put.siblings.length === 0) this.spread(conversation, put, siblings);
    this.onProgress(conversation, put);
  }

  /** Sends the record to the other first N healthy nodes. */
  private spread(conversation: Conversation, put: PutCoordinator, siblings: Siblings): void {
    put.siblings = siblings;
    // Under `buffered` the first of them commits before it acknowledges; the others may commit
    // later (SOSP 2007, section 6.1).
    let mayBuffer = false;
    for (const place of put.placement.first(this.node.liveness.health)) {
      if (place.node === this.node.self) continue;
      this.send(conversation, put, place, mayBuffer);
      mayBuffer = true;
    }
  }

  private send(
    conversation: Conversation,
    put: PutCoordinator,
    place: Place,
    mayBuffer: boolean,
  ): void {
    const { key, siblings } = put;
    const isBuffered = mayBuffer && this.node.config.durability === "buffered";
    put.responses.add(place, this.node.out.now);
    const replicate = { method: "replica.put", key, siblings, purpose: "replicate" } as const;
    const request = place.standsInFor === null && !isBuffered ? replicate : {
      ...replicate,
      ...(place.standsInFor === null ? {} : { hintFor: place.standsInFor }),
      ...(isBuffered ? { buffered: true as const } : {}),
    };
    this.node.calls.sendRecord(conversation, place.node, request, put.options.timeoutMs);
  }

  /** A node cannot take the write or was silent for too long: another stands in. */
  private replace(
    conversation: Conversation,
    put: PutCoordinator,
    node: NodeId,
    mayAsk?: Health,
  ): boolean {
    const isOver = !put.responses.isPending(node);
    const place = this.node.ownership.replacement(put.placement, put.key, node, isOver, mayAsk);
    if (place !== undefined) this.send(conversation, put, place, false);
    return place !== undefined;
  }

  onPatienceOver(conversation: Conversation, put: PutCoordinator): NodeId[] {
    const { node } = this;
    const silent = put.responses.passOver(node.calls.patienceUs(put.options), node.out.now);
    node.hedges.replaceLate(
      put,
      (late, mayAsk) => this.replace(conversation, put, late, mayAsk),
    );
    return silent;
  }

  onReply(conversation: Conversation, put: PutCoordinator, from: NodeId, reply: PeerReply): void {
    const { now } = this.node.out;
    if (reply.status === "stored") put.addAck(from, now);
    else {
      put.addFailure(from, reasonOf(reply), now);
      this.replace(conversation, put, from);
    }
    this.onProgress(conversation, put);
  }

  onCallFailed(conversation: Conversation, put: PutCoordinator, to: NodeId, reason: string): void {
    put.addFailure(to, reason, this.node.out.now);
    this.replace(conversation, put, to);
    this.onProgress(conversation, put);
  }

  /** The coordinator could not commit, or was not allowed to. Others may have the write if it tried. */
  onChangeFailed(id: number, error: DynamoError): void {
    const conversation = this.node.conversations.find(id, PutCoordinator);
    if (conversation === undefined) return;
    const put = conversation.coordinator;
    put.addFailure(this.node.self, error.message, this.node.out.now);
    this.refuse(conversation, put, error);
  }

  onTimeout(conversation: Conversation, put: PutCoordinator): void {
    if (put.repliedAt === null) this.fail(conversation, put, writeFailure(put));
    this.conclude(put);
  }

  private onProgress(conversation: Conversation, put: PutCoordinator): void {
    if (put.repliedAt === null) {
      if (put.enough) this.acknowledge(conversation, put);
      else if (put.hopeless) this.fail(conversation, put, writeFailure(put));
    }
    if (put.settled) this.conclude(put);
  }

  private acknowledge(conversation: Conversation, put: PutCoordinator): void {
    put.repliedAt = this.node.out.now;
    this.node.requests.finish(conversation, put.reply(this.node.self));
  }

  private fail(conversation: Conversation, put: PutCoordinator, error: DynamoError): void {
    put.repliedAt = this.node.out.now;
    this.node.requests.finish(conversation, { status: "error", error });
  }

  /** This node does not write it. What was acknowledged from memory stays so. */
  private refuse(conversation: Conversation, put: PutCoordinator, error: DynamoError): void {
    if (put.repliedAt === null) this.fail(conversation, put, error);
    this.conclude(put, error.code);
  }

  private conclude(
    put: PutCoordinator,
    outcome: "ok" | DynamoError["code"] = put.enough ? "ok" : writeFailure(put).code,
  ): void {
    this.node.requests.report(put, put.request.method, outcome, put.options.w);
    this.node.conversations.end(put.id);
  }
}
