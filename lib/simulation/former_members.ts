/**
 * Finds what nodes still remember of nodes that have left or were removed. Such state must be
 * dropped, or it grows with every change of the membership. Only the membership itself keeps former
 * members, up to a limit.
 */
import type { Replica } from "../dynamo/replica.ts";
import { collectionsOf } from "./collections.ts";

/** An entry for a former member in one of a node's collections. */
export interface FormerMemberEntry {
  readonly former: string;
  /** The path of fields that leads from the replica to the collection. */
  readonly where: string;
}

/** Returns every entry for a former member in the maps and sets of the node's state. */
export function formerMembersIn(replica: Replica): FormerMemberEntry[] {
  const { membership } = replica;
  return membership.entries().map(({ member: { id } }) => id)
    .filter((id) => !membership.isActive(id))
    .flatMap((id) => collectionsWith(replica, id).map((where) => ({ former: id, where })));
}

/** Returns the paths of the maps and sets in the node's state that have an entry for the peer. */
export function collectionsWith(replica: Replica, peer: string): string[] {
  return collectionsOf(replica).filter((each) => each.has(peer)).map(({ where }) => where);
}
