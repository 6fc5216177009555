/**
 * How a node makes its data directory known to the membership, and from which epoch on its registers
 * count: see `epochs.ts`.
 *
 * After its disk was replaced or restored, it first hears from the other owners of its ranges what they
 * know of its earlier lives. Then it changes its entry, and they hear of this life. Until each of them has
 * the entry on its disk, the node advances no range that they share.
 *
 * Any peer may have made the node an owner just before the disk was lost. So it leaves only when all of them
 * have answered.
 */
import { epochsForNewLife } from "../membership/epochs.ts";
import { partOfId } from "../membership/membership_difference.ts";
import type { MemberEntry } from "../membership/membership_state.ts";
import type { NodeContext } from "../node_context.ts";
import type { OwnerStep } from "../ring/ring.ts";
import type { NodeId } from "../types/ids.ts";

export class Registration {
  constructor(private readonly node: NodeContext) {}

  /**
   * The nodes that have yet to be heard, or to hear of this life. `heard`: the peers that have answered
   * since the start.
   */
  unaware(heard: ReadonlySet<NodeId>): NodeId[] {
    const { membership, self, recovery: { isRefilled, knownBy } } = this.node;
    if (!membership.isActive(self)) return [];
    if (!isRefilled && membership.entry(self)?.epochsFrom === undefined) return [];
    const aware = isRefilled ? heard : knownBy;
    return this.concerned.filter((id) => id !== self && membership.isActive(id) && !aware.has(id));
  }

  /**
   * The other owners of this node's ranges, and all peers before it leaves. Also before it takes over a
   * range whose owners are all gone as its first one, since it is that range's register writer.
   */
  private get concerned(): readonly NodeId[] {
    const { membership, ring, self, peers, recovery: { isRefilled } } = this.node;
    const { owners } = this;
    const inherits = ({ range, receiver }: OwnerStep): boolean =>
      receiver === self && ring.primaries(range).every((id) => membership.isGone(id));
    if (owners.length === 0 && ring.steps.some(inherits)) return [self, ...peers];
    const isLeaving = membership.memberStatus(self) === "leaving";
    return isLeaving && (owners.length === 0 || !isRefilled) ? peers : owners;
  }

  /** The owners of this node's ranges, itself included; empty while it owns none. */
  private get owners(): NodeId[] {
    const { ring, self } = this.node;
    return [...new Set(ring.rangesOf(self).flatMap((range) => ring.primaries(range)))];
  }

  /** The first epoch that this node may begin, as its disk has it and peers are told. */
  get toldEpoch(): number | undefined {
    const { registry, self } = this.node;
    return registry.durable.state.members.find(({ member: { id } }) => id === self)?.epochsFrom;
  }

  /** Whether the disk has all that the node has registered. */
  get isDurable(): boolean {
    const { membership, recovery, self } = this.node;
    return !recovery.isRefilled && this.toldEpoch === membership.entry(self)?.epochsFrom;
  }

  /** The peer was told of this epoch, and has another view of the membership in these parts. */
  onCompared(peer: NodeId, toldEpoch: number | undefined, parts: readonly number[]): void {
    const { membership, recovery, self } = this.node;
    if (toldEpoch === undefined || toldEpoch !== membership.entry(self)?.epochsFrom) return;
    // The answer of a node that has left meanwhile would stay for ever.
    if (membership.isActive(peer) && !parts.includes(partOfId(self))) recovery.knownBy.add(peer);
  }

  /**
   * After the disk was replaced or restored: sets the first epoch that this node may begin, as soon as the
   * other owners have told what they know. The data need not be complete.
   */
  registerEpochs(heard: ReadonlySet<NodeId>): void {
    const { membership, recovery, self } = this.node;
    if (!recovery.isRefilled || !recovery.hasReport("membership") || !membership.isActive(self)) {
      return;
    }
    // While it owns nothing, nobody may have told yet what it owned before.
    if (this.concerned.length === 0 || this.unaware(heard).length > 0) return;
    recovery.isRefilled = false;
    recovery.knownBy.clear();
    this.change({ epochsFrom: epochsForNewLife(membership) });
  }

  /** Registers the directory. That its data is complete must be durable. */
  registerDirectory(): void {
    const { membership, self, boot: { dataId } } = this.node;
    const member = membership.entry(self)?.member;
    if (member === undefined || member.dataId === dataId || !membership.isActive(self)) return;
    this.change({ member: { ...member, dataId } });
  }

  private change(changes: Partial<MemberEntry>): void {
    const { membership, registry, peers, self } = this.node;
    const entry = membership.entry(self) as MemberEntry;
    const asInitial = membership.isAsInitial(self) ? { asInitial: true } as const : {};
    const members = [{ ...entry, ...changes, version: entry.version + 1, ...asInitial }];
    const state = { members, tokens: [], registers: [] };
    registry.learn(state, { kind: "spread", state, to: [...peers] });
  }
}
