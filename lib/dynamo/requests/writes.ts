/**
 * Carries out the writes that this node coordinates (SOSP 2007, section 4.5). This class stores a
 * write, sends it to the other replicas, and answers the client when `PutCoordinator` has decided.
 * If a replica fails or is silent, a sloppy write goes to a stand-in, which keeps the record with a
 * hint (section 4.6).
 */
import type { Conversation, Origin } from "../conversations.ts";
import type { NodeContext } from "../node_context.ts";
import type { StorageCompletion } from "../records/record_changes.ts";
import type { Health, Place } from "../ring/placement.ts";
import type { ClientRequest, DeleteRequest, PutRequest } from "../types/client_messages.ts";
import { type DynamoError, refusal } from "../types/errors.ts";
import type { Micros, NodeId } from "../types/ids.ts";
import type { PeerReply } from "../types/peer_messages.ts";
import { type CausalContext, sameDot } from "../versions/versions.ts";
import { mustCoordinate } from "./disk_limits.ts";
import { PutCoordinator } from "./put_coordinator.ts";
import { reasonOf, writeFailure } from "./quorum_failures.ts";
import type { ResolvedOptions } from "./request_options.ts";

/** A tombstone has no value, but the wire format requires a content type for every version. */
const TOMBSTONE_CONTENT_TYPE = "application/octet-stream";

/** The methods of `ForwardDriver` that hand on a request which this node cannot coordinate. */
interface Forwarder {
  start(request: ClientRequest, origin: Origin, startedAt: Micros): void;
  refuseForGood(requestId: string, error: DynamoError): void;
}

export class Writes {
  forwardDriver: Forwarder | null = null;

  constructor(private readonly node: NodeContext) {}

  /**
   * Starts a write. The timeout runs from `startedAt`, when this node began to coordinate the
   * request. That time may be in the past, because a delete without a context reads first.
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
   * True if this node may commit the write: an owner may, and under a sloppy quorum any member. The
   * check is repeated here because this node may have stopped serving the range, or have left the
   * cluster, while a delete without a context was reading.
   */
  private mayCommit(isPrimary: boolean, { sloppy }: ResolvedOptions): boolean {
    return isPrimary || (sloppy && this.node.isMember);
  }

  /**
   * Hands a request to another coordinator. If a peer forwarded the request, refuses it with `why`,
   * so that the peer tries the next owner. Otherwise forwards the request.
   */
  passOn(request: ClientRequest, startedAt: Micros, origin: Origin, why: DynamoError): void {
    if (origin.kind === "forward") this.forwardDriver?.refuseForGood(origin.requestId, why);
    else if (origin.kind === "peer") this.node.out.refuse(origin.request, why);
    else this.forwardDriver?.start(request, origin, startedAt);
  }

  /** Sends a write to the other replicas while this node's disk is still storing it. */
  onStoring(write: StorageCompletion & { kind: "storing" }): void {
    const conversation = this.node.conversations.find(write.conversation, PutCoordinator);
    if (conversation !== undefined) this.spread(conversation, conversation.coordinator, write);
  }

  /** Counts the coordinator's own commit, and sends the record to the replicas if not yet sent. */
  onChanged(write: StorageCompletion & { kind: "changed" }, id: number): void {
    const conversation = this.node.conversations.find(id, PutCoordinator);
    if (conversation === undefined) return;
    const put = conversation.coordinator;
    put.replyContext = write.context;
    put.addAck(this.node.self, this.node.out.now);
    if (put.siblings.length === 0) this.spread(conversation, put, write);
    this.onProgress(conversation, put);
  }

  /** Sends the record to the other replicas; if sloppy, usually to the first N healthy nodes. */
  private spread(
    conversation: Conversation,
    put: PutCoordinator,
    write: StorageCompletion & { kind: "storing" | "changed" },
  ): void {
    put.siblings = write.siblings;
    put.dot = write.dot;
    // With `buffered` durability, the first peer must commit before it acknowledges. The other
    // peers may acknowledge from memory (SOSP 2007, section 6.1).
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

  /** Sends the write to a replacement for a failed or late node. Returns false if there is none. */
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

  /** Looks for stand-ins for late replicas, and returns the replicas that have just become late. */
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
    if (reply.status === "stored") {
      const hasTwin = reply.twins?.some((dot) => put.dot !== undefined && sameDot(dot, put.dot));
      if (hasTwin) return this.onTwin(conversation, put, from);
      put.addAck(from, now);
    } else {
      put.addFailure(from, reasonOf(reply), now);
      this.replace(conversation, put, from);
    }
    this.onProgress(conversation, put);
  }

  /**
   * Fails a write under whose dot a replica has another version (`versions/twins.ts`). The replica
   * keeps both, but a client that has read only the other one can replace both. A stand-in would
   * lack the other version, and so only hide the problem. The actor's next dots may be taken too,
   * so this node retires its actors.
   */
  private onTwin(conversation: Conversation, put: PutCoordinator, from: NodeId): void {
    const { actors, out, self } = this.node;
    actors.onSentLost();
    const message = `${from} has another version of '${put.key}' under the dot of this write: ` +
      `the machine of ${self} may have been put back to a snapshot`;
    put.addFailure(from, message, out.now);
    this.refuse(conversation, put, { code: "recovering", message, definite: false });
  }

  onCallFailed(conversation: Conversation, put: PutCoordinator, to: NodeId, reason: string): void {
    put.addFailure(to, reason, this.node.out.now);
    this.replace(conversation, put, to);
    this.onProgress(conversation, put);
  }

  /**
   * Fails a write whose local commit was refused or has failed. A failed commit may be on disk.
   * After a disk error, `FailedDisk` first tries to let other nodes finish the write.
   */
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

  /** Ends a write with `error`. A client that already has its answer gets no second one. */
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
