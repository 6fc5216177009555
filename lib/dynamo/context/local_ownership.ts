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

  isForeign(key: string): boolean {
    const range = this.node.ring.rangeOfKey(key);
    return !this.node.ring.primaries(range).includes(this.node.self) &&
      !this.node.ring.planned(range).includes(this.node.self);
  }

  /** True if this node owns the key, and the key's range was never complete on its disk. */
  wasNeverComplete(key: string): boolean {
    const { recovery: { holdings }, ring, self } = this.node;
    if (holdings.isAllComplete) return false;
    const range = ring.rangeOfKey(key);
    return holdings.wasNeverComplete(ring.range(range).start) &&
      ring.primaries(range).includes(self);
  }

  /** Returns the durable register of the key's range, for a peer; empty while it is the initial one. */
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

  /** A text that changes whenever the range at the position gets other owners or other ends. */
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

  /** Says why the disk is not trusted for the key, in words for people. */
  whyUntrusted(key: string): string {
    const { cause, waitingFor } = this.node.recovery;
    if (cause === null) {
      return `${this.node.self} has just started: no peer has confirmed yet that its data is complete`;
    }
    return `The disk of ${this.node.self} was ${cause}, and '${key}' may be missing until its data is ` +
      `copied from ${waitingFor.join(", ")}`;
  }

  /** True if this node serves the key as its own: an owner that has not fenced itself. */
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
   * Chooses a node to ask in place of one that refused or is silent, if there is any. The
   * successor as an owner is chosen only where no answer can come any more (`isOver`): the
   * successor has inherited what the former owner acknowledged, and counting both would count one
   * copy twice.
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
