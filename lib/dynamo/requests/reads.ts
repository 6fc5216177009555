/**
 * How a replica carries out reads: it asks, lets `GetCoordinator` decide, answers, and repairs. A
 * delete without a context starts with a read too.
 */
import type { Conversation, Origin } from "../conversations.ts";
import type { NodeContext } from "../node_context.ts";
import type { Health, Place } from "../ring/placement.ts";
import type { ClientRequest, DeleteRequest } from "../types/client_messages.ts";
import type { NodeId } from "../types/ids.ts";
import type { PeerReply } from "../types/peer_messages.ts";
import type { Doubt, StoredRecord } from "../types/records.ts";
import { contextOf, type Siblings } from "../versions/versions.ts";
import { isFullOwner, mayAnswerAlone } from "./disk_limits.ts";
import { GetCoordinator, type ReadPurpose } from "./get_coordinator.ts";
import { readFailure, reasonOf } from "./quorum_failures.ts";
import { ReadFanout } from "./read_fanout.ts";
import { ReadRepairs } from "./read_repairs.ts";
import type { ResolvedOptions } from "./request_options.ts";
import type { Writes } from "./writes.ts";

export class Reads {
  private readonly fanout: ReadFanout;
  readonly repairs: ReadRepairs;

  constructor(private readonly node: NodeContext, private readonly writes: Writes) {
    this.fanout = new ReadFanout(node);
    this.repairs = new ReadRepairs(node);
  }

  /** Reads for a client; `delete` goes on to write a tombstone over what was read. */
  coordinate(
    request: ClientRequest,
    purpose: ReadPurpose,
    options: ResolvedOptions,
    origin: Origin,
  ): void {
    const placement = this.node.ownership.placement(request.key, options.sloppy);
    const { node } = this;
    const { now } = node.out;
    const id = node.out.nextId();
    const get = new GetCoordinator(id, request, purpose, options, now, placement, node.versioning);
    node.calls.watch(id, now, options.timeoutMs);
    const conversation = node.conversations.add(get, origin);
    conversation.coordinator.holdsBack = this.fanout.drawHoldsBack();
    for (const place of placement.first(this.node.liveness.health)) {
      this.include(conversation, place);
    }
    this.askReserve(conversation, conversation.coordinator);
  }

  private ask(conversation: Conversation & { coordinator: GetCoordinator }, place: Place): void {
    const { node } = this;
    const get = conversation.coordinator;
    get.responses.add(place, node.out.now);
    if (place.node === node.self) {
      node.records.read(get.key, { kind: "conversation", conversation: get.id }, node.out);
    } else {
      if (!node.liveness.isUp(place.node)) get.suspects.push(place.node);
      const call = place.primary
        ? { method: "replica.get", key: get.key } as const
        : { method: "replica.get", key: get.key, standIn: true } as const;
      node.calls.send(conversation, place.node, call, get.options.timeoutMs);
    }
  }

  /**
   * Asks the place, or holds it back. This node's own copy is never held back: it costs no message, and
   * no peer would refuse a late read of it after the range has moved.
   */
  private include(
    conversation: Conversation & { coordinator: GetCoordinator },
    place: Place,
  ): void {
    const get = conversation.coordinator;
    if (get.holdsBack && place.node !== this.node.self) this.fanout.holdBack(get, place);
    else this.ask(conversation, place);
  }

  /** Asks as many of the reserve as the read needs, and sets the time at which they will be late. */
  private askReserve(conversation: Conversation, get: GetCoordinator): void {
    const heldBack = get.reserve.length;
    if (heldBack === 0) return;
    for (let place = get.takeNeeded(); place !== undefined; place = get.takeNeeded()) {
      this.ask({ ...conversation, coordinator: get }, place);
    }
    const [next] = get.reserve;
    const isWatched = get.lateAt !== null && get.reserve.length === heldBack;
    if (next === undefined || isWatched) return;
    get.lateAt = this.node.out.now + this.fanout.lateAfterUs(get, next);
    this.node.deadlines.add(get.lateAt, { kind: "read-late", conversation: get.id });
  }

  /** A deadline of {@link askReserve} has come. The read may be over, or have a later one. */
  onLate(id: number): void {
    const conversation = this.node.conversations.find(id, GetCoordinator);
    if (conversation === undefined) return;
    const get = conversation.coordinator;
    if (get.lateAt === null || this.node.out.now < get.lateAt) return;
    get.lateAt = null;
    for (const replica of get.awaited()) {
      get.late.push(replica);
      this.fanout.noteWait(get, replica);
    }
    this.onProgress(conversation, get);
  }

  /** A node cannot answer or was silent for too long: another stands in. */
  private replace(
    conversation: Conversation,
    get: GetCoordinator,
    from: NodeId,
    mayAsk?: Health,
  ): boolean {
    if (get.repliedAt !== null) return false;
    const isOver = !get.responses.isPending(from);
    const place = this.node.ownership.replacement(get.placement, get.key, from, isOver, mayAsk);
    if (place !== undefined) this.include({ ...conversation, coordinator: get }, place);
    return place !== undefined;
  }

  onPatienceOver(conversation: Conversation, get: GetCoordinator): NodeId[] {
    const { node } = this;
    const silent = get.responses.passOver(node.calls.patienceUs(get.options), node.out.now);
    get.late.push(...silent);
    if (get.repliedAt === null) {
      node.hedges.replaceLate(
        get,
        (late, mayAsk) => this.replace(conversation, get, late, mayAsk),
      );
    }
    this.onProgress(conversation, get);
    // The client may succeed on the other side of a partition, so it hears of the failure early.
    if (get.repliedAt === null && this.waitsInVain(get)) this.fail(conversation, get);
    return silent;
  }

  /**
   * All that could still answer are believed down, and were when they were asked. A newer suspicion is
   * no reason to give up: under load, other requests cause it within the very silence that this one waits out.
   */
  private waitsInVain({ responses, suspects }: GetCoordinator): boolean {
    return responses.silent().every((replica) =>
      suspects.includes(replica) && !this.node.liveness.isUp(replica)
    );
  }

  onReply(conversation: Conversation, get: GetCoordinator, from: NodeId, reply: PeerReply): void {
    if (reply.status === "record") {
      this.fanout.noteWait(get, from);
      this.onRecord(conversation, get, from, reply.siblings, reply.doubt);
    } else {
      const isRecovering = reply.status === "error" && reply.error.code === "recovering";
      this.onFailed(conversation, get, from, reasonOf(reply), isRecovering);
    }
    this.onProgress(conversation, get);
  }

  private onRecord(
    conversation: Conversation,
    get: GetCoordinator,
    from: NodeId,
    siblings: Siblings,
    doubt: Doubt | undefined,
  ): void {
    get.addReply(from, siblings, this.node.out.now, doubt);
    if (isFullOwner(get, from, doubt)) this.replace(conversation, get, from);
  }

  onCallFailed(conversation: Conversation, get: GetCoordinator, to: NodeId, reason: string): void {
    this.onFailed(conversation, get, to, reason);
    this.onProgress(conversation, get);
  }

  private onFailed(
    conversation: Conversation,
    get: GetCoordinator,
    node: NodeId,
    reason: string,
    isRecovering = false,
  ): void {
    this.fanout.noteFailure(node);
    get.addFailure(node, reason, this.node.out.now, isRecovering);
    this.replace(conversation, get, node);
  }

  /** This node's own record has been read. */
  onOwnRead(
    conversation: Conversation,
    get: GetCoordinator,
    record: StoredRecord | null,
    doubt?: Doubt,
  ): void {
    const { node } = this;
    if (node.ownership.isCompleteFor(get.key) || mayAnswerAlone(node, get)) {
      this.onRecord(conversation, get, node.self, record?.siblings ?? [], doubt);
    } else this.onFailed(conversation, get, node.self, node.ownership.whyIncomplete(get.key), true);
    this.onProgress(conversation, get);
  }

  onTimeout(conversation: Conversation, get: GetCoordinator): void {
    if (get.repliedAt === null) this.fail(conversation, get);
    this.conclude(get);
  }

  private onProgress(conversation: Conversation, get: GetCoordinator): void {
    if (get.repliedAt === null) {
      if (get.enough) this.onEnough(conversation, get);
      else {
        this.askReserve(conversation, get);
        if (get.hopeless) this.fail(conversation, get);
      }
    }
    if (get.settled) this.conclude(get);
  }

  private onEnough(conversation: Conversation, get: GetCoordinator): void {
    get.repliedAt = this.node.out.now;
    if (get.purpose === "get") this.node.requests.finish(conversation, get.reply(this.node.self));
    else {
      const request = get.request as DeleteRequest;
      const context = contextOf(get.merged);
      this.writes.start(request, context, get.options, get.startedAt, conversation.origin);
    }
  }

  private fail(conversation: Conversation, get: GetCoordinator): void {
    get.repliedAt = this.node.out.now;
    this.node.requests.finish(conversation, { status: "error", error: readFailure(get) });
  }

  /** All replicas have answered or time is up: now stale ones are repaired. */
  private conclude(get: GetCoordinator): void {
    if (this.node.config.readRepair) {
      for (const node of get.stale()) this.repairs.repair(get, node);
    }
    if (get.purpose === "get") {
      const failure = get.doubts.isLost ? "range-lost" : "quorum-not-met";
      const outcome = !get.enough ? failure : get.merged.length === 0 ? "absent" : "ok";
      this.node.requests.report(get, "get", outcome, get.options.r);
    }
    this.node.conversations.end(get.id);
  }
}
