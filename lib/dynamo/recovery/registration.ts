/**
 * Updates a node's membership entry after its disk was replaced or rolled back.
 *
 * The node may have begun epochs, the versions of a range's list of owners, and forgotten them. If
 * it began one of them again, a range could have two lists of owners in one epoch
 * (`membership/epochs.ts`). The node prevents that in three steps:
 *
 * 1. The node hears from the other owners of its ranges, and learns the epochs that they know.
 * 2. The node sets `epochsFrom` in its entry well above those epochs, and begins no lower epoch.
 * 3. The node advances a range only when the other owners have stored that entry. If the node loses
 *    this disk too, step 1 then finds the entry, and the next `epochsFrom` is higher still.
 *
 * The id of the new directory goes into the entry separately, once the refill is durable.
 */
import { epochsForNewLife } from "../membership/epochs.ts";
import { partOfId } from "../membership/membership_difference.ts";
import type { MemberEntry } from "../membership/membership_state.ts";
import type { NodeContext } from "../node_context.ts";
import type { NodeId } from "../types/ids.ts";

/**
 * Returns the peers that the update of this node's membership entry still waits for. Before the
 * node sets a new `epochsFrom`, the lowest epoch that it may give to a list of owners, it waits for
 * their views of the membership. Afterwards it waits until they have stored its entry. Normally
 * only the other owners of the node's ranges are needed.
 */
export function unawareOf(node: NodeContext): NodeId[] {
  const { membership, ring, self, peers, recovery: { isUnregistered, rollCall, entryHolders } } =
    node;
  if (!node.isMember) return [];
  const epochsFrom = membership.entry(self)?.epochsFrom;
  if (!isUnregistered && epochsFrom === undefined) return [];
  const owners = new Set(ring.rangesOf(self).flatMap((range) => ring.primaries(range)));
  // Any peer may have made this node an owner just before its disk was lost. So the node waits for
  // all peers, not only for the other owners of its ranges, if it knows of no range of its own, or
  // if it has set `epochsFrom` and is leaving.
  const needsAll = owners.size === 0 ||
    (!isUnregistered && membership.memberStatus(self) === "leaving");
  const needed = peers.filter((id) => needsAll || owners.has(id));
  return isUnregistered
    ? rollCall.unheardOf(needed)
    : needed.filter((id) => entryHolders.get(id) !== epochsFrom);
}

/**
 * Returns this node's membership entry as it is saved and sent to peers; undefined if no entry is
 * saved, for example because the entry has not changed since the initial configuration.
 */
function durableEntryOf({ registry, self }: NodeContext): MemberEntry | undefined {
  return registry.durable.state.members.find(({ member: { id } }) => id === self);
}

/** Returns the `epochsFrom` of this node's membership entry, as it is saved and sent to peers. */
export function toldEpochOf(node: NodeContext): number | undefined {
  return durableEntryOf(node)?.epochsFrom;
}

/**
 * Records that a peer has stored this node's membership entry, if the peer's answer to a
 * `boot.check` proves it. The entry must have had its present `epochsFrom` when the check was sent
 * (`toldEpoch`), and must be in none of the `parts` in which the two saved memberships differ.
 */
export function onCompared(
  { membership, recovery, self }: NodeContext,
  peer: NodeId,
  toldEpoch: number | undefined,
  parts: readonly number[],
): void {
  if (toldEpoch === undefined || toldEpoch !== membership.entry(self)?.epochsFrom) return;
  // Skip a peer that left the cluster during the call, or it could stay in the map for good.
  if (membership.isActive(peer) && !parts.includes(partOfId(self))) {
    recovery.entryHolders.set(peer, toldEpoch);
  }
}

/**
 * Sets `epochsFrom`, the lowest epoch (version) that this node may give to a range's list of
 * owners. The node may still be copying its ranges.
 */
export function registerEpochs(node: NodeContext): void {
  change(node, { epochsFrom: epochsForNewLife(node.membership) });
}

/**
 * Puts this data directory's id into the node's membership entry. Call this only when the disk has
 * saved that it has no refill left to do.
 */
export function registerDirectory(node: NodeContext): void {
  const { membership, self, boot: { dataId } } = node;
  const member = membership.entry(self)?.member;
  if (member === undefined || member.dataId === dataId || !node.isMember) return;
  change(node, { member: { ...member, dataId } });
}

/** True if the node's saved membership entry names this directory, or the node is no member. */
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
