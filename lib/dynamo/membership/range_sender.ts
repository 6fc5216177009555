/**
 * The sender of a range is the owner that gives the range up.
 *
 * The sender fences the range when the receiver asks it to: it refuses new requests, finishes those
 * that it has begun, and makes the fence durable before it answers. From then on everything that it
 * ever acknowledged can be copied, and it never acknowledges or answers anything again under that
 * epoch. Quorums of the other owners still meet, as at most one owner is missing. Only the next
 * epoch ends the fence, and only the register writer begins one (`register_writer.ts`).
 */
import type { NodeContext } from "../node_context.ts";
import { isWithin } from "../ring/ownership.ts";
import { type Position, positionOf } from "../ring/position.ts";
import type { OwnerStep } from "../ring/ring.ts";
import type { LocalMark } from "../ring/ring_state.ts";
import type { NodeId } from "../types/ids.ts";
import type { PeerReply, RequestOf } from "../types/peer_messages.ts";
import { assert } from "../util/assert.ts";
import { exactRange, type NamedRange, refuseMoved } from "./range_requests.ts";
import type { RegisterWriter } from "./register_writer.ts";

/** A fence that is not durable yet. It waits until the changes that were under way have ended. */
interface Fencing {
  /** The receiver's last request; null when the range has no receiver. */
  request: number | null;
  readonly mark: LocalMark;
  /** True once the fence waits only for the disk. */
  isSaving: boolean;
}

/**
 * A call to a register writer, to advance a range that this node gives up or wants to serve again.
 */
export class AdvanceCall {
  readonly kind = "advance";
  constructor(readonly id: number, readonly start: Position) {}
}

export class RangeSender {
  private fencing: Fencing[] = [];
  /** Ranges for which a register writer has been asked, by start. */
  private readonly asked = new Set<Position>();
  /** Fences that were guaranteed to a receiver, by start. A range may have grown beyond its fence since. */
  private readonly promised = new Map<Position, NamedRange>();

  constructor(
    private readonly node: NodeContext,
    private readonly registerWriter: RegisterWriter,
  ) {}

  /** If this node gives up a range that has no receiver, it fences the range and asks for the step. */
  onStepWithoutReceiver({ range, sender }: OwnerStep): void {
    const { membership, records, ring, self } = this.node;
    if (sender !== self) return;
    const { start, end } = ring.range(range);
    if (!membership.isFenced(range)) this.fence(range, null);
    // A fence that was set again after a lost disk has not waited for the changes under way.
    else if (!this.isFencing(range) && !records.isBusyWithin(start, end)) {
      this.askRegisterWriter(range, sender);
    }
  }

  onTick(): void {
    this.liftIdleFences();
    this.settleTakeovers();
  }

  onFenceRequest(request: number, from: NodeId, asked: RequestOf<"range.fence">): void {
    const { node } = this;
    const { start, end } = asked;
    const range = exactRange(node, asked);
    const step = node.ring.steps.find((each) => each.range === range);
    if (step?.sender !== node.self || step.receiver !== from) {
      refuseMoved(
        node,
        request,
        start,
        end,
        `${node.self} has not heard that '${from}' takes over`,
      );
    } else if (node.out.guard("source-untrusted", !node.ownership.isRangeTrusted(step.range))) {
      refuseMoved(node, request, start, end, `the disk of ${node.self} may lack something`);
    } else this.fence(step.range, request);
  }

  private fence(range: number, request: number | null): void {
    const { node } = this;
    const { start, end } = node.ring.range(range);
    const mark: LocalMark = { start, end, epoch: node.ring.epochOf(range), mark: "fenced" };
    // The fence takes effect at once, and becomes durable when the changes under way have ended.
    node.membership.fence(mark);
    const underWay = this.fencing.find(({ mark: { start, end, epoch } }) =>
      start === mark.start && end === mark.end && epoch === mark.epoch
    );
    if (underWay === undefined) this.fencing.push({ request, mark, isSaving: false });
    else {
      // A repeated request must not restart the fence, or a slow disk would never finish it.
      if (underWay.request !== null) {
        refuseMoved(node, underWay.request, start, end, "the fence was asked for again");
      }
      underWay.request = request;
    }
    this.settleFences();
  }

  /**
   * Asserts that this node may acknowledge a write of the key as an owner. Once a fence is promised,
   * the successor counts in this node's place, and one write would count on both nodes.
   */
  requireUnfenced(key: string): void {
    const { ring } = this.node;
    const range = ring.rangeOfKey(key);
    const epoch = ring.epochOf(range);
    const fence = this.promised.get(ring.range(range).start);
    const isPromised = fence?.epoch === epoch && isWithin(positionOf(key), fence.start, fence.end);
    assert(!isPromised, "a fenced range is not acknowledged under its epoch", key, epoch);
  }

  private isFencing(range: number): boolean {
    const { start } = this.node.ring.range(range);
    return this.fencing.some(({ mark }) => mark.start === start) || this.asked.has(start);
  }

  /** Saves each fence once no record in its range is being changed. */
  settleFences(): void {
    const { node } = this;
    for (const fencing of this.fencing) {
      const { mark, isSaving } = fencing;
      if (
        isSaving ||
        node.out.guard("fence-during-write", node.records.isBusyWithin(mark.start, mark.end))
      ) continue;
      fencing.isSaving = true;
      node.registry.mark(mark, { kind: "fenced", mark });
    }
  }

  /** Reports a durable fence to the receiver, or to the register writer if there is no receiver. */
  onFenced(mark: LocalMark): void {
    const { request } = this.fencing.find((each) => each.mark === mark) as Fencing;
    this.fencing = this.fencing.filter((each) => each.mark !== mark);
    const { ring } = this.node;
    // Earlier epochs do not come back, and ranges may begin elsewhere by now.
    for (const { start, epoch } of this.promised.values()) {
      if (ring.epochOf(ring.rangeAt(start)) !== epoch) this.promised.delete(start);
    }
    this.promised.set(mark.start, mark);
    if (request !== null) {
      this.node.out.respond(request, { status: "stored" });
      return;
    }
    const range = exactRange(this.node, mark);
    if (range !== null) this.askRegisterWriter(range, this.node.self);
  }

  /** Asks for fences to be lifted where the plan has changed and this node stays an owner. */
  private liftIdleFences(): void {
    const { node } = this;
    const leaving = new Set(
      node.ring.steps.filter((step) => step.sender === node.self).map((step) => step.range),
    );
    for (const range of node.ring.ranges) {
      if (!node.membership.isFenced(range) || leaving.has(range)) continue;
      if (!this.isFencing(range)) this.askRegisterWriter(range, null);
    }
  }

  /**
   * A leaving node may have copied a range and missed the register writer's answer. The node asks for
   * the next epoch, so it either learns that it owns the range or never will own it. The node waits
   * until it receives no more ranges, because each new epoch would make its own transfer fail.
   */
  private settleTakeovers(): void {
    const { membership, ring, self } = this.node;
    if (membership.memberStatus(self) !== "leaving") return;
    if (ring.steps.some(({ receiver }) => receiver === self)) return;
    for (const range of ring.ranges) {
      if (membership.mayOwnUnheard(range)) this.askRegisterWriter(range, null);
    }
  }

  private askRegisterWriter(range: number, sender: NodeId | null): void {
    const { node } = this;
    const { start, end } = node.ring.range(range);
    if (this.asked.size >= node.knobs.advancesMax || this.asked.has(start)) return;
    const epoch = node.ring.epochOf(range);
    const step = { method: "range.advance", start, end, epoch, sender, receiver: null } as const;
    const writer = this.registerWriter.registerWriterOf(range);
    if (writer === node.self) {
      this.registerWriter.advance(null, node.self, step);
      return;
    }
    this.asked.add(start);
    const call = new AdvanceCall(node.out.nextId(), start);
    const conversation = node.conversations.add(call, { kind: "self" });
    node.calls.send(conversation, writer, step, node.config.timeoutMs);
    node.calls.watch(call.id, node.out.now, node.config.timeoutMs);
  }

  onReply(call: AdvanceCall, reply: PeerReply): void {
    this.end(call);
    if (reply.status === "membership") this.node.registry.learn(reply.state);
  }

  end(call: AdvanceCall): void {
    this.node.conversations.end(call.id);
    this.asked.delete(call.start);
  }
}
