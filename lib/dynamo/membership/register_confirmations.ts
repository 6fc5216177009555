/**
 * Tracks which registers (ranges' lists of owners, each with a version called its epoch) the other
 * owners have stored. A register's writer, the one owner that may change it, needs these
 * confirmations before it skips epochs to join ranges.
 *
 * Any other owner may become the writer's successor, and would count from the epoch that it knows
 * (`epochs.ts`). So to join ranges, the writer may only skip from an epoch that all owners have
 * stored. An owner that already knows of the writer's removal refuses the call, and so confirms
 * nothing.
 */
import type { NodeContext } from "../node_context.ts";
import type { RangeRegister } from "../ring/ring_state.ts";
import type { NodeId } from "../types/ids.ts";
import type { PeerReply, RequestOf } from "../types/peer_messages.ts";

/** A call that asks an owner to store some of its ranges' lists of owners. */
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
  /** The lists of owners that each peer last confirmed storing, as {@link nameOf} names them. */
  private readonly confirmed = new Map<NodeId, ReadonlySet<string>>();

  constructor(private readonly node: NodeContext) {}

  /** True if this list of owners is the initial one, or all other owners confirmed storing it. */
  isConfirmed(register: RangeRegister): boolean {
    return this.missing(register).length === 0;
  }

  /**
   * Asks the other owners to confirm that they store the registers (the ranges' lists of owners),
   * unless they are down or have already done so. No owner is asked until this node's membership is
   * durable. An empty list of registers clears all confirmations.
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
   * Returns the other owners that have yet to confirm that they store this list of owners. The
   * first version (epoch 1) needs no confirmation: it is in every node's initial configuration.
   */
  private missing(register: RangeRegister): NodeId[] {
    if (register.epoch === 1) return [];
    const name = nameOf(register);
    return register.owners
      .filter((id) => id !== this.node.self && !this.confirmed.get(id)?.has(name));
  }

  /** Merges the ranges' lists of owners that a peer has sent, and answers once they are durable. */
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
