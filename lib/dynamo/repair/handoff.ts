/**
 * Hinted handoff: a stand-in keeps a record for an owner, the hint's *target*, and delivers the
 * record when the target is back (SOSP 2007, section 4.6).
 *
 * The hint ends when an owner has committed the record. The stand-in's copy stays until every owner
 * has the record (`membership/orphaned_replicas.ts`), because a delivery does not always add a
 * copy:
 *
 * 1. A put with W = 2 is stored by the owner n1, and by n4 with a hint for n2.
 * 2. n2 stays down, and the hint expires. n4 delivers an expired hint to another owner: here n1,
 *    which has the record already.
 * 3. If n4 dropped its copy together with the hint, the write would be on one disk only.
 *
 * A receiver limits the deliveries that it accepts at once from all stand-ins together, so that a
 * node that has just come back is not flooded.
 *
 * A large record waits for its turn on the link (`context/record_window.ts`), and is then read
 * again. Anti-entropy may have brought the record to the owner meanwhile, so the owner is first
 * asked whether it holds the record already.
 */
import type { Mover, Turn } from "../context/record_window.ts";
import type { Conversation } from "../conversations.ts";
import type { NodeContext } from "../node_context.ts";
import { intervalUsOf } from "../phases.ts";
import { hintOf } from "../records/hints.ts";
import { refusal } from "../types/errors.ts";
import { type Micros, MICROS_PER_MS, type NodeId } from "../types/ids.ts";
import type { PeerReply, PeerRequest } from "../types/peer_messages.ts";
import type { KeyPlace, StoredRecord } from "../types/records.ts";
import { valueBytes } from "../versions/value_bytes.ts";
import type { Siblings } from "../versions/versions.ts";
import { HintRuns, type Run } from "./hint_runs.ts";
import { hexOf, recordDigest } from "./merkle.ts";

/** Hints for a node that is down are checked for expiry about this many times per `hintTtlMs`. */
const EXPIRY_LOOKS = 4;

/** The delivery of one hinted record to the hint's target, or to another owner of the key. */
export class HintDelivery {
  readonly kind = "handoff";
  siblings: Siblings = [];
  to: NodeId;
  /** True once the record itself was sent, and not only the question whether the owner holds it. */
  isSent = false;

  /** `turn` is null unless an earlier read has found the record to be large. */
  constructor(
    readonly id: number,
    readonly run: Run,
    readonly place: KeyPlace,
    readonly turn: Turn | null,
  ) {
    this.to = run.target;
  }
}

/** A hint whose large record waits for its turn on the link. */
type WaitingHint = Pick<HintDelivery, "run" | "place">;

export class Handoff implements Mover<WaitingHint> {
  /** Finds the hints on the disk, and sets the pace of their delivery. */
  readonly runs: HintRuns;
  /** For each target that is down, the earliest time of the next check for expired hints. */
  private readonly expiryLooks = new Map<NodeId, Micros>();
  /** The request ids of the hint deliveries that this node has accepted and not yet committed. */
  private readonly receiving = new Set<number>();

  constructor(private readonly node: NodeContext) {
    this.runs = new HintRuns(node, this);
  }

  /** Makes all hints due for a check, because a hint's target may no longer own the key. */
  onRing(): void {
    this.expiryLooks.clear();
    this.runs.onRing();
  }

  /** Begins to deliver the hints of the targets that are due, and sets the next handoff timer. */
  onTick(phase: number = 1): void {
    const { node } = this;
    this.runs.beginDue();
    const at = node.out.now + intervalUsOf(node.config.handoffIntervalMs, phase);
    node.deadlines.add(at, { kind: "handoff" });
  }

  /**
   * True if the target's hints should be scanned now: the target is up, is no longer a member, or
   * is down and due for a check of expired hints. In the last case, also schedules the next check.
   */
  isDue(target: NodeId): boolean {
    const { node } = this;
    return node.liveness.isUp(target) || !node.membership.isActive(target) ||
      this.isTimeToLook(target);
  }

  private isTimeToLook(target: NodeId): boolean {
    const { out, config } = this.node;
    if (out.now < (this.expiryLooks.get(target) ?? -Infinity)) return false;
    this.expiryLooks.set(target, out.now + config.hintTtlMs * MICROS_PER_MS / EXPIRY_LOOKS);
    return true;
  }

  /** Begins the delivery of one hint by reading its record from the disk. */
  deliver(run: Run, place: KeyPlace, turn: Turn | null = null): void {
    const { node } = this;
    const delivery = new HintDelivery(node.out.nextId(), run, place, turn);
    node.conversations.add(delivery, { kind: "self" });
    node.calls.watch(delivery.id, node.out.now, (turn ?? node.config).timeoutMs);
    node.records.read(place.key, { kind: "conversation", conversation: delivery.id }, node.out);
  }

  onTurn({ run, place }: WaitingHint, turn: Turn): void {
    this.deliver(run, place, turn);
  }

  onPeerDown({ run, place }: WaitingHint): void {
    this.runs.stopAt(run, place);
    this.runs.onDeliveryOver(run);
  }

  onRead(conversation: Conversation, delivery: HintDelivery, record: StoredRecord | null): void {
    const { node } = this;
    const { target } = delivery.run;
    const siblings = record?.siblings ?? [];
    const hint = record === null ? undefined : hintOf(record, target);
    // The hint index may list a record with no hint for the target. That index entry is removed.
    const to = hint === undefined
      ? node.self
      : this.destination(delivery, node.out.now - hint.since);
    if (to === undefined) this.finish(delivery);
    else if (to === node.self) {
      this.keepPromise(delivery, siblings);
      this.finish(delivery);
    } else {
      delivery.siblings = siblings;
      delivery.to = to;
      this.offer(conversation, delivery);
    }
  }

  /** Sends a small record at once. A large one waits for its turn, and the owner is asked first. */
  private offer(conversation: Conversation, delivery: HintDelivery): void {
    const { calls, conversations, recordWindow } = this.node;
    const { id, run, place, siblings, to, turn } = delivery;
    const bytes = valueBytes(siblings);
    if (turn !== null) {
      const keys = [[place.key, hexOf(recordDigest(place.key, siblings))]] as const;
      calls.send(conversation, to, { method: "orphan.check", keys }, turn.timeoutMs);
    } else if (recordWindow.isLarge(bytes)) {
      conversations.end(id);
      recordWindow.enter(to, bytes, this, { run, place });
    } else this.send(conversation, delivery);
  }

  private send(conversation: Conversation, delivery: HintDelivery): void {
    const { place: { key }, siblings, to, turn } = delivery;
    const { out, recovery } = this.node;
    if (out.guard("disk-withheld", recovery.offersNothingTo(to))) return this.onFailed(delivery);
    delivery.isSent = true;
    const put = { method: "replica.put", key, siblings, purpose: "handoff" } as const;
    this.node.calls.sendRecord(conversation, to, put, turn?.timeoutMs);
  }

  /**
   * Returns the node to which a hint is delivered, which is normally its target. Another owner gets
   * the record if the target no longer owns the key, or if the target is down and the hint has
   * expired. That owner may be this node. Returns undefined if the hint has to wait.
   */
  private destination({ run, place: { key } }: HintDelivery, ageUs: Micros): NodeId | undefined {
    const { node } = this;
    const owners = node.ownership.primariesOf(key);
    if (owners.includes(run.target)) {
      if (node.liveness.isUp(run.target)) return run.target;
      if (ageUs < node.config.hintTtlMs * MICROS_PER_MS) return undefined;
    }
    return owners.includes(node.self)
      ? node.self
      : owners.find((owner) => node.liveness.isUp(owner));
  }

  onReadFailed(delivery: HintDelivery): void {
    this.finish(delivery);
  }

  onReply(conversation: Conversation, delivery: HintDelivery, reply: PeerReply): void {
    if (!delivery.isSent) {
      if (reply.status === "missing" && reply.keys.length === 0) this.onDelivered(delivery);
      else this.send(conversation, delivery);
    } else if (this.node.out.guard("hint-unacknowledged", reply.status !== "stored")) {
      this.onFailed(delivery);
    } else this.onDelivered(delivery);
  }

  private onDelivered(delivery: HintDelivery): void {
    const { node } = this;
    const { run, to, place: { key } } = delivery;
    node.counters.hintsDelivered++;
    node.out.emit({ type: "hint-delivered", key, for: run.target, to });
    this.keepPromise(delivery, delivery.siblings);
    this.finish(delivery, delivery.isSent ? valueBytes(delivery.siblings) : 0);
  }

  /**
   * Ends a delivery that has failed or timed out. The target's unsent hints wait for a later run.
   */
  onFailed(delivery: HintDelivery): void {
    this.runs.stopAt(delivery.run, delivery.place);
    this.finish(delivery);
  }

  /** Removes the hint, unless the record has changed since `siblings` were read. */
  private keepPromise({ place, run: { target } }: HintDelivery, siblings: Siblings): void {
    const { node } = this;
    node.records.change(place.key, { kind: "hint-done", target, siblings }, node.out);
  }

  private finish({ id, run, turn }: HintDelivery, movedBytes: number = 0): void {
    this.node.conversations.end(id);
    if (turn !== null) this.node.recordWindow.end(turn, movedBytes);
    this.runs.onDeliveryOver(run);
  }

  // The receiving end -----------------------------------------------------------------------------

  /**
   * Returns true if this node accepts the put. Refuses a put that delivers a hint if
   * `handoffReceiveMax` such puts are being stored already. Accepts all other puts.
   */
  admit(id: number, request: PeerRequest & { method: "replica.put" }): boolean {
    const { handoffReceiveMax } = this.node.config;
    if (request.purpose !== "handoff") return true;
    if (this.receiving.size < handoffReceiveMax) {
      this.receiving.add(id);
      return true;
    }
    const message =
      `Cannot take '${request.key}': this node receives ${handoffReceiveMax} hints, as many as it may at once`;
    this.node.out.refuse(id, refusal("overloaded", message));
    return false;
  }

  /** Stops counting the put towards `handoffReceiveMax`, once the put is stored or has failed. */
  release(id: number): void {
    this.receiving.delete(id);
  }
}
