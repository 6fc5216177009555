/**
 * Acts for the register writer of a range, which is the range's first owner that was not removed,
 * or its first planned owner if all were removed. Only that node advances the range's register, so
 * each range has one history. A new register is durable before any peer gets it. See "Moving a
 * range" in docs/design.md.
 *
 * If the plan changes and a fence (`range_sender.ts`) is no longer needed, the register writer
 * lifts the fence with a new epoch that has the same owners. A receiver that still asks to take
 * over in the old epoch is then refused.
 */
import type { NodeContext } from "../node_context.ts";
import type { OwnerStep } from "../ring/ring.ts";
import type { RangeRegister } from "../ring/ring_state.ts";
import type { NodeId } from "../types/ids.ts";
import type { RequestOf } from "../types/peer_messages.ts";
import { assert } from "../util/assert.ts";
import { nextEpoch, withWriterFirst } from "./epochs.ts";
import type { MembershipState } from "./membership_state.ts";
import { joinableGroups, joiningRegisters } from "./range_joining.ts";
import { exactRange, refuseMoved } from "./range_requests.ts";
import { RegisterConfirmations } from "./register_confirmations.ts";

export class RegisterWriter {
  readonly confirmations: RegisterConfirmations;

  constructor(private readonly node: NodeContext) {
    this.confirmations = new RegisterConfirmations(node);
  }

  /** Returns the range's first owner that was not removed, or else its first planned owner. */
  registerWriterOf(range: number): NodeId {
    const { ring, membership } = this.node;
    const registerWriter = ring.primaries(range).find((id) =>
      membership.memberStatus(id) !== "removed"
    );
    return registerWriter ?? ring.planned(range)[0] as NodeId;
  }

  /**
   * Makes the planned changes to lists of owners that this node is responsible for and that need no
   * transfer and no fence: either only the order of the owners changes, or a removed owner goes
   * without a successor. If a live owner gives a range up without a successor, the step is passed
   * to `onLiveSender`, because that owner must first fence the range (stop serving it).
   */
  makeStepsWithoutReceiver(onLiveSender: (step: OwnerStep) => void): void {
    const { node } = this;
    const turns: RangeRegister[] = [];
    const { grid, steps } = node.ring;
    for (const step of steps) {
      // A change of owners may join ranges, which renumbers them. Further changes wait for a tick.
      if (node.ring.grid !== grid) break;
      const { range, sender, receiver } = step;
      if (receiver !== null) continue;
      const isLive = sender !== null && node.membership.memberStatus(sender) !== "removed";
      if (isLive) onLiveSender(step);
      else if (this.mayAdvance(range)) turns.push(this.turned(step));
    }
    this.publish(turns);
  }

  /**
   * Joins the neighbouring ranges that no token separates and that this node is responsible for,
   * once their owners have stored the present lists of owners. A join may take several calls.
   */
  joinRanges(): void {
    const { confirmations, node: { ring } } = this;
    const groups = this.joinable().filter((group) =>
      group.every((range) => this.mayAdvance(range))
    );
    confirmations.collect(groups.flat().map((range) => ring.register(range)));
    const ready = groups.filter((group) =>
      group.every((range) => confirmations.isConfirmed(ring.register(range)))
    );
    const next = (range: number) => this.nextEpoch(range);
    this.publish(ready.flatMap((group) => joiningRegisters(ring, group, next)));
  }

  /** True if this node is responsible for joining some ranges, even if it must still wait. */
  get mayJoin(): boolean {
    return this.joinable().length > 0;
  }

  /** Returns the groups of neighbouring ranges that this node is responsible for joining. */
  private joinable() {
    const { node } = this;
    return joinableGroups(node.ring)
      .filter((group) => group.every((range) => this.registerWriterOf(range) === node.self));
  }

  /**
   * True if this node is the one that may change the range's list of owners, and may do so now. A
   * node with a replaced disk may not know that the list already has a later epoch. So it waits
   * until it has copied the range from all other owners that were not removed, which list their
   * keys only if the request names the epoch that they know. It also waits until those owners have
   * stored its `epochsFrom`.
   */
  private mayAdvance(range: number): boolean {
    if (this.registerWriterOf(range) !== this.node.self) return false;
    const isSure = this.node.ownership.isRangeTrusted(range) &&
      this.isKnownTo(this.node.ring.primaries(range));
    return !this.node.out.guard("writer-unsure", !isSure);
  }

  /**
   * True if all active nodes among `nodes` are known to have stored this node's `epochsFrom`, the
   * lowest epoch that it may give a list of owners (`epochs.ts`), or if this node needs no such
   * bound. A peer's answer to a boot check shows whether the peer has the bound, and it also
   * brings the peer's view of the membership. So if the peer knows of a range that this node owns
   * but has forgotten with its lost disk, the peer has told this node.
   */
  isKnownTo(nodes: readonly NodeId[]): boolean {
    const { membership, recovery, self } = this.node;
    // A node on an empty disk can hear of a range's owners before it hears of its own membership
    // entry. Without that entry, the node cannot know whether it had another disk.
    if (recovery.isUnregistered || membership.entry(self) === undefined) return false;
    const epochsFrom = membership.entry(self)?.epochsFrom;
    if (epochsFrom === undefined) return true;
    return nodes.every((id) =>
      id === self || !membership.isActive(id) || recovery.entryHolders.get(id) === epochsFrom
    );
  }

  /**
   * Handles a request for the next epoch (version) of a range's list of owners. If the request
   * names the range's present ends and epoch, and `mayAdvance` holds, a new epoch begins in two
   * cases:
   *
   * - The request names no sender and no receiver, and the caller is not about to give the range
   *   up. The new epoch keeps the same owners, but lets fenced owners serve the range again, and
   *   makes requests that name the old epoch fail.
   * - The request names the sender and the receiver of the range's next move in this node's plan.
   *
   * `request` is null if this node is the caller, and needs no answer.
   */
  advance(request: number | null, from: NodeId, asked: RequestOf<"range.advance">): void {
    const { node } = this;
    const { start, end, sender, receiver } = asked;
    const range = exactRange(node, asked);
    if (range === null || !this.mayAdvance(range)) {
      if (request !== null) refuseMoved(node, request, start, end, "its register has moved on");
      return;
    }
    const step = node.ring.steps.find((each) => each.range === range);
    const isLift = sender === null && receiver === null && step?.sender !== from;
    if (isLift) {
      this.publish([this.inNextEpoch(range, node.ring.register(range))], request);
    } else if (step !== undefined && step.sender === sender && step.receiver === receiver) {
      node.out.emit({ type: "range-moved", range, from: sender, to: receiver });
      this.publish([this.turned(step)], request);
    } else if (request !== null) {
      refuseMoved(node, request, start, end, `${node.self} has not heard of that plan`);
    }
  }

  private turned(step: OwnerStep): RangeRegister {
    const { range } = step;
    return this.checked(range, this.inNextEpoch(range, this.node.ring.registerAfter(step)));
  }

  private inNextEpoch(range: number, register: RangeRegister): RangeRegister {
    return withWriterFirst(this.node.membership, { ...register, epoch: this.nextEpoch(range) });
  }

  private nextEpoch(range: number): number {
    return nextEpoch(this.node.membership, range, this.node.self, this.node.out);
  }

  /**
   * Asserts that a register (a range's list of owners) made by this node is well formed, and
   * returns it. The core does not check peers' registers, so nothing is asserted if the present one
   * repeats an owner.
   */
  private checked(range: number, register: RangeRegister): RangeRegister {
    const { ring } = this.node;
    const { start, owners, slots = [] } = register;
    const held = ring.primaries(range);
    if (hasDuplicates(held)) return register;
    assert(!hasDuplicates(owners), "the owners of a range are distinct", start, owners);
    const least = Math.min(held.length, ring.planned(range).length);
    assert(owners.length >= least, "a range keeps N owners while it can", start, least, owners);
    assert(!hasDuplicates(slots), "the slots of a range are distinct", start, slots);
    return register;
  }

  /** Adopts and saves new lists of owners, then spreads them to the active old and new owners. */
  private publish(registers: readonly RangeRegister[], request: number | null = null): void {
    if (registers.length === 0) return;
    const { node } = this;
    const concerned = new Set<NodeId>();
    for (const { start, owners } of registers) {
      for (const id of [...node.ring.primaries(node.ring.rangeAt(start)), ...owners]) {
        if (id !== node.self && node.membership.isActive(id)) concerned.add(id);
      }
    }
    // A list of fewer than N owners is sent with every membership entry that has ever changed. The
    // remaining owners must know whether the former owner has left or was removed, because the disk
    // of a removed owner counts as missing.
    const isShort = registers.some(({ owners }) => owners.length < node.config.n);
    const members = isShort ? node.membership.state().members : [];
    const state: MembershipState = { members, tokens: [], registers };
    node.counters.rangesAdvanced += registers.length;
    const answer = request === null
      ? []
      : [{ kind: "respond", request, reply: { status: "membership", state } } as const];
    node.registry.learn(state, ...answer, { kind: "spread", state, to: [...concerned] });
  }
}

function hasDuplicates(ids: readonly (NodeId | number)[]): boolean {
  return new Set(ids).size < ids.length;
}
