/**
 * Defines the reads and changes that `LocalRecords` accepts, and their outcomes. They are data
 * instead of callbacks, so that a replica can be cloned between any two steps.
 */
import type { TreeHash } from "../repair/merkle.ts";
import type { DynamoError } from "../types/errors.ts";
import type { NodeId } from "../types/ids.ts";
import type { Caveat, StoredRecord } from "../types/records.ts";
import type { Dot } from "../versions/clock.ts";
import type { CausalContext, Siblings } from "../versions/versions.ts";

export type Change =
  /** A client's put or delete that this node coordinates. `conversation` identifies the request. */
  | {
    readonly kind: "write";
    readonly conversation: number;
    readonly context: CausalContext | null;
    readonly value: string | null;
    readonly contentType: string;
    /** The owner for which this node is a stand-in; null if this node writes as an owner. */
    readonly hintFor: NodeId | null;
    /** True if the write counts as stored here once it is in memory, before the disk commits it. */
    readonly buffered: boolean;
    /**
     * True if this node must coordinate the write even on a failing disk, for lack of another node.
     * Such a write is sent to the replicas while it is stored, even if the last disk write failed.
     */
    readonly isLastResort?: boolean;
  }
  /** Merges siblings from other nodes. `request` is the peer's call to answer, if there is one. */
  | {
    readonly kind: "merge";
    readonly siblings: Siblings;
    readonly request: number | null;
    /** The owner for which this node keeps the siblings as a stand-in; null for no hint. */
    readonly hintFor: NodeId | null;
    /** True if the siblings are acknowledged once they are in memory, before they are committed. */
    readonly buffered?: boolean;
    /** The id of the anti-entropy `KeyRepair` that waits for the merge. */
    readonly repair?: number;
    /** The id of the `KeyPull` (one key's fetch while a range is copied) that awaits the merge. */
    readonly pull?: number;
    /**
     * True if the node from which a range is copied reports only a placeholder for this lost
     * record. The placeholder is copied, unless this node has a version of the key.
     */
    readonly isLost?: boolean;
  }
  /** Removes the hint for `target` after a delivery, if the record still has these siblings. */
  | { readonly kind: "hint-done"; readonly target: NodeId; readonly siblings: Siblings }
  /**
   * Carries out the last step of reaping, if the record has no hint and still matches `digest`.
   * Removes a record that has only tombstones, and empties the clocks of any other record. `drop`
   * is the id under which `ReapAnswers` waits for the outcome.
   */
  | { readonly kind: "drop"; readonly digest: TreeHash; readonly drop: number }
  /**
   * Removes a non-owner's copy of a record that every owner has confirmed. The copy stays if it has
   * a hint, no longer matches `digest`, or is still needed here (`LocalRecords.mayLetGo`).
   */
  | { readonly kind: "let-go"; readonly digest: TreeHash }
  /** Stores the record again unchanged, because it is damaged on the disk but intact in a cache. */
  | { readonly kind: "rewrite" }
  /** Replaces a record, if still unreadable, with `siblings`: the merge of other nodes' copies. */
  | { readonly kind: "recover"; readonly siblings: Siblings };

export type Read =
  | { readonly kind: "conversation"; readonly conversation: number }
  | {
    readonly kind: "request";
    readonly request: number;
    /** True if the read also sees versions still being stored that peers may have been sent. */
    readonly withSent?: boolean;
  }
  /** A read that checks whether a key's tombstone may be removed, or its clocks shortened. */
  | { readonly kind: "reap"; readonly look: number }
  /** A read for `orphan.check`, by which a peer asks whether this node has the same record. */
  | { readonly kind: "orphan"; readonly request: number };

export interface PendingRead {
  readonly key: string;
  readonly read: Read;
  /** Siblings that were still being stored when the read began, and are merged into its result. */
  readonly ahead: Siblings;
  /**
   * True if, when the read began, this node owned the key but its disk was not known to have
   * received the whole range. If the data arrives during the load, an empty result proves nothing.
   */
  readonly isLost: boolean;
}

export type StorageCompletion =
  | {
    readonly kind: "read";
    readonly read: Read;
    readonly key: string;
    readonly record: StoredRecord | null;
    readonly caveat?: Caveat;
  }
  | {
    readonly kind: "read-failed";
    readonly read: Read;
    readonly key: string;
    readonly reason: string;
    /** True if the record itself is damaged; false if the disk access failed. */
    readonly unreadable: boolean;
  }
  /** The disk has begun to store a write, and the coordinator may already send it to replicas. */
  | {
    readonly kind: "storing";
    readonly conversation: number;
    readonly siblings: Siblings;
    readonly dot: Dot | undefined;
  }
  | {
    readonly kind: "changed";
    /** True if the record is only a placeholder for a damaged record of which no copy was found. */
    readonly isLost?: true | undefined;
    readonly change: Change;
    readonly key: string;
    readonly siblings: Siblings;
    /** The context to return to the client of a write; null for any other change. */
    readonly context: CausalContext | null;
    /** The dot of the version that a write has made. */
    readonly dot?: Dot | undefined;
  }
  | {
    readonly kind: "change-failed";
    readonly change: Change;
    readonly key: string;
    readonly error: DynamoError;
    /** The context of a write whose local commit failed, for the client if W is still reached. */
    readonly context?: CausalContext | null;
  }
  | {
    readonly kind: "unreadable";
    readonly key: string;
    readonly reason: string;
    readonly read?: Read;
  };
