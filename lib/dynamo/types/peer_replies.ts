/** The replies to the requests of `peer_messages.ts`, whose rule for new fields holds here too. */
import type { CountsText } from "../gossip/counts.ts";
import type { StateLine } from "../gossip/gossip_core.ts";
import type { MembershipDifference, PartDigests } from "../membership/membership_difference.ts";
import type { MembershipState } from "../membership/membership_state.ts";
import type { TreeHash } from "../repair/merkle.ts";
import type { Position } from "../ring/position.ts";
import type { Dot } from "../versions/clock.ts";
import type { Siblings } from "../versions/versions.ts";
import type { ClientReply, ErrorReply } from "./client_messages.ts";
import type { DoubtRecord, MissingDisk } from "./doubt.ts";
import type { NodeId } from "./ids.ts";
import type { Life, LifeStatus } from "./life.ts";
import type { SliceReply } from "./listing.ts";
import type { Caveat, KeyDigest, KeyPlace, LargeRecord } from "./records.ts";

export type RoundAnswer = readonly [round: string, refused: readonly string[]];

/** A node's reply to a peer's request. */
export type PeerReply =
  | {
    readonly status: "record";
    readonly siblings: Siblings;
    /**
     * The reason why the key may have values that `siblings` lacks, so that an empty list does not
     * prove the key absent.
     */
    readonly doubt?: Caveat;
  }
  | {
    readonly status: "stored";
    /** For `replica.put`, the dots under which the callee holds two versions; absent if none. */
    readonly twins?: readonly Dot[];
  }
  | SliceReply
  /** Answers `key.lookup` with the keys that the callee holds at the position. */
  | { readonly status: "found"; readonly keys: readonly string[] }
  | {
    readonly status: "counts";
    /**
     * Each node's heartbeat and count of disk changes as the callee knows them, minus the caller's.
     * Null if the counts cannot be compared, as when the fingerprints differ. The caller then sends
     * a `gossip` request with a full digest.
     */
    readonly ahead: CountsText | null;
    /** Digests of the callee's membership; absent if the caller's is equal or `ahead` is null. */
    readonly membership?: PartDigests;
  }
  | {
    readonly status: "gossip";
    readonly newer: readonly StateLine[];
    readonly wanted: readonly NodeId[];
    /** Digests of the callee's membership; absent if the caller's membership is the same. */
    readonly membership?: PartDigests;
  }
  | {
    readonly status: "boot";
    /**
     * The last start of the caller that the callee knows of; null if it knows none. The present
     * start cannot reveal that the caller runs on a backup, so the callee reports the start before
     * it if it can.
     */
    readonly remembered: Life | null;
    readonly life: Life;
    readonly lifeStatus: LifeStatus;
    readonly membership?: MembershipDifference;
    /** The starts of the callee's ranges that were never complete on its disk; absent if none. */
    readonly neverComplete?: readonly Position[];
    /**
     * True if the callee has not yet stored the cluster's era, the counter for reaping tombstones.
     * Its era 0 then means "unknown".
     */
    readonly blank?: true;
    /**
     * The missing disks that the callee has yet to check (`recovery/loss_check.ts`), and the one
     * whose place its refill takes. Absent while the callee does not know whether it has lost a disk.
     */
    readonly unchecked?: readonly MissingDisk[];
    readonly doubts?: DoubtRecord;
    readonly w?: number;
  }
  | {
    readonly status: "restore";
    /**
     * The callee's stage in the restore of all nodes from snapshots.
     *
     * - `empty`: the callee's disk counts as empty, so it has no snapshot to contribute.
     * - `waits`: the callee takes part in this restore, and does not serve yet.
     * - `serves`: the callee serves, and has stored this restore or a later one that overtook it.
     */
    readonly stage: "empty" | "waits" | "serves";
    readonly dataId: string;
    /** When the callee's disk last ran before this start, in ms since 1970; absent if unknown. */
    readonly ranAtMs?: number;
    readonly digest: string;
    /** The callee's membership, without members, tokens and ranges' owners if the digests match. */
    readonly state: MembershipState;
  }
  | { readonly status: "membership"; readonly state: MembershipState }
  /** Answers `orphan.check` with the keys whose records the callee cannot confirm. */
  | { readonly status: "missing"; readonly keys: readonly string[] }
  | {
    readonly status: "roots";
    readonly differing: readonly number[];
    /** The ranges in `tree.roots` that the callee does not own; empty if `rangesEach` was set. */
    readonly unknown: readonly number[];
  }
  /** Answers `tree.children` with the child hashes of each tree node; "" for an empty subtree. */
  | { readonly status: "tree"; readonly children: readonly (readonly TreeHash[])[] }
  | {
    readonly status: "keys";
    readonly keys: readonly KeyDigest[];
    readonly next: KeyPlace | null;
    /**
     * The page's large records, by whose sizes the caller paces its fetches
     * (`context/record_window.ts`).
     */
    readonly large: readonly LargeRecord[];
    /** For `tree.keys`: true if the callee is copying the range, and so fetches what it lacks. */
    readonly copying?: true;
    /** For `range.keys`: true if the range was never complete at the callee (`holdings.ts`). */
    readonly incomplete?: true;
    /** For `range.keys`: changes when the callee restarts. The caller returns it as `listedBy`. */
    readonly bootNumber?: number;
    /** For `range.keys`: the missing disks that the callee makes up for by copying the range. */
    readonly missing?: readonly MissingDisk[];
  }
  | {
    readonly status: "reap";
    /**
     * The counter for reaping tombstones. For `reap.ask` it is the callee's present era. For
     * `reap.mark` it is the request's era, which the callee makes durable before it answers a peer.
     */
    readonly era: number;
    /**
     * For each round (a batch of keys to reap), the callee's name for the round and the keys that
     * the callee objects to reaping. A round that the callee has forgotten is left out, which
     * counts as objecting to all its keys.
     */
    readonly rounds: readonly RoundAnswer[];
  }
  | { readonly status: "forwarded"; readonly reply: ClientReply }
  | ErrorReply;
