/**
 * Hinted handoff: a node that kept records for another delivers them when it is back (SOSP 2007,
 * section 4.6). The hint ends when an owner has committed the record. That owner may have had it
 * already, so the copy stays until every owner has it: see `orphaned_replicas.ts`.
 *
 * One run a target goes through the index page by page with a bounded number under way; the receiver
 * bounds what it takes from all holders together, so that a node that has just come back is not
 * overloaded by all hints at once. A hint too old for its target goes to another owner of the
 * key instead: expiry ends the waiting, never the copy.
 */
import type { Conversation } from "../conversations.ts";
import type { NodeContext } from "../node_context.ts";
import { hintOf } from "../records/hints.ts";
import { refusal } from "../types/errors.ts";
import { type Micros, MICROS_PER_MS, type NodeId } from "../types/ids.ts";
import type { PeerReply, PeerRequest } from "../types/peer_messages.ts";
import { shuffled } from "../types/random.ts";
import type { KeyPlace, StoredRecord } from "../types/records.ts";
import { assert } from "../util/assert.ts";
import type { Siblings } from "../versions/versions.ts";

const PAGE_KEYS = 64;
/**
 * While a target is down, its hints are scanned for expired ones this many times in `hintTtlMs`.
 */
const EXPIRY_LOOKS = 4;

/** One record being delivered. */
export class HintDelivery {
  readonly kind = "handoff";
  siblings: Siblings = [];
  to: NodeId;

  constructor(readonly id: number, readonly run: Run, readonly place: KeyPlace) {
    this.to = run.target;
  }
}

/** One pass over all that is held for a target. */
interface Run {
  readonly target: NodeId;
  /** The page under way, or the last one. */
  scan: number;
  /** `HintBook.added` when the scan left: an empty page proves nothing about later hints. */
  addedBefore: number;
  /** Keys of the page that are still to be sent. */
  queue: KeyPlace[];
  /** Where the page ends that comes before the next one; null when no other follows. */
  after: KeyPlace | null;
  underWay: number;
}

export class Handoff {
  private readonly runs = new Map<NodeId, Run>();
  /** When the hints of a target that is down are looked at again. */
  private readonly expiryLooks = new Map<NodeId, Micros>();
  /**
   * The hint that ended the last run for a target. The next run begins behind it: a target may refuse
   * some of its keys for long, and must get the others.
   */
  private readonly refused = new Map<NodeId, KeyPlace>();
  /** Other nodes' deliveries that are not committed here yet. */
  private readonly receiving = new Set<number>();

  constructor(private readonly node: NodeContext) {}

  /** Targets may own other ranges now, or none: hints for them are looked at again. */
  onRing(): void {
    this.expiryLooks.clear();
    this.refused.clear();
  }

  /** Starts a run for every target that can be served. */
  onTick(): void {
    const { node } = this;
    const { isPacing } = node.hedges;
    const targets = [...node.hints.targets()];
    // A delivery can fail after its target has been removed, and then no further run begins.
    for (const target of this.refused.keys()) {
      if (!targets.includes(target)) this.refused.delete(target);
    }
    for (const target of isPacing ? shuffled(node.random, targets) : targets) {
      if (isPacing && this.runs.size > 0) break;
      if (!this.runs.has(target) && this.isDue(target)) this.begin(target);
    }
    const at = node.out.now + node.config.handoffIntervalMs * MICROS_PER_MS;
    node.deadlines.add(at, { kind: "handoff" });
  }

  /** Whether the target can be served, or its hints may have to go to another owner. */
  private isDue(target: NodeId): boolean {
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

  private begin(target: NodeId): void {
    const after = this.refused.get(target) ?? null;
    this.refused.delete(target);
    this.runs.set(target, { target, ...this.scan(target, after), queue: [], after, underWay: 0 });
  }

  private scan(target: NodeId, after: KeyPlace | null): Pick<Run, "scan" | "addedBefore"> {
    const { out, hints } = this.node;
    return { scan: out.scanHints(target, after, PAGE_KEYS), addedBefore: hints.added };
  }

  private runOf(scan: number): Run | undefined {
    return [...this.runs.values()].find((run) => run.scan === scan);
  }

  onScanned(id: number, places: readonly KeyPlace[]): void {
    const run = this.runOf(id);
    if (run === undefined) return;
    const { hints } = this.node;
    if (places.length === 0 && run.after === null && run.addedBefore === hints.added) {
      hints.settle(run.target);
    }
    run.queue = [...places];
    run.after = places[PAGE_KEYS - 1] ?? null;
    this.pump(run);
  }

  onScanFailed(id: number): void {
    const run = this.runOf(id);
    if (run !== undefined) this.runs.delete(run.target);
  }

  private pump(run: Run): void {
    const { node } = this;
    const { handoffSendMax, timeoutMs } = node.config;
    while (run.underWay < handoffSendMax) {
      if (node.hedges.yieldsTo(run.target)) Object.assign(run, { queue: [], after: null });
      if (run.underWay > 0 && (!node.conversations.hasRoom || node.hedges.isPacing)) break;
      const place = run.queue.shift();
      if (place === undefined) break;
      run.underWay++;
      assert(
        run.underWay <= handoffSendMax,
        "hints on their way stay within handoffSendMax",
        run.underWay,
      );
      const delivery = new HintDelivery(node.out.nextId(), run, place);
      node.conversations.add(delivery, { kind: "self" });
      node.calls.watch(delivery.id, node.out.now, timeoutMs);
      node.records.read(place.key, { kind: "conversation", conversation: delivery.id }, node.out);
    }
    if (run.underWay > 0) return;
    if (run.after === null) this.runs.delete(run.target);
    else Object.assign(run, this.scan(run.target, run.after));
  }

  onRead(conversation: Conversation, delivery: HintDelivery, record: StoredRecord | null): void {
    const { node } = this;
    const { run: { target }, place: { key } } = delivery;
    const siblings = record?.siblings ?? [];
    const hint = record === null ? undefined : hintOf(record, target);
    // The index may have an entry for which the record has no hint: nothing is owed.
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
      const put = { method: "replica.put", key, siblings, purpose: "handoff" } as const;
      node.calls.sendRecord(conversation, to, put);
    }
  }

  /**
   * The target while it can be reached. Once the hint has expired, or the target does not own the
   * key any more, another owner, which may be this node itself. Undefined while nobody can take it.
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

  onReply(delivery: HintDelivery, reply: PeerReply): void {
    if (reply.status !== "stored") {
      this.onFailed(delivery);
      return;
    }
    const { node } = this;
    const { run, to, place: { key } } = delivery;
    node.counters.hintsDelivered++;
    node.out.emit({ type: "hint-delivered", key, for: run.target, to });
    this.keepPromise(delivery, delivery.siblings);
    this.finish(delivery);
  }

  /** The receiver has enough for now, or does not answer: the others wait for the next look. */
  onFailed(delivery: HintDelivery): void {
    const { run, place } = delivery;
    run.queue = [];
    run.after = null;
    this.refused.set(run.target, place);
    this.finish(delivery);
  }

  private keepPromise({ place, run: { target } }: HintDelivery, siblings: Siblings): void {
    const { node } = this;
    node.records.change(place.key, { kind: "hint-done", target, siblings }, node.out);
  }

  private finish({ id, run }: HintDelivery): void {
    this.node.conversations.end(id);
    run.underWay--;
    assert(run.underWay >= 0, "hints on their way are never negative", run.target, run.underWay);
    this.pump(run);
  }

  // The receiving end -----------------------------------------------------------------------------

  /** Takes another node's delivery on, or asks it to slow down. */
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

  /** The request has been answered. */
  release(id: number): void {
    this.receiving.delete(id);
  }
}
