/** Tells what this node may do with a key, and which other nodes a request for the key goes to. */
import type { Liveness } from "./liveness.ts";
import type { Membership } from "../membership/membership.ts";
import type { Registry } from "../membership/registry.ts";
import type { Outbox } from "../outbox.ts";
import type { Recovery } from "../recovery/recovery.ts";
import { type Health, type Place, Placement } from "../ring/placement.ts";
import { type Position, positionOf } from "../ring/position.ts";
import type { Ring } from "../ring/ring.ts";
import type { RangeRegister } from "../ring/ring_state.ts";
import { type DynamoError, refusal } from "../types/errors.ts";
import type { NodeId } from "../types/ids.ts";

interface Context {
  readonly self: NodeId;
  readonly out: Outbox;
  readonly membership: Membership;
  readonly registry: Registry;
  readonly recovery: Recovery;
  readonly ring: Ring;
  readonly liveness: Liveness;
}

export class LocalOwnership {
  constructor(private readonly node: Context) {}

  primariesOf(key: string): readonly NodeId[] {
    return this.node.ring.primariesOfKey(key);
  }

  /** True if this node neither owns the key now nor will own it when the planned moves are done. */
  isForeign(key: string): boolean {
    const range = this.node.ring.rangeOfKey(key);
    return !this.node.ring.primaries(range).includes(this.node.self) &&
      !this.node.ring.planned(range).includes(this.node.self);
  }

  /** True if this node owns the key, but its disk counts as never having had the whole range. */
  wasNeverComplete(key: string): boolean {
    const { recovery: { holdings }, ring, self } = this.node;
    if (holdings.isAllComplete) return false;
    const range = ring.rangeOfKey(key);
    return holdings.wasNeverComplete(ring.range(range).start) &&
      ring.primaries(range).includes(self);
  }

  /** Returns the key's saved list of owners, to send to a peer, unless it is the initial one. */
  private registersOf(key: string): RangeRegister[] {
    return this.registersAt(positionOf(key));
  }

  registersAt(position: Position): RangeRegister[] {
    const { ring } = this.node.registry.durable;
    const index = ring.rangeAt(position);
    const epoch = ring.epochOf(index);
    if (epoch === 1) return [];
    return [ring.register(index)];
  }

  /** Returns a string that changes whenever the position's range gets other owners or bounds. */
  registerNameAt(position: Position): string {
    return JSON.stringify(this.node.ring.register(this.node.ring.rangeAt(position)));
  }

  refuseAsNoOwner(request: number, key: string): void {
    this.node.out.refuse(request, this.noOwnerError(key));
  }

  noOwnerError(key: string): DynamoError {
    if (!this.node.recovery.knowsItsRanges) return refusal("recovering", this.whyUntrusted(key));
    const error = refusal("wrong-owner", `Node ${this.node.self} is not a primary of '${key}'`);
    return { ...error, ringVersion: this.node.ring.version, registers: this.registersOf(key) };
  }

  /** True if this node's disk is trusted for reads of the key: see `recovery/trust.ts`. */
  isTrustedFor(key: string): boolean {
    return this.isRangeTrusted(this.node.ring.rangeOfKey(key));
  }

  isRangeTrusted(range: number): boolean {
    return this.node.recovery.isTrustedAt(this.node.ring.range(range).start);
  }

  /** Returns a sentence for error messages that says why the disk is not trusted for the key. */
  whyUntrusted(key: string): string {
    const { cause, waitingFor } = this.node.recovery;
    if (cause === null) {
      return `${this.node.self} has just started: no peer has confirmed yet that its data is complete`;
    }
    return `The disk of ${this.node.self} was ${cause}, and '${key}' may be missing until its data is ` +
      `copied from ${waitingFor.join(", ")}`;
  }

  /**
   * True if this node may serve the key as an owner: the ring lists it as one, it has not stopped
   * serving (fenced) the range, and it is not waiting to learn which ranges it owns, as it does
   * after a restart.
   */
  isPrimaryOf(key: string): boolean {
    if (this.node.out.guard("ranges-unknown", !this.node.recovery.knowsItsRanges)) return false;
    const range = this.node.ring.rangeOfKey(key);
    return this.node.ring.primaries(range).includes(this.node.self) &&
      !this.node.out.guard("fenced", this.node.membership.isFenced(range));
  }

  placement(key: string, sloppy: boolean): Placement {
    const range = this.node.ring.rangeOfKey(key);
    return new Placement(
      this.node.ring,
      range,
      sloppy,
      this.node.self,
      this.node.membership.isFenced(range),
    );
  }

  /**
   * Chooses a node to ask in place of `node`, for example because `node` has failed or is late;
   * undefined if there is none. The choice is the new owner that has replaced `node`, if the
   * request has not asked that owner yet, and otherwise a stand-in if the quorum is sloppy.
   *
   * The new owner is asked as an owner only if no answer of `node` is pending (`isOver`). A new
   * owner inherits the former owner's data, so counting both answers would count one copy twice.
   */
  replacement(
    placement: Placement,
    key: string,
    node: NodeId,
    isOver: boolean,
    mayAsk: Health = () => true,
  ): Place | undefined {
    const { out, ring } = this.node;
    const range = ring.rangeOfKey(key);
    const isSucceeded = !ring.primaries(range).includes(node) &&
      !out.guard("slot-counted", !isOver);
    const successor = isSucceeded ? placement.successorOf(node, ring, range) : undefined;
    return successor ??
      placement.replacementOf(node, (other) => this.node.liveness.isUp(other) && mayAsk(other));
  }
}
