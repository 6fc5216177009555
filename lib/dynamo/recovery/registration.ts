/**
 * How a node makes its data directory known to the membership, and from which epoch on its registers
 * count: see `epochs.ts`.
 *
 * After its disk was replaced or restored, it first hears from the other owners of its ranges what they
 * know of its earlier lives. Then it changes its entry, and they hear of this life. Until each of them has
 * the entry on its disk, the node advances no range that they share.
 */
import { epochsForNewLife } from "../membership/epochs.ts";
import { partOfId } from "../membership/membership_difference.ts";
import type { MemberEntry } from "../membership/membership_state.ts";
import type { NodeContext } from "../node_context.ts";
import type { NodeId } from "../types/ids.ts";

/** The peers that have yet to be heard, or to hear of this life. */
export function unawareOf(node: NodeContext): NodeId[] {
  const { membership, ring, self, peers, recovery: { isUnregistered, rollCall } } = node;
  if (!node.isMember) return [];
  if (!isUnregistered && membership.entry(self)?.epochsFrom === undefined) return [];
  const owners = new Set(ring.rangesOf(self).flatMap((range) => ring.primaries(range)));
  // Any peer may have made the node an owner just before its disk was lost. That matters to a node that
  // knows of no range, and to one that is about to leave.
  const needsAll = owners.size === 0 ||
    (!isUnregistered && membership.memberStatus(self) === "leaving");
  const aware = isUnregistered ? rollCall.heard : rollCall.knownBy;
  return peers.filter((id) => (needsAll || owners.has(id)) && !aware.has(id));
}

/** The node's own entry as its disk has it, and as peers are told; undefined if it is the initial one. */
function durableEntryOf({ registry, self }: NodeContext): MemberEntry | undefined {
  return registry.durable.state.members.find(({ member: { id } }) => id === self);
}

/** The first epoch that this node may begin, as peers are told. */
export function toldEpochOf(node: NodeContext): number | undefined {
  return durableEntryOf(node)?.epochsFrom;
}

/** The peer was told of this epoch, and has another view of the membership in these parts. */
export function onCompared(
  { membership, recovery, self }: NodeContext,
  peer: NodeId,
  toldEpoch: number | undefined,
  parts: readonly number[],
): void {
  if (toldEpoch === undefined || toldEpoch !== membership.entry(self)?.epochsFrom) return;
  // The answer of a node that has left meanwhile would stay for ever.
  if (membership.isActive(peer) && !parts.includes(partOfId(self))) {
    recovery.rollCall.knownBy.add(peer);
  }
}

/** Sets the first epoch that this node may begin. Its data need not be complete. */
export function registerEpochs(node: NodeContext): void {
  node.recovery.rollCall.knownBy.clear();
  change(node, { epochsFrom: epochsForNewLife(node.membership) });
}

/** Registers the directory. That its data is complete must be durable. */
export function registerDirectory(node: NodeContext): void {
  const { membership, self, boot: { dataId } } = node;
  const member = membership.entry(self)?.member;
  if (member === undefined || member.dataId === dataId || !node.isMember) return;
  change(node, { member: { ...member, dataId } });
}

/** Whether a restart would find the directory registered. That of a former member need not be. */
export function isRegistered(node: NodeContext): boolean {
  const { initialConfig: { members }, self, boot } = node;
  const member = durableEntryOf(node)?.member ?? members.find(({ id }) => id === self);
  return member?.dataId === boot.dataId || !node.isMember;
}

function change(
  { membership, registry, peers, self }: NodeContext,
  changes: Partial<MemberEntry>,
): void {
  const entry = membership.entry(self) as MemberEntry;
  const asInitial = membership.isAsInitial(self) ? { asInitial: true } as const : {};
  const members = [{ ...entry, ...changes, version: entry.version + 1, ...asInitial }];
  const state = { members, tokens: [], registers: [] };
  registry.learn(state, { kind: "spread", state, to: [...peers] });
}
