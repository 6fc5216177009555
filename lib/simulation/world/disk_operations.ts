/** What a simulated disk is asked, what it answers and reports, and how it can be faulty. */
import type { MembershipDocument } from "../../dynamo/membership/membership_state.ts";
import type { Effect, Event } from "../../dynamo/types/events.ts";
import type { StoredRecord } from "../../dynamo/types/records.ts";

/** An operation that a replica requests from its disk. */
export type DiskRequest = Extract<
  Effect,
  { kind: "load" | "store" | "remove" | "save" | "save-disk-state" | "scan" | "scan-hints" }
>;

/** An operation that changes the disk. */
export type ChangeRequest = Extract<
  DiskRequest,
  { kind: "store" | "remove" | "save" | "save-disk-state" }
>;

/** An operation in progress. */
export interface DiskOperation {
  readonly request: DiskRequest;
  /** Why it will fail; null if it will succeed. */
  readonly failure: string | null;
  /** Whether a failed change is stored anyway. */
  readonly doneAnyway: boolean;
}

export type DiskAnswer = Extract<
  Event,
  { kind: "loaded" | "stored" | "storage-failed" | "scanned" | "hints-scanned" }
>;

/** Removed, replaced by an older record, unreadable, or on a removed node that is still running. */
export type Destroyed = "wiped" | "restored" | "damaged" | "disowned";

/** Observes changes of records, for the checkers. */
export interface DiskWatcher {
  committed(key: string, record: StoredRecord): void;
  destroyed(key: string, how: Destroyed): void;
  /** The node itself has removed the record: a delivered hint or a reaped tombstone. */
  removed(key: string): void;
  /** The disk has another membership document. */
  saved?(document: MembershipDocument): void;
  /** The disk was replaced by an empty one, or by a copy from that time. */
  replaced?(copiedAt?: number): void;
}

/** The active faults of a disk; there may be several. */
export interface DiskHealth {
  slowness: number;
  full: boolean;
  /** It takes changes of the records that it has, but no further one. */
  isAtKeyLimit: boolean;
  loadFailures: number;
  storeFailures: number;
}

export const NO_SPACE = "no space left on device";

/** Limits how slow a disk can be made. */
export const OPERATION_US_MAX = 10_000_000;

export const HEALTHY: Readonly<DiskHealth> = {
  slowness: 1,
  full: false,
  isAtKeyLimit: false,
  loadFailures: 0,
  storeFailures: 0,
};

export function isChange(request: DiskRequest): request is ChangeRequest {
  return request.kind === "store" || request.kind === "remove" || request.kind === "save" ||
    request.kind === "save-disk-state";
}
