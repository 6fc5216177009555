/**
 * Updates a node's membership entry after its disk was replaced or rolled back.
 *
 * As a register writer, the node may have begun epochs that it has forgotten. If it began one of
 * them again, a range could have two lists of owners in one epoch (`membership/epochs.ts`). So:
 *
 * 1. The node hears from the other owners of its ranges, and learns the epochs that they know.
 * 2. It sets `epochsFrom` in its entry well above those epochs, and begins no lower one.
 * 3. It advances a range only when the other owners have stored that entry. Should the node lose
 *    this disk too, step 1 then finds the entry, and the next `epochsFrom` is higher still.
 *
 * The id of the new directory goes into the entry separately, once the refill is durable.
 */
import { epochsForNewLife } from "../membership/epochs.ts";
import { partOfId } from "../membership/membership_difference.ts";
import type { MemberEntry } from "../membership/membership_state.ts";
import type { NodeContext } from "../node_context.ts";
import type { NodeId } from "../types/ids.ts";

/** The peers that registration waits for: to answer (step 1), or to store the entry (step 3). */
export function unawareOf(node: NodeContext): NodeId[] {
  const { membership, ring, self, peers, recovery: { isUnregistered, rollCall, entryHolders } } =
    node;
  if (!node.isMember) return [];
  if (!isUnregistered && membership.entry(self)?.epochsFrom === undefined) return [];
  const owners = new Set(ring.rangesOf(self).flatMap((range) => ring.primaries(range)));
  // Any peer may have made the node an owner just before its disk was lost. That matters to a node
  // that knows of no range, and to one that is about to leave.
  const needsAll = owners.size === 0 ||
    (!isUnregistered && membership.memberStatus(self) === "leaving");
  const needed = peers.filter((id) => needsAll || owners.has(id));
  return isUnregistered ? rollCall.unheardOf(needed) : needed.filter((id) => !entryHolders.has(id));
}

/**
 * The node's own entry as its disk has it, and as peers are told; undefined if it is the initial
 * one.
 */
function durableEntryOf({ registry, self }: NodeContext): MemberEntry | undefined {
  return registry.durable.state.members.find(({ member: { id } }) => id === self);
}

/** The first epoch that this node may begin, as peers are told. */
export function toldEpochOf(node: NodeContext): number | undefined {
  return durableEntryOf(node)?.epochsFrom;
}

/**
 * Notes that a peer has stored this node's entry, if its answer to a boot check proves that. The
 * check must have been sent with the present `epochsFrom` (`toldEpoch`), and the entry must be in
 * none of the `parts` in which the two durable views differ.
 */
export function onCompared(
  { membership, recovery, self }: NodeContext,
  peer: NodeId,
  toldEpoch: number | undefined,
  parts: readonly number[],
): void {
  if (toldEpoch === undefined || toldEpoch !== membership.entry(self)?.epochsFrom) return;
  // A peer that has left during the call is not added, because nothing would remove it again.
  if (membership.isActive(peer) && !parts.includes(partOfId(self))) {
    recovery.entryHolders.add(peer);
  }
}

/** Sets the first epoch that this node may begin. Its data need not be complete. */
export function registerEpochs(node: NodeContext): void {
  node.recovery.entryHolders.clear();
  change(node, { epochsFrom: epochsForNewLife(node.membership) });
}

/** Puts this directory's id into the node's entry. The disk must be durably settled by then. */
export function registerDirectory(node: NodeContext): void {
  const { membership, self, boot: { dataId } } = node;
  const member = membership.entry(self)?.member;
  if (member === undefined || member.dataId === dataId || !node.isMember) return;
  change(node, { member: { ...member, dataId } });
}

/** True if the directory's registration is durable, or the node is no member and needs none. */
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
