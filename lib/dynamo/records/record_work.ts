/**
 * Holds the state of a key whose record is being changed, and computes the outcomes of its changes.
 * `LocalRecords` drives the loads and stores.
 */
import { type Position, positionOf } from "../ring/position.ts";
import type { DynamoError } from "../types/errors.ts";
import type { NodeId } from "../types/ids.ts";
import type { HintChange, StoredRecord } from "../types/records.ts";
import type { Actor, Dot } from "../versions/clock.ts";
import type { CausalContext, Siblings } from "../versions/versions.ts";
import type { Change, StorageCompletion } from "./record_changes.ts";

export type StoreFailure = "full" | "other";

export interface Applied {
  readonly change: Change;
  readonly context: CausalContext | null;
  readonly refusal: DynamoError | null;
  /** The dot of the version that a write has made. */
  readonly dot?: Dot;
}

/** The state of one key's changes in progress. With the phase `idle`, the key has none. */
export interface Work {
  readonly key: string;
  readonly position: Position;
  /**
   * The disk access that the key waits for. While `probing`, the record is stored unchanged to test
   * the disk: see {@link needsProbe}.
   */
  phase: "idle" | "loading" | "probing" | "storing";
  /** The loaded record, with all changes that have been applied since. */
  record: StoredRecord;
  /** The record as it is on disk once any disk write in progress succeeds; null before the load. */
  stored: StoredRecord | null;
  /** The siblings from before the disk write in progress; null if the record was unreadable. */
  before: Siblings | null;
  /** The changes last applied to `record`, except buffered ones that are already acknowledged. */
  applied: Applied[];
  /** The actor (the name in vector clocks) of the record being removed, for `FormerActors`. */
  givenAway: Actor | undefined;
  /** The siblings being stored, if a buffered change in them counts as stored; else empty. */
  buffered: Siblings;
  /** The siblings being stored, if they may already be sent or acknowledged; else empty. */
  sent: Siblings;
  /** How the disk write in progress changes the record's hints. */
  hints: HintChange | null;
  /** The changes that have not been applied yet, in the order of their arrival. */
  waiting: Change[];
}

/** A frozen empty list that all idle `Work` objects share, to save allocations. */
const NONE = Object.freeze([]) as unknown as never[];

/**
 * An empty list of siblings. It is not frozen, because V8 does not inline loops over arrays that
 * may be frozen, and every write loops over siblings.
 */
const NO_SIBLINGS: Siblings = [];

export function idleWork(key: string, position = positionOf(key)): Work {
  return {
    key,
    position,
    phase: "idle",
    record: { key, siblings: NO_SIBLINGS },
    stored: null,
    before: NO_SIBLINGS,
    applied: NONE,
    givenAway: undefined,
    buffered: NO_SIBLINGS,
    sent: NO_SIBLINGS,
    hints: null,
    waiting: NONE,
  };
}

/** Returns the target nodes of the hints that the applied changes report as delivered. */
export function deliveredBy(applied: readonly Applied[]): NodeId[] {
  const targets: NodeId[] = [];
  for (const { change } of applied) {
    if (change.kind === "hint-done") targets.push(change.target);
  }
  return targets;
}

/** Returns the applied changes' outcomes, once they are on disk or need no disk write. */
export function settle(work: Work): StorageCompletion[] {
  const { key, record, applied } = work;
  const { siblings, isLost } = record;
  return applied.map(({ change, context, refusal, dot }): StorageCompletion =>
    refusal === null
      ? { kind: "changed", change, key, siblings, context, dot, isLost }
      : { kind: "change-failed", change, key, error: refusal }
  );
}

/**
 * Returns the outcomes of the applied changes after their store has failed. The storage error is
 * definite only if the disk was full or read-only, and so stored nothing, and the record cannot
 * have been sent or acknowledged yet.
 */
export function failures(work: Work, reason: string, isFull: boolean): StorageCompletion[] {
  const { key, applied, sent } = work;
  const message = `Cannot store '${key}': ${reason}`;
  const error = { code: "storage-failed", message, definite: isFull && sent.length === 0 } as const;
  return applied.map(({ change, context, refusal }): StorageCompletion => (
    { kind: "change-failed", change, key, error: refusal ?? error, context }
  ));
}

export function refusals({ key, waiting }: Work, error: DynamoError): StorageCompletion[] {
  return waiting.map((change) => ({ kind: "change-failed", change, key, error }));
}

/**
 * True if the disk must be tested, by storing the record unchanged, before a waiting write is
 * applied. The test is due if the last store failed, unless the disk was full or read-only. Any
 * other failing disk may keep a store that it reports as failed. A write that had been tried on
 * such a disk could not be passed to another coordinator, because it might then exist twice. There
 * is no test if one of the writes has no other coordinator anyway.
 */
export function needsProbe({ waiting }: Work, failure: StoreFailure | null): boolean {
  return failure === "other" && waiting.some(({ kind }) => kind === "write") &&
    !waiting.some(isLastResort);
}

/**
 * Returns the outcomes that need not wait for the commit that has just begun, and sets
 * `work.buffered` and `work.sent`. Unless it was refused, a buffered change is complete at once,
 * and any other write gets the outcome `storing`, which lets its coordinator send it to peers.
 * If the last commit failed, `storing` is given only if one of the writes has no other coordinator.
 */
export function outcomesAhead(work: Work, failure: StoreFailure | null): StorageCompletion[] {
  const { key, record: { siblings }, applied } = work;
  const completions: StorageCompletion[] = [];
  const hasBuffered = applied.some(isBuffered);
  if (hasBuffered) {
    for (const { change, context, dot } of applied.filter(isBuffered)) {
      completions.push({ kind: "changed", change, key, siblings, context, dot });
    }
    work.applied = applied.filter((each) => !isBuffered(each));
  }
  work.buffered = hasBuffered ? siblings : NO_SIBLINGS;
  // The key's writes are stored in one record, so they are sent to peers together or not at all.
  if (failure === null || applied.some(({ change }) => isLastResort(change))) {
    for (const { change, refusal, dot } of work.applied) {
      if (change.kind !== "write" || refusal !== null) continue;
      completions.push({ kind: "storing", conversation: change.conversation, siblings, dot });
    }
  }
  work.sent = completions.length > 0 ? siblings : NO_SIBLINGS;
  return completions;
}

function isLastResort(change: Change): boolean {
  return change.kind === "write" && change.isLastResort === true;
}

function isBuffered({ change, refusal }: Applied): boolean {
  return (change.kind === "write" || change.kind === "merge") && change.buffered === true &&
    refusal === null;
}
