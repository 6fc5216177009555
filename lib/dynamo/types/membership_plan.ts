/** Membership changes, and plans that show what a change would move (SOSP 2007, section 4.9). */
import type { Position } from "../ring/position.ts";
import type { DiskCondition } from "./boot.ts";
import type { Member, NodeId } from "./ids.ts";

export type MembershipAct =
  | ({ readonly kind: "join" } & Newcomer)
  | { readonly kind: "leave"; readonly node: NodeId }
  /**
   * Removes a dead node, whose ranges are then copied from the other owners. With `force`, the node
   * is removed even if it is the last owner with a range's data, and that range is lost.
   */
  | { readonly kind: "remove"; readonly node: NodeId; readonly force?: true }
  /** Removes the dead node `node`, and gives its tokens to the newcomer. */
  | ({ readonly kind: "replace"; readonly node: NodeId } & Newcomer);

/** A node that is to become a member, and its data directory. */
export interface Newcomer {
  readonly member: Member;
  readonly dataId?: string;
  /** Whether the directory may lack data, as it last saved; absent if it never saved that. */
  readonly condition?: DiskCondition;
}

/** A planned change of one owner of one range. */
export interface RangeMove {
  readonly range: number;
  readonly start: Position;
  readonly from: NodeId | null;
  readonly to: NodeId | null;
  /** The share of the ring that the range covers, in 0 … 1. */
  readonly share: number;
}

/**
 * A node's number of tokens, its number of ranges, and the share of the ring that those ranges
 * cover. The shares of all nodes add up to N if every range has N owners.
 */
export interface NodeShare {
  readonly tokens: number;
  readonly ranges: number;
  readonly share: number;
}

export interface MembershipPlan {
  readonly planId: string;
  readonly act: MembershipAct;
  readonly moves: readonly RangeMove[];
  /**
   * The cost of a forced removal: the number of ranges that may lose their data, because every
   * other owner was removed or is refilling its disk, and their share of the ring. Absent if none.
   */
  readonly lost?: { readonly ranges: number; readonly share: number };
  readonly balance: {
    readonly before: Readonly<Record<NodeId, NodeShare>>;
    readonly after: Readonly<Record<NodeId, NodeShare>>;
  };
}
