/**
 * Acts for the sender of a range, which is the owner that gives the range up.
 *
 * The sender fences the range when the receiver asks it to, or unasked if there is no receiver. It
 * takes no new writes or client reads as an owner, finishes the changes that it has begun, and
 * makes the fence durable before it answers. The receiver can then copy every write that the sender
 * has acknowledged, because the sender never serves the range as an owner again in that epoch. Only
 * a later epoch ends a durable fence, and only the register writer begins one
 * (`register_writer.ts`). See "Moving a range" in docs/design.md.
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

/**
 * A fence that waits to be saved and reported. It is saved once no record of its range is being
 * changed, so that the receiver's last copy cannot miss a write that the sender is still storing.
 */
interface Fencing {
  /** The successor's latest request that this node stop serving the range; null without one. */
  request: number | null;
  readonly mark: LocalMark;
  /** True once the range's pending writes have ended, and the fence is being saved. */
  isSaving: boolean;
}

/**
 * A call that asks for the next version of a range's list of owners, and adds no owner. It serves
 * to give the range up, to resume serving it, or to find out whether this node has become an owner.
 */
export class AdvanceCall {
  readonly kind = "advance";
  constructor(readonly id: number, readonly start: Position) {}
}

export class RangeSender {
  private fencing: Fencing[] = [];
  /** The starts of the ranges for which a call to renew or change the owner list is in flight. */
  private readonly asked = new Set<Position>();
  /**
   * The fences (promises to stop serving a range) that this node has saved and reported in this
   * boot, by their start. Lifted fences may be missing. Only the assertion in `requireUnfenced`
   * uses them. Each keeps its own ends, as its range may since have been joined with a neighbour.
   */
  private readonly promised = new Map<Position, NamedRange>();

  constructor(
    private readonly node: NodeContext,
    private readonly registerWriter: RegisterWriter,
  ) {}

  /**
   * Gives up a range that this node should leave and that no node takes over. The node stops
   * serving the range (fences it), and then asks for a list of owners without this node.
   */
  onStepWithoutReceiver({ range, sender }: OwnerStep): void {
    const { membership, records, ring, self } = this.node;
    if (sender !== self) return;
    const { start, end } = ring.range(range);
    if (!membership.isFenced(range)) this.fence(range, null);
    // If recovery has closed the range to requests (`recovery/lost_fences.ts`), it has not waited
    // for pending writes. So the node waits for those writes here, before it gives the range up.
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
    // New requests are refused at once, but the fence is saved only after pending writes end.
    node.membership.fence(mark);
    const underWay = this.fencing.find(({ mark: { start, end, epoch } }) =>
      start === mark.start && end === mark.end && epoch === mark.epoch
    );
    if (underWay === undefined) this.fencing.push({ request, mark, isSaving: false });
    else {
      // A repeated request to stop serving the range replaces the earlier one, but must not restart
      // the work. Otherwise a slow disk might never save the fence before the request times out.
      if (underWay.request !== null) {
        refuseMoved(node, underWay.request, start, end, "the fence was asked for again");
      }
      underWay.request = request;
    }
    this.settleFences();
  }

  /**
   * Asserts that acknowledging a write of the key as an owner breaks no promise, made in this boot,
   * to stop serving the range. After such a promise, this node's successor may have made its last
   * copy, and would take this node's place without the write.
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

  /** Saves each pending promise to stop serving a range, if no record in it is being changed. */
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

  /**
   * Reports that this node's fence, its promise to stop serving a range, is durable, to the node
   * that asked for it. If none did, this node may now ask to be taken off the list of owners.
   */
  onFenced(mark: LocalMark): void {
    const { request } = this.fencing.find((each) => each.mark === mark) as Fencing;
    this.fencing = this.fencing.filter((each) => each.mark !== mark);
    const { ring } = this.node;
    // Forget the promises to stop serving that were made under older lists of owners. Their ranges
    // may have other starts by now, so a later promise would not always replace them.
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

  /**
   * Asks for a new epoch of the list of owners wherever this node has fenced (stopped serving) a
   * range that it is not about to give up. The new epoch lifts the fence. Such a fence may stem
   * from a plan that has changed, or from the recovery of a replaced or rolled-back disk.
   */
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
   * Finds out whether this leaving node owns ranges without knowing it. The node may have copied a
   * range and missed the answer that made it an owner. So it asks for the next epoch of the list of
   * owners: either it learns that it is an owner, or its request to take the range over can no
   * longer succeed. The node waits until it is the receiver of no range, because each new epoch
   * would make its own transfer fail.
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
