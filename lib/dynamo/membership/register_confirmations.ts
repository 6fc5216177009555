/**
 * Tracks which of a register writer's registers the other owners have stored. The writer needs
 * these confirmations before it skips epochs to join ranges.
 *
 * Any other owner may become the writer's successor, and would count from the epoch that it knows
 * (`epochs.ts`). So the writer may only skip from an epoch that all owners have stored. An owner
 * that already knows of the writer's removal refuses the call, and so confirms nothing.
 */
import type { NodeContext } from "../node_context.ts";
import type { RangeRegister } from "../ring/ring_state.ts";
import type { NodeId } from "../types/ids.ts";
import type { PeerReply, RequestOf } from "../types/peer_messages.ts";

/** A call that asks an owner to store registers. */
export class ConfirmCall {
  readonly kind = "confirm";
  constructor(
    readonly id: number,
    readonly owner: NodeId,
    readonly registers: readonly RangeRegister[],
  ) {}
}

export class RegisterConfirmations {
  /** The owners to which a `range.confirm` call is in flight. */
  private readonly asked = new Set<NodeId>();
  /** The registers in each owner's latest confirmation, as {@link nameOf} writes them. */
  private readonly confirmed = new Map<NodeId, ReadonlySet<string>>();

  constructor(private readonly node: NodeContext) {}

  /** True if all other owners have confirmed that they have stored the register. */
  isConfirmed(register: RangeRegister): boolean {
    return this.missing(register).length === 0;
  }

  /**
   * Asks the other owners to confirm the registers, unless they are down or have already done so.
   * No owner is asked until this node's view is durable. An empty list of registers clears all
   * confirmations.
   */
  collect(registers: readonly RangeRegister[]): void {
    const { node } = this;
    if (registers.length === 0) this.confirmed.clear();
    if (!node.registry.isDurable) return;
    for (const owner of new Set(registers.flatMap((register) => this.missing(register)))) {
      if (this.asked.has(owner) || !node.liveness.isUp(owner)) continue;
      this.asked.add(owner);
      const owned = registers.filter(({ owners, epoch }) => epoch > 1 && owners.includes(owner));
      const call = new ConfirmCall(node.out.nextId(), owner, owned);
      const conversation = node.conversations.add(call, { kind: "self" });
      const state = { members: [], tokens: [], registers: owned };
      node.calls.ask(conversation, owner, { method: "range.confirm", state });
    }
  }

  /**
   * Returns the other owners that have yet to confirm the register. A register of epoch 1 needs no
   * confirmation, because every node has it from the initial configuration.
   */
  private missing(register: RangeRegister): NodeId[] {
    if (register.epoch === 1) return [];
    const name = nameOf(register);
    return register.owners
      .filter((id) => id !== this.node.self && !this.confirmed.get(id)?.has(name));
  }

  /** Merges a register writer's registers, and answers once they are durable on this node. */
  onAsked(request: number, { state }: RequestOf<"range.confirm">): void {
    this.node.registry.learn(state, { kind: "respond", request, reply: { status: "stored" } });
  }

  /** Records an owner's answer to `range.confirm`. `reply` is null if the call has failed. */
  onReply({ id, owner, registers }: ConfirmCall, reply: PeerReply | null): void {
    this.node.conversations.end(id);
    this.asked.delete(owner);
    if (reply?.status === "stored") this.confirmed.set(owner, new Set(registers.map(nameOf)));
  }
}

function nameOf({ start, end, epoch }: RangeRegister): string {
  return `${start} ${end} ${epoch}`;
}
