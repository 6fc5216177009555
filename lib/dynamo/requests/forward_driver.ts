/**
 * Forwards the requests that this node cannot coordinate, and admits those that peers forward to
 * it. The rules are in `forward_core.ts`.
 */
import type { Conversation, Origin } from "../conversations.ts";
import type { NodeContext } from "../node_context.ts";
import { BOOT_NUMBERS } from "../types/boot.ts";
import type { ClientReply, ClientRequest } from "../types/client_messages.ts";
import { type DynamoError, refusal } from "../types/errors.ts";
import { type Micros, MICROS_PER_MS, type NodeId } from "../types/ids.ts";
import type { PeerReply, RequestOf } from "../types/peer_messages.ts";
import type { Coordination } from "./coordination.ts";
import { isInDoubt, whyNoBlindDelete } from "./disk_limits.ts";
import { formatRequestId, ForwardCore, rankCoordinators } from "./forward_core.ts";
import { rangeLost } from "./quorum_failures.ts";
import { isBlindDelete, resolveOptions, validateRequest } from "./request_options.ts";

/**
 * How long a forwarded write is remembered, in multiples of its timeout: once for the sender's
 * wait, and once for the receiver's.
 */
const LIFETIME_TIMEOUTS = 2;

export class ForwardDriver {
  private sent = 0;

  constructor(private readonly node: NodeContext, private readonly coordination: Coordination) {}

  /**
   * Forwards a request to the node that should coordinate it. The timeout runs from `startedAt`,
   * when the request arrived, which is in the past if this node has already worked on the request.
   */
  start(request: ClientRequest, origin: Origin, startedAt: Micros = this.node.out.now): void {
    const id = this.node.out.nextId();
    const hinted = request.method === "get" ? undefined : request.fastest;
    const ranked = rankCoordinators(
      this.node.ownership.primariesOf(request.key).filter((id) => id !== this.node.self),
      this.node.config.coordinator,
      hinted,
      this.node.conversations,
      this.node.random,
    );
    const isBlind = isBlindDelete(request);
    const { timeoutMs, sloppy, pr } = resolveOptions(request, this.node.config, isBlind);
    const candidates = ranked.every((node) => this.isWell(node))
      ? ranked
      : this.candidatesAmong(ranked, sloppy);
    this.sent++;
    // The request id must differ from the ids of earlier boots. The incarnation rises with every
    // boot, but a node that starts on a backup can repeat one. So the id includes the boot number.
    const { dataId, bootNumber } = this.node.boot;
    const start = this.node.incarnation * BOOT_NUMBERS + bootNumber;
    const requestId = formatRequestId(`${this.node.self}.${dataId}`, start, this.sent);
    // A coordinator of 0.7.0 would not raise a delete's PR by itself.
    const sent = isBlind ? { ...request, pr } : request;
    const forward = new ForwardCore(id, sent, candidates, requestId, timeoutMs, startedAt);
    const conversation = this.node.conversations.add(forward, origin);
    const error = isBlind ? whyNoBlindDelete(this.node, request.key) : null;
    if (error !== null) return this.end(conversation, forward, { status: "error", error });
    this.tryNext(conversation, forward);
    this.node.calls.watch(id, startedAt, timeoutMs);
  }

  /**
   * Returns the candidates for coordinating a request: responsive nodes first, then overdue ones. A
   * strict request tries nodes that are believed down last. A sloppy request skips those, and also
   * the silent nodes: a paused or cut-off coordinator would cost a write its whole timeout, while
   * this node and other stand-ins can serve the write at once.
   */
  private candidatesAmong(ranked: readonly NodeId[], sloppy: boolean): NodeId[] {
    const isUp = (node: NodeId) => this.node.liveness.isUp(node);
    const preferred = [
      ...ranked.filter((node) => this.isWell(node)),
      ...ranked.filter((node) => isUp(node) && !this.isWell(node)),
    ];
    return sloppy
      ? preferred.filter((node) => !this.node.liveness.isSilent(node))
      : [...preferred, ...ranked.filter((node) => !isUp(node))];
  }

  private isWell(node: NodeId): boolean {
    return this.node.liveness.isUp(node) && !this.node.liveness.isOverdue(node);
  }

  private tryNext(conversation: Conversation, forward: ForwardCore): void {
    const node = forward.nextCandidate();
    if (node === undefined) {
      if (forward.pending === 0) this.onNobodyLeft(conversation, forward);
      return;
    }
    this.node.counters.forwards++;
    this.node.out.emit({ type: "forward", key: forward.key, to: node });
    const timeoutMs = forward.remainingMs(this.node.out.now);
    this.node.calls.send(conversation, node, {
      method: "forward",
      requestId: forward.requestId,
      ...(forward.request.method === "get" ? {} : { stampUs: forward.startedAt }),
      request: { ...forward.request, timeoutMs },
      ringVersion: this.node.ring.version,
    }, timeoutMs);
  }

  /**
   * Coordinates a sloppy request here, because no other candidate is left. Fails the request if its
   * quorum is strict, or if this node is not a member.
   */
  private onNobodyLeft(conversation: Conversation, forward: ForwardCore): void {
    const { sloppy } = resolveOptions(forward.request, this.node.config);
    if (!sloppy || !this.node.isMember) {
      this.fail(conversation, forward);
      return;
    }
    const { origin } = conversation;
    this.node.conversations.end(forward.id);
    const timeoutMs = forward.remainingMs(this.node.out.now);
    const last = origin.kind === "client" ? { ...origin, isLastResort: true } as const : origin;
    this.coordination.start({ ...forward.request, timeoutMs }, last);
  }

  onReply(conversation: Conversation, forward: ForwardCore, reply: PeerReply): void {
    if (reply.status === "forwarded") {
      const isAbsent = reply.reply.status === "read" && reply.reply.siblings.length === 0;
      if (isAbsent && isInDoubt(this.node, forward.key)) {
        this.end(conversation, forward, { status: "error", error: rangeLost(forward.key, "get") });
      } else this.end(conversation, forward, reply.reply);
    } else if (reply.status === "error" && mayTryElsewhere(reply.error)) {
      forward.pending--;
      forward.reasons.push(reply.error.message);
      // A `wrong-owner` refusal may have brought a newer list of owners, so look them up again.
      const owners = this.node.ownership.primariesOf(forward.key).filter((id) =>
        id !== this.node.self
      );
      const { sloppy } = resolveOptions(forward.request, this.node.config);
      forward.addCandidates(sloppy ? this.candidatesAmong(owners, sloppy) : owners);
      this.tryNext(conversation, forward);
    } else if (reply.status === "error") {
      this.end(conversation, forward, reply);
    } else {
      this.onCallFailed(conversation, forward, false, "unexpected answer");
    }
  }

  onCallFailed(
    conversation: Conversation,
    forward: ForwardCore,
    undelivered: boolean,
    reason: string,
  ): void {
    forward.reasons.push(reason);
    const mayRepeat = undelivered || forward.request.method === "get";
    if (!this.node.out.guard("forward-unsure", !mayRepeat)) {
      forward.pending--;
      this.tryNext(conversation, forward);
    } else this.fail(conversation, forward);
  }

  private fail(conversation: Conversation, forward: ForwardCore): void {
    const { node } = this;
    const error = forward.failure();
    // If this node owns the key but its disk is not trusted yet, tell the client that reason too.
    const isOwn = node.ownership.primariesOf(forward.key).includes(node.self);
    const why = isOwn && !node.ownership.isTrustedFor(forward.key)
      ? node.ownership.whyUntrusted(forward.key)
      : null;
    const message = why === null ? error.message : `${error.message}. ${why}`;
    this.end(conversation, forward, { status: "error", error: { ...error, message } });
  }

  private end(conversation: Conversation, forward: ForwardCore, reply: ClientReply): void {
    this.node.requests.finish(conversation, reply);
    this.node.conversations.end(forward.id);
  }

  /**
   * Tries another coordinator for a get whose coordinator is late, unless an overload forbids that.
   * A write is never repeated here, because the late coordinator may still be writing. A member can
   * coordinate a sloppy get itself. So it skips candidates that are overdue or believed down, and
   * takes the get over if none is left. Any other get goes on waiting for the late coordinators.
   */
  onPatienceOver(conversation: Conversation, forward: ForwardCore): void {
    if (forward.request.method !== "get" || !this.mayRepeat(forward)) return;
    const { sloppy } = resolveOptions(forward.request, this.node.config);
    const mayTakeOver = sloppy && this.node.isMember;
    if (mayTakeOver) forward.drop((node) => !this.isWell(node));
    if (mayTakeOver && forward.candidatesLeft === 0) this.onNobodyLeft(conversation, forward);
    else this.tryNext(conversation, forward);
  }

  /**
   * True if a late get is worth sending to a second coordinator, which doubles the work. In an
   * overload, if messages still arrive from the late coordinator, the get is repeated only if R
   * other owners are quick, or all of them if there are fewer than R.
   */
  private mayRepeat({ key, request, tried, startedAt, timeoutMs }: ForwardCore): boolean {
    const { config, counters, hedges, ownership, self } = this.node;
    const endsAt = startedAt + timeoutMs * MICROS_PER_MS;
    const late = tried.at(-1) ?? self;
    const others = ownership.primariesOf(key).filter((owner) => owner !== late);
    const quick = others.filter(hedges.whoCanHelp(late, startedAt, endsAt, true));
    if (quick.length >= Math.min(resolveOptions(request, config).r, others.length)) return true;
    counters.hedgesSkipped++;
    return false;
  }

  onTimeout(conversation: Conversation, forward: ForwardCore): void {
    this.fail(conversation, forward);
  }

  onForwarded(id: number, from: NodeId, forwarded: RequestOf<"forward">): void {
    const origin = this.admit(id, from, forwarded);
    if (origin !== null) this.coordination.start(forwarded.request, origin);
  }

  /**
   * Checks a forwarded request, and returns the origin that gets its reply. Returns null if the
   * request was refused or is a duplicate of a write, and so must not be coordinated.
   */
  private admit(
    id: number,
    from: NodeId,
    { request, requestId, stampUs }: RequestOf<"forward">,
  ): Origin | null {
    const { node } = this;
    const invalid = validateRequest(request, node.config);
    if (invalid !== null) {
      node.out.refuse(id, refusal("invalid", invalid));
      return null;
    }
    if (request.method === "get") {
      const error = this.whyRefused(from, request.key);
      if (error === null) return { kind: "peer", request: id };
      node.out.refuse(id, error);
      return null;
    }
    const { timeoutMs } = resolveOptions(request, node.config);
    const origin = this.admitWrite(id, requestId, timeoutMs, stampUs);
    if (origin === null) return null;
    const error = this.whyRefused(from, request.key);
    if (error === null) return origin;
    this.refuseForGood(requestId, error);
    return null;
  }

  private whyRefused(from: NodeId, key: string): DynamoError | null {
    const { node } = this;
    return node.removal.whyRefused(from) ??
      (node.ownership.isPrimaryOf(key)
        ? node.requests.whyFull(0)
        : node.ownership.noOwnerError(key));
  }

  /**
   * Refuses a forwarded write, and remembers the refusal. The sender may then try another owner, or
   * tell the client that nothing was stored. So a later duplicate must be refused too, even if the
   * reason is gone by then, for example because this node has become an owner of the key.
   */
  refuseForGood(requestId: string, error: DynamoError): void {
    const { node } = this;
    for (const waiting of node.forwards.answer(requestId, { status: "error", error })) {
      node.out.refuse(waiting, error);
    }
  }

  private admitWrite(
    id: number,
    requestId: string,
    timeoutMs: number,
    stampUs: Micros | undefined,
  ): Origin | null {
    const { node } = this;
    const admission = node.forwards.admit(requestId, id, stampUs);
    if (admission.kind === "answered") node.out.respond(id, admission.reply);
    if (admission.kind !== "new") return null;
    const at = node.out.now + LIFETIME_TIMEOUTS * timeoutMs * MICROS_PER_MS;
    node.deadlines.add(at, { kind: "forget", requestId });
    return { kind: "forward", requestId };
  }
}

function mayTryElsewhere(error: DynamoError): boolean {
  return error.definite &&
    (error.code === "wrong-owner" || error.code === "recovering" || error.code === "too-late" ||
      error.code === "overloaded");
}
