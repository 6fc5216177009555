/**
 * Carries out the reads that this node coordinates (SOSP 2007, sections 4.5 and 5). This class asks
 * the replicas, answers the client when `GetCoordinator` has decided, and repairs stale replicas. A
 * delete without a context also starts with a read.
 */
import type { Conversation, Origin } from "../conversations.ts";
import type { NodeContext } from "../node_context.ts";
import type { Health, Place } from "../ring/placement.ts";
import type { ClientRequest, DeleteRequest } from "../types/client_messages.ts";
import type { DynamoError } from "../types/errors.ts";
import { MICROS_PER_MS, type NodeId } from "../types/ids.ts";
import type { PeerReply } from "../types/peer_messages.ts";
import type { Caveat, StoredRecord } from "../types/records.ts";
import { contextOf, type Siblings, valuesOf } from "../versions/versions.ts";
import { isFullOwner, isInDoubt, mayAnswerAlone, whyNoBlindDelete } from "./disk_limits.ts";
import { GetCoordinator, type ReadPurpose } from "./get_coordinator.ts";
import { readFailure, reasonOf } from "./quorum_failures.ts";
import { ReadRepairs } from "./read_repairs.ts";
import type { ResolvedOptions } from "./request_options.ts";
import type { Writes } from "./writes.ts";

export class Reads {
  readonly repairs: ReadRepairs;

  constructor(protected readonly node: NodeContext, private readonly writes: Writes) {
    this.repairs = new ReadRepairs(node);
  }

  /** Starts a read. With the purpose `delete`, a tombstone then replaces the versions found. */
  coordinate(
    request: ClientRequest,
    purpose: ReadPurpose,
    options: ResolvedOptions,
    origin: Origin,
  ): void {
    const { node } = this;
    const { now } = node.out;
    const placement = node.ownership.placement(request.key, options.sloppy);
    const id = node.out.nextId();
    const get = new GetCoordinator(
      id,
      request,
      purpose,
      options,
      now,
      placement,
      node.versioning,
      node.out,
    );
    node.calls.watch(id, now, options.timeoutMs);
    const conversation = node.conversations.add(get, origin);
    const error = purpose === "delete" ? whyNoBlindDelete(node, request.key) : null;
    if (error === null) return this.askFirst(conversation, get);
    this.fail(conversation, get, error);
    this.conclude(get);
  }

  /**
   * Asks the first N healthy nodes of the preference list, and owners that seem down if there are
   * too few. A strict read asks the owners. `ReadFanout` may hold some of the calls back.
   */
  protected askFirst(conversation: Conversation, get: GetCoordinator): void {
    for (const place of get.placement.first(this.node.liveness.health)) {
      this.ask(conversation, get, place);
    }
  }

  protected ask(conversation: Conversation, get: GetCoordinator, place: Place): void {
    const { node } = this;
    get.responses.add(place, node.out.now);
    if (place.node === node.self) this.readOwn(get);
    else {
      if (!node.liveness.isUp(place.node)) get.suspects.push(place.node);
      const call = place.primary
        ? { method: "replica.get", key: get.key } as const
        : { method: "replica.get", key: get.key, standIn: true } as const;
      const request = get.purpose === "get" ? call : { ...call, forDelete: true } as const;
      node.calls.send(conversation, place.node, request, get.options.timeoutMs);
    }
  }

  /**
   * Asks another node in place of `from`, which has failed, is late, or has a full disk. Returns
   * false if there is no such node, or if the read is already decided. `ReadFanout` may hold the
   * call back.
   */
  private replace(
    conversation: Conversation,
    get: GetCoordinator,
    from: NodeId,
    mayAsk?: Health,
  ): boolean {
    if (get.repliedAt !== null) return false;
    const isOver = !get.responses.isPending(from);
    const place = this.node.ownership.replacement(get.placement, get.key, from, isOver, mayAsk);
    if (place !== undefined) this.ask(conversation, get, place);
    return place !== undefined;
  }

  /** Looks for stand-ins for late replicas, and returns the replicas that have just become late. */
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
    // If each replica left is believed down, and already was when asked, fail the read before its
    // timeout, so that the client can try a node on the other side of a partition.
    if (get.repliedAt === null && this.waitsInVain(get)) this.fail(conversation, get);
    return silent;
  }

  /**
   * True if every replica that still owes a reply is believed down, and already was when the read
   * asked it. A newer suspicion is no reason to give up: under load, other requests can make a
   * replica suspect during the same short silence that this read is waiting out.
   */
  private waitsInVain({ responses, suspects }: GetCoordinator): boolean {
    return responses.silent().every((replica) =>
      suspects.includes(replica) && !this.node.liveness.isUp(replica)
    );
  }

  onReply(conversation: Conversation, get: GetCoordinator, from: NodeId, reply: PeerReply): void {
    if (reply.status === "record") {
      this.onRecord(conversation, get, from, reply.siblings, reply.doubt);
    } else {
      const error = reply.status === "error" ? reply.error : null;
      if (error?.code === "range-lost" && get.repliedAt === null) {
        this.fail(conversation, get, error);
      }
      this.onFailed(conversation, get, from, reasonOf(reply), error?.code === "recovering");
    }
    this.onProgress(conversation, get);
  }

  private onRecord(
    conversation: Conversation,
    get: GetCoordinator,
    from: NodeId,
    siblings: Siblings,
    caveat: Caveat | undefined,
  ): void {
    const { node } = this;
    get.addReply(from, siblings, node.out.now, isInDoubt(node, get.key) ? "lost" : caveat);
    if (isFullOwner(get, from, caveat)) this.replace(conversation, get, from);
  }

  onCallFailed(conversation: Conversation, get: GetCoordinator, to: NodeId, reason: string): void {
    this.onFailed(conversation, get, to, reason);
    this.onProgress(conversation, get);
  }

  protected onFailed(
    conversation: Conversation,
    get: GetCoordinator,
    node: NodeId,
    reason: string,
    isRecovering = false,
  ): void {
    get.addFailure(node, reason, this.node.out.now, isRecovering);
    this.replace(conversation, get, node);
  }

  private readOwn(get: GetCoordinator): void {
    const { node } = this;
    get.wasOwnDiskTrusted = this.isOwnDiskTrusted(get);
    node.records.read(get.key, { kind: "conversation", conversation: get.id }, node.out);
  }

  private isOwnDiskTrusted(get: GetCoordinator): boolean {
    const { node } = this;
    const isTrusted = node.ownership.isTrustedFor(get.key) || mayAnswerAlone(node, get);
    return !node.out.guard("own-disk-untrusted", !isTrusted);
  }

  /**
   * Counts this node's own record as a reply, unless the disk may not serve the read, as when it is
   * a replacement that is still being filled. If the disk became usable only during the load, the
   * record may have been read before the disk got its data back, and is loaded again.
   */
  onOwnRead(
    conversation: Conversation,
    get: GetCoordinator,
    record: StoredRecord | null,
    caveat?: Caveat,
  ): void {
    const { node } = this;
    if (!this.isOwnDiskTrusted(get)) {
      this.onFailed(conversation, get, node.self, node.ownership.whyUntrusted(get.key), true);
    } else if (node.out.guard("read-before-refill", !get.wasOwnDiskTrusted)) this.readOwn(get);
    else this.onRecord(conversation, get, node.self, record?.siblings ?? [], caveat);
    this.onProgress(conversation, get);
  }

  onTimeout(conversation: Conversation, get: GetCoordinator): void {
    if (get.repliedAt === null) this.fail(conversation, get);
    this.conclude(get);
  }

  protected onProgress(conversation: Conversation, get: GetCoordinator): void {
    if (get.repliedAt === null) {
      const isOutdated = get.enough && this.mayBeOld(get) && get.stale().length > 0;
      if (this.node.out.guard("answer-outdated", isOutdated)) return this.repeat(conversation, get);
      if (get.enough) this.onEnough(conversation, get);
      else if (get.hopeless) this.fail(conversation, get);
    }
    if (get.settled) this.conclude(get);
  }

  /**
   * True if the read may have been open for two eras, as it can be with a long timeout or a clock
   * that was set back. A node that has left the cluster cannot tell: it hears of no further era.
   */
  private mayBeOld({ id }: GetCoordinator): boolean {
    return this.node.conversations.hasOutdated(id) || !this.node.isMember;
  }

  /**
   * Begins an old read anew in the time that is left, because the owners' replies differ. An early
   * reply may hold a replaced value, while the later replies have lost the tombstone that would
   * cover it. A node that has left passes the request on to an owner.
   */
  private repeat({ origin }: Conversation, get: GetCoordinator): void {
    const { conversations, isMember, ownership, out: { now } } = this.node;
    const { request, purpose, options, startedAt } = get;
    const spentMs = Math.floor(Math.max(0, now - startedAt) / MICROS_PER_MS);
    get.repliedAt = now;
    conversations.end(get.id);
    const timeoutMs = Math.max(1, options.timeoutMs - spentMs);
    if (isMember) return this.coordinate(request, purpose, { ...options, timeoutMs }, origin);
    this.writes.passOn({ ...request, timeoutMs }, now, origin, ownership.noOwnerError(request.key));
  }

  private onEnough(conversation: Conversation, get: GetCoordinator): void {
    get.repliedAt = this.node.out.now;
    if (get.purpose === "get") this.node.requests.finish(conversation, get.reply(this.node.self));
    else {
      const request = get.request as DeleteRequest;
      const context = contextOf(get.merged);
      const origin = { ...conversation.origin, found: valuesOf(get.merged).length > 0 };
      this.writes.start(request, context, get.options, get.startedAt, origin);
    }
  }

  private fail(
    conversation: Conversation,
    get: GetCoordinator,
    error: DynamoError = readFailure(get),
  ): void {
    get.repliedAt = this.node.out.now;
    this.node.requests.finish(conversation, { status: "error", error });
  }

  /** Ends a read once no reply is pending or its time is up. Starts read repair, if enabled. */
  private conclude(get: GetCoordinator): void {
    if (this.node.config.readRepair) {
      for (const node of get.stale()) this.repairs.repair(get, node);
    }
    if (get.purpose === "get") {
      const success = get.merged.length === 0 ? "absent" : "ok";
      const outcome = get.enough ? success : readFailure(get).code;
      this.node.requests.report(get, "get", outcome, get.options.r);
    }
    this.node.conversations.end(get.id);
  }
}
