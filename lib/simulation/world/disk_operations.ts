/**
 * The types of a simulated disk: its requests, answers and reports, and the ways in which it can be
 * faulty.
 */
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

/** A disk operation that has begun and not finished. */
export interface DiskOperation {
  readonly request: DiskRequest;
  /** The reason why the operation will fail; null if it will succeed. */
  readonly failure: string | null;
  /** True if the change is stored even though the disk reports a failure. */
  readonly doneAnyway: boolean;
}

export type DiskAnswer = Extract<
  Event,
  { kind: "loaded" | "stored" | "storage-failed" | "scanned" | "hints-scanned" }
>;

/**
 * How a copy was destroyed: its disk was wiped, its disk was replaced by an older copy
 * (`restored`), the record became unreadable, or its node was removed and keeps running
 * (`disowned`).
 */
export type Destroyed = "wiped" | "restored" | "damaged" | "disowned";

/** Observes changes of records, for the checkers. */
export interface DiskWatcher {
  committed(key: string, record: StoredRecord): void;
  destroyed(key: string, how: Destroyed): void;
  /**
   * Called when the node itself removes a record, such as a delivered hint or a reaped tombstone.
   */
  removed(key: string): void;
  /** Called when the disk has saved a new membership document. */
  saved?(document: MembershipDocument): void;
  /**
   * Called when the disk is replaced: by a copy that was made at `copiedAt`, or else by an empty
   * disk.
   */
  replaced?(copiedAt?: number): void;
}

/** The combined effect of all active faults on a disk. */
export interface DiskHealth {
  slowness: number;
  full: boolean;
  /** True if the disk accepts changes to its existing records, but refuses new keys. */
  isAtKeyLimit: boolean;
  loadFailures: number;
  storeFailures: number;
}

export const NO_SPACE = "no space left on device";

/**
 * The longest time that a disk operation can take, in µs, however much faults slow the disk down.
 */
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
