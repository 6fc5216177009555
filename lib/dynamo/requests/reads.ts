/**
 * How a replica carries out reads: it asks, lets `GetCoordinator` decide, answers, and repairs. A
 * delete without a context and the repair of a damaged record start with a read too.
 */
import type { Conversation, Origin } from "../conversations.ts";
import type { NodeContext } from "../node_context.ts";
import type { Health, Place, Placement } from "../ring/placement.ts";
import type { ClientRequest, DeleteRequest } from "../types/client_messages.ts";
import type { ErrorCode } from "../types/errors.ts";
import { type Micros, MICROS_PER_MS, type NodeId } from "../types/ids.ts";
import type { PeerReply } from "../types/peer_messages.ts";
import type { Doubt, StoredRecord } from "../types/records.ts";
import { contextOf, type Siblings } from "../versions/versions.ts";
import { GetCoordinator, type ReadPurpose } from "./get_coordinator.ts";
import { ReadFanout } from "./read_fanout.ts";
import { ReadRepairs } from "./read_repairs.ts";
import { type ResolvedOptions, resolveOptions } from "./request_options.ts";
import { reasonOf, type Writes } from "./writes.ts";

function hasFailedAs(reply: PeerReply, code: ErrorCode): boolean {
  return reply.status === "error" && reply.error.code === code;
}

/** Damaged records that are remembered for another try; a read finds those beyond. */
const DAMAGED_MAX = 1_000;

export class Reads {
  private readonly recoveryDriver = new Set<string>();
  /** Damaged records that are still to be replaced, and when the others were last asked for each. */
  private readonly damaged = new Map<string, Micros>();

  private readonly fanout: ReadFanout;
  readonly repairs: ReadRepairs;

  constructor(private readonly node: NodeContext, private readonly writes: Writes) {
    this.fanout = new ReadFanout(node);
    this.repairs = new ReadRepairs(node);
  }

  /** Reads for a client; `delete` goes on to write a tombstone over what was read. */
  coordinate(
    request: ClientRequest,
    purpose: "get" | "delete",
    options: ResolvedOptions,
    origin: Origin,
  ): void {
    const placement = this.node.ownership.placement(request.key, options.sloppy);
    const conversation = this.open(request, purpose, options, placement, origin);
    conversation.coordinator.holdsBack = this.fanout.drawHoldsBack();
    for (const place of placement.first(this.node.liveness.health)) {
      this.include(conversation, place);
    }
    this.askReserve(conversation, conversation.coordinator);
  }

  /**
   * Replaces a damaged record by the merge of what *every* other primary holds: one missing answer
   * could be the one that mattered. Until then its reads fail, and are never taken for absent. If
   * none of them holds anything, the record is given up.
   *
   * A write that was committed here counts this copy, and may not have reached the others yet: they
   * are asked when it has.
   */
  recover(key: string): void {
    if (this.recoveryDriver.has(key)) return;
    if (this.writes.isSpreading(key)) {
      this.onNotRecovered(key);
      return;
    }
    this.recoveryDriver.add(key);
    const others = this.otherHolders(key);
    if (others.length === 0) {
      this.replaceDamaged(key, []);
      return;
    }
    this.remember(key, this.node.out.now);
    const all = { r: others.length, pr: others.length };
    const options = { ...resolveOptions({}, this.node.config), ...all };
    const origin: Origin = { kind: "self" };
    const conversation = this.open({ method: "get", key }, "recover", options, null, origin);
    for (const node of others) {
      this.ask(conversation, { node, primary: true, standsInFor: null, slot: null });
    }
  }

  /** For damage that a peer's repair has found: two damaged owners would set each other off for ever. */
  recoverAfterPause(key: string): void {
    const { out: { now }, config } = this.node;
    const sinceUs = Math.abs(now - (this.damaged.get(key) ?? -Infinity));
    if (sinceUs >= config.patienceMs * MICROS_PER_MS) this.recover(key);
  }

  /**
   * The other primaries. A sole primary asks all members: a former owner or a stand-in may have the
   * only copy that is left, and not have handed it over yet.
   */
  private otherHolders(key: string): readonly NodeId[] {
    const { self, membership, peers } = this.node;
    const primaries = this.node.ownership.primariesOf(key)
      .filter((node) => node !== self && !membership.isGone(node));
    return primaries.length > 0 ? primaries : peers;
  }

  private replaceDamaged(key: string, siblings: Siblings): void {
    const { records, out } = this.node;
    if (!records.change(key, { kind: "recover", siblings }, out)) this.onNotRecovered(key);
  }

  /** A scan has found a damaged record: it is replaced at the next look. */
  noteDamaged(key: string): void {
    if (this.node.ownership.isPrimaryOf(key)) this.remember(key);
  }

  /**
   * Replaces the damaged records that a scan has found, or that could not be replaced as an owner was
   * away. Nothing else would: where the other owners have nothing, no comparison finds a difference.
   */
  recoverAgain(): void {
    for (const key of this.damaged.keys()) this.recover(key);
  }

  onNotRecovered(key: string): void {
    this.recoveryDriver.delete(key);
    this.remember(key);
  }

  private remember(key: string, askedAt = this.damaged.get(key) ?? -Infinity): void {
    if (this.damaged.size < DAMAGED_MAX || this.damaged.has(key)) this.damaged.set(key, askedAt);
  }

  /** The record is readable again. `isLost`: nobody had anything to replace it. */
  onRecovered(key: string, isLost: boolean): void {
    this.recoveryDriver.delete(key);
    this.damaged.delete(key);
    this.node.counters.recovered++;
    this.node.out.emit({ type: "recovered", key, ...(isLost ? { isLost } : {}) });
  }

  private open(
    request: ClientRequest,
    purpose: ReadPurpose,
    options: ResolvedOptions,
    placement: Placement | null,
    origin: Origin,
  ): Conversation & { coordinator: GetCoordinator } {
    const { node } = this;
    const { now } = node.out;
    const id = node.out.nextId();
    const get = new GetCoordinator(id, request, purpose, options, now, placement, node.versioning);
    node.calls.watch(id, now, options.timeoutMs);
    return node.conversations.add(get, origin);
  }

  private ask(conversation: Conversation & { coordinator: GetCoordinator }, place: Place): void {
    const { node } = this;
    const get = conversation.coordinator;
    get.responses.add(place, node.out.now);
    if (place.node === node.self) {
      node.records.read(get.key, { kind: "conversation", conversation: get.id }, node.out);
    } else {
      if (!node.liveness.isUp(place.node)) get.suspects.push(place.node);
      const call = get.purpose === "recover"
        ? { method: "replica.get", key: get.key, purpose: "repair" } as const
        : place.primary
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
    if (get.repliedAt !== null || get.placement === null) return false;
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
    const { now } = this.node.out;
    if (reply.status === "record") {
      this.fanout.noteWait(get, from);
      this.onRecord(conversation, get, from, reply.siblings, reply.doubt);
    } else if (get.purpose === "recover" && hasFailedAs(reply, "record-damaged")) {
      // It has nothing to give either: each damaged copy would wait for the other.
      get.addReply(from, [], now);
    } else {
      const isRecovering = hasFailedAs(reply, "recovering");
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
    // The repair of a damaged record takes whatever the other owners have.
    get.addReply(from, siblings, this.node.out.now, get.purpose === "recover" ? undefined : doubt);
    // A stand-in has taken the copy that a full owner refused.
    if (doubt === "full" && get.responses.isPrimary(from)) this.replace(conversation, get, from);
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
    if (node.ownership.isCompleteFor(get.key) || this.mayAnswerAlone(get)) {
      this.onRecord(conversation, get, node.self, record?.siblings ?? [], doubt);
    } else this.onFailed(conversation, get, node.self, node.ownership.whyIncomplete(get.key), true);
    this.onProgress(conversation, get);
  }

  /**
   * Whether a disk that no peer could confirm is enough. It is not where writes wait for all owners: then
   * even a strict read of one copy promises the latest write, and the disk may be an old backup.
   */
  private mayAnswerAlone({ key, options }: GetCoordinator): boolean {
    const { config, recovery, ring } = this.node;
    const range = ring.rangeOfKey(key);
    const owners = ring.primaries(range).length;
    const promisesLatest = !options.sloppy && owners > 1 && config.w >= owners;
    return options.r === 1 && !promisesLatest && recovery.mayAnswerAlone(ring.range(range).start);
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
    switch (get.purpose) {
      case "get":
        this.node.requests.finish(conversation, get.reply(this.node.self));
        break;
      case "delete": {
        const request = get.request as DeleteRequest;
        const context = contextOf(get.merged);
        this.writes.start(request, context, get.options, get.startedAt, conversation.origin);
        break;
      }
      case "recover":
        if (this.node.conversations.hasOutdated(get.id)) this.onNotRecovered(get.key);
        else this.replaceDamaged(get.key, get.merged);
    }
  }

  private fail(conversation: Conversation, get: GetCoordinator): void {
    get.repliedAt = this.node.out.now;
    if (get.purpose === "recover") this.onNotRecovered(get.key);
    else this.node.requests.finish(conversation, { status: "error", error: get.failure() });
  }

  /** All replicas have answered or time is up: now stale ones are repaired. */
  private conclude(get: GetCoordinator): void {
    if (get.purpose !== "recover" && this.node.config.readRepair) {
      for (const node of get.stale()) this.repairs.repair(get, node);
    }
    if (get.purpose === "get") {
      const failure = get.isLost ? "range-lost" : "quorum-not-met";
      const outcome = !get.enough ? failure : get.merged.length === 0 ? "absent" : "ok";
      this.node.requests.report(get, "get", outcome, get.options.r);
    }
    this.node.conversations.end(get.id);
  }
}
