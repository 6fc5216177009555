/**
 * The interface between the protocol and its host: the events that a replica receives, and the
 * effects that it requests. All events and effects are plain JSON data.
 *
 * A host delivers {@link Event}s to `Replica.step`, and carries out the {@link Effect}s that come
 * back. Hosts make no protocol decisions. `nodes/host/host.ts` uses HTTP/2, Deno KV and the wall
 * clock, and `lib/simulation` uses a queue of events in virtual time.
 *
 * The side that begins an operation chooses its integer id: the host for incoming requests, and the
 * replica for calls, disk accesses and timers. The replica answers each request at most once, and
 * ignores a peer's reply that it is not waiting for, such as a duplicate.
 */
import type { MembershipDocument } from "../membership/membership_state.ts";
import type { Position } from "../ring/position.ts";
import type { AdminReply, AdminRequest } from "./admin.ts";
import type { DiskState } from "./boot.ts";
import type { ClientReply, ClientRequest, RequestProgress } from "./client_messages.ts";
import type { Guard } from "./guards.ts";
import type { Micros, NodeId } from "./ids.ts";
import type { ListReply, ListRequest } from "./listing.ts";
import type { Observation } from "./observations.ts";
import type { PeerReply, PeerRequest } from "./peer_messages.ts";
import type { HintChange, KeyPlace, StoredRecord } from "./records.ts";

/** Any answer of a replica. */
export type Reply = ClientReply | ListReply | PeerReply | AdminReply;

// Events and effects ------------------------------------------------------------------------------

export type Event =
  /**
   * The node has started. `start` is the first event of every boot. `hasRecords` says that the disk
   * has at least one record.
   */
  | { readonly kind: "start"; readonly hasRecords?: true }
  | { readonly kind: "client"; readonly id: number; readonly request: ClientRequest | ListRequest }
  | {
    readonly kind: "peer";
    readonly id: number;
    readonly from: NodeId;
    readonly request: PeerRequest;
  }
  | { readonly kind: "admin"; readonly id: number; readonly request: AdminRequest }
  | { readonly kind: "reply"; readonly id: number; readonly reply: PeerReply }
  | {
    readonly kind: "call-failed";
    readonly id: number;
    /**
     * True if the call certainly never reached the peer's replica. Only then may a forwarded write
     * whose call has failed be tried at another coordinator.
     */
    readonly undelivered: boolean;
    readonly reason: string;
  }
  | {
    readonly kind: "loaded";
    readonly id: number;
    readonly record: StoredRecord | null;
    /** True if the key has no record, and the disk would refuse one, as when it is full. */
    readonly full?: true;
  }
  /** A change of the disk is durable. `writes` is the disk's count of changes so far. */
  | { readonly kind: "stored"; readonly id: number; readonly writes?: number }
  | {
    readonly kind: "storage-failed";
    readonly id: number;
    readonly reason: string;
    /** For a load: true if the record exists but is damaged. It must not be taken for absent. */
    readonly unreadable?: boolean;
    /** For a change: true if the disk stored nothing: it is full, read-only or at its key limit. */
    readonly full?: true;
  }
  /** Answers `scan-hints` with one page of the keys that have a hint for the target. */
  | { readonly kind: "hints-scanned"; readonly id: number; readonly places: readonly KeyPlace[] }
  /** Answers `scan` with a page of records in ring order. `next` is null after the last page. */
  | {
    readonly kind: "scanned";
    readonly id: number;
    readonly records: readonly StoredRecord[];
    /** The keys whose records are damaged on the disk, but intact in a cache. */
    readonly cached?: readonly string[];
    /** The keys whose records are damaged on the disk, and are in no cache either. */
    readonly damaged?: readonly string[];
    /** The positions of records that are so damaged that even their keys cannot be read. */
    readonly keyless?: readonly Position[];
    /** True if the disk would refuse the record of a new key. */
    readonly full?: true;
    readonly next: KeyPlace | null;
  }
  | { readonly kind: "timer"; readonly id: number };

export type Effect =
  | {
    readonly kind: "call";
    readonly id: number;
    readonly to: NodeId;
    readonly request: PeerRequest;
    /** How long the host must wait for a reply. The host may then drop the call silently. */
    readonly timeoutMs: number;
  }
  /** Answers the request of a client, peer or operator that came with this `id`. */
  | { readonly kind: "respond"; readonly id: number; readonly reply: Reply }
  | {
    readonly kind: "load";
    readonly id: number;
    readonly key: string;
    readonly position: Position;
  }
  | {
    readonly kind: "store";
    readonly id: number;
    readonly position: Position;
    readonly record: StoredRecord;
    /** The change to the index of hints, which must be in the same commit as the record. */
    readonly hints?: HintChange;
  }
  /** Deletes the key's record from the disk. The host reports success with `stored`. */
  | {
    readonly kind: "remove";
    readonly id: number;
    readonly key: string;
    readonly position: Position;
    readonly hints?: HintChange;
  }
  /**
   * Reads a page of the records from `from` clockwise up to, but not including, `to`. They default
   * to the ring's start and end. Equal positions mean the whole ring. The page comes as `scanned`.
   */
  | {
    readonly kind: "scan";
    readonly id: number;
    readonly from?: Position;
    readonly to?: Position;
    readonly after: KeyPlace | null;
    readonly limit: number;
    /** True if the scan should bypass the caches to find damage, except for data checked lately. */
    readonly fromDisk?: true;
  }
  | {
    readonly kind: "scan-hints";
    readonly id: number;
    readonly target: NodeId;
    /** The page of hints begins after this key; with null, at the target's first hint. */
    readonly after: KeyPlace | null;
    readonly limit: number;
  }
  /** Replaces the membership document on the disk. The host reports success with `stored`. */
  | { readonly kind: "save"; readonly id: number; readonly document: MembershipDocument }
  /** Replaces the `DiskState` on the disk. The host reports success with `stored`. */
  | { readonly kind: "save-disk-state"; readonly id: number; readonly state: DiskState }
  /** Requests a `timer` event at the time `at`. A new timer replaces the replica's earlier one. */
  | { readonly kind: "timer"; readonly id: number; readonly at: Micros }
  | { readonly kind: "emit"; readonly observation: Observation };

/** Receives the effects of each event in order: an array, or a host that acts on them at once. */
export interface EffectSink {
  push(effect: Effect): unknown;
  /** False if nobody reads how each replica took part in a request, so observations omit that. */
  readonly isWatched?: boolean;
  /**
   * Called when this node, as the coordinator of a get or a write, reports how the replicas fared.
   * The call lets a host match that report to a client's request.
   */
  concluded?(request: RequestProgress): void;
  /** Called each time that a safety check (a guard) refuses something, so a host can count them. */
  guarded?(name: Guard): void;
}
