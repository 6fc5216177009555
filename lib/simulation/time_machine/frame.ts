/**
 * A *frame* is the state of a cluster at one instant, as plain data for drawing: what is true, and
 * what each node believes.
 */
import type { RingState } from "../../dynamo/ring/ring_state.ts";
import type { MemberStatus } from "../../dynamo/types/ids.ts";
import type { Siblings } from "../../dynamo/versions/versions.ts";
import { storedIndexOf, type StoredKeys } from "../scenario/stored_keys.ts";
import type { KeyPath } from "./key_path.ts";

export interface NodeFrame {
  readonly id: string;
  readonly state: "up" | "paused" | "down" | "gone" | "spare";
  /** The node's membership status as the node itself knows it; null while it is down. */
  readonly memberStatus: MemberStatus | null;
  readonly hints: readonly { readonly target: string; readonly count: number }[];
  /** The node's beliefs about which other nodes are up. */
  readonly beliefs: Beliefs;
  /**
   * For each of the first {@link STORED_MAX} stored keys, 1 if this node's disk has the key, and
   * otherwise 0. See {@link holdersOf}.
   */
  readonly stored: Uint8Array;
}

/**
 * One node's beliefs about its peers. Each array has one entry for each node of the frame, in the
 * frame's order. Typed arrays are used because frames are sent many times a second, and 100 nodes
 * have 9,900 beliefs.
 */
interface Beliefs {
  /**
   * For each peer, 1 if it is believed up, and 0 if down. The node itself and unknown nodes have
   * {@link NO_BELIEF}.
   */
  readonly up: Uint8Array;
  /**
   * For each peer, the failure detector's level of suspicion. It is NaN if there is none, as
   * without gossip or while this node is down.
   */
  readonly phi: Float32Array;
  /**
   * For each peer, the latest heartbeat that the node has heard of. The node's own entry is its own
   * heartbeat.
   */
  readonly heartbeat: Uint32Array;
}

export const NO_BELIEF = 2;

/** One node's copy of a key. */
export interface CopyFrame {
  readonly node: string;
  /** The versions in this copy; null if the record is unreadable. */
  readonly siblings: Siblings | null;
  /** The name of each sibling's value; null for a tombstone. */
  readonly values: readonly (string | null)[];
  /**
   * For each sibling, the id of the put that wrote it; 0 for a tombstone, or a value that no put
   * wrote.
   */
  readonly writes: readonly number[];
  /** The nodes to which this copy is to be handed off as a hint. */
  readonly hintFor: readonly string[];
}

export interface KeyFrame {
  readonly key: string;
  readonly owners: readonly string[];
  /** The key's copies, those of its owners first. Nodes without a copy are left out. */
  readonly copies: readonly CopyFrame[];
  /** True if all owners hold the same versions of the key. */
  readonly isEqual: boolean;
}

export interface Frame {
  /** The instant that the frame shows, in virtual µs. */
  readonly at: number;
  readonly ring: {
    /**
     * Identifies the ring and N. Two frames have the same version exactly if both are equal, even
     * in different runs.
     */
    readonly version: string;
    readonly state: RingState;
    readonly n: number;
  };
  readonly nodes: readonly NodeFrame[];
  /** The sides of the active partition that began last; empty if there is no partition. */
  readonly groups: readonly (readonly string[])[];
  /**
   * The keys to show: at most {@link KEYS_MAX}, those whose owners differ first, plus the key that
   * the viewer has chosen. A key that was stored at the start is listed only while its owners
   * differ.
   */
  readonly keys: readonly KeyFrame[];
  /** The path to the chosen key in its owners' Merkle trees; null if no key is chosen. */
  readonly path: KeyPath | null;
  /** The number of keys in the run. `divergentCount` is the number of keys whose owners differ. */
  readonly keyCount: number;
  readonly divergentCount: number;
  /**
   * The numbers of ranges that `admin status` would report as lost and as in doubt, and the nodes
   * whose disks are missing. Absent if there are none.
   */
  readonly losses?: {
    readonly lost: number;
    readonly doubtful: number;
    readonly missing: string[];
  };
}

export const KEYS_MAX = 200;
export const STORED_MAX = 1_000;

/**
 * Returns the nodes whose disks have the key. The key must be listed in the frame, or be among the
 * first stored keys.
 */
export function holdersOf(key: string, frame: Frame, stored: StoredKeys | undefined): string[] {
  const listed = frame.keys.find((each) => each.key === key);
  if (listed !== undefined) return listed.copies.map(({ node }) => node);
  const index = storedIndexOf(key, stored);
  return frame.nodes.filter((node) => node.stored[index] === 1).map(({ id }) => id);
}
