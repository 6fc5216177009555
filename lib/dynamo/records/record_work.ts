/**
 * The changes of one record that are under way: those that wait, and those that were applied and
 * wait for the store. `LocalRecords` moves them on.
 */
import { type Position, positionOf } from "../ring/position.ts";
import type { DynamoError } from "../types/errors.ts";
import type { NodeId } from "../types/ids.ts";
import type { HintChange, StoredRecord } from "../types/records.ts";
import type { Actor } from "../versions/clock.ts";
import type { CausalContext, Siblings } from "../versions/versions.ts";
import type { Change, StorageCompletion } from "./record_changes.ts";

export type StoreFailure = "full" | "other";

export interface Applied {
  readonly change: Change;
  readonly context: CausalContext | null;
  readonly refusal: DynamoError | null;
}

/** A key that is being changed, or was recently. */
export interface Work {
  readonly key: string;
  readonly position: Position;
  phase: "idle" | "loading" | "probing" | "storing";
  record: StoredRecord;
  /** The record as the disk has it, or will have it when the store under way is done. */
  stored: StoredRecord | null;
  /** The siblings on the disk before the store under way; null when they could not be read. */
  before: Siblings | null;
  applied: Applied[];
  /** The actor of the record that is being removed. */
  givenAway: Actor | undefined;
  /** What the store under way holds, if some of it was acknowledged from memory. */
  buffered: Siblings;
  /** What the store under way holds, if other nodes may have it already. */
  sent: Siblings;
  /** How the store under way changes the record's hints. */
  hints: HintChange | null;
  waiting: Change[];
}

/** Shared by all idle works: one is made for each change. Changing it throws. */
const NONE = Object.freeze([]) as unknown as never[];

/** Not frozen: V8 does not inline loops over arrays that may be, and every write has loops over siblings. */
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

/** The targets to which this record was delivered. */
export function deliveredBy(applied: readonly Applied[]): NodeId[] {
  const targets: NodeId[] = [];
  for (const { change } of applied) {
    if (change.kind === "hint-done") targets.push(change.target);
  }
  return targets;
}

/** Outcomes of all applied changes: they are stored, or needed no store. */
export function settle(work: Work): StorageCompletion[] {
  const { key, record, applied } = work;
  return applied.map(({ change, context, refusal }): StorageCompletion =>
    refusal === null
      ? { kind: "changed", change, key, siblings: record.siblings, context, isLost: record.isLost }
      : { kind: "change-failed", change, key, error: refusal }
  );
}

/** Outcomes of all applied changes when their store has failed. A full disk has stored nothing. */
export function failures(work: Work, reason: string, isFull: boolean): StorageCompletion[] {
  const { key, applied, sent } = work;
  const message = `Cannot store '${key}': ${reason}`;
  const error = { code: "storage-failed", message, definite: isFull && sent.length === 0 } as const;
  return applied.map(({ change, context, refusal }): StorageCompletion => (
    { kind: "change-failed", change, key, error: refusal ?? error, context }
  ));
}

/** Outcomes of all waiting changes when none of them can be applied. */
export function refusals({ key, waiting }: Work, error: DynamoError): StorageCompletion[] {
  return waiting.map((change) => ({ kind: "change-failed", change, key, error }));
}

/**
 * Whether the disk must first store the record unchanged, to show that it works. Unlike a full disk, a
 * failing one may keep what it reports as failed. A write that had touched it could not be passed on, as
 * it might then exist twice.
 */
export function needsProbe({ waiting }: Work, failure: StoreFailure | null): boolean {
  return failure === "other" && waiting.some(({ kind }) => kind === "write") &&
    !waiting.some(isLastResort);
}

/**
 * What can be told while the store is under way: which changes are acknowledged from memory, and what the
 * writes have led to, if it may be sent. The other outcomes wait for the store.
 */
export function outcomesAhead(work: Work, failure: StoreFailure | null): StorageCompletion[] {
  const { key, record: { siblings }, applied } = work;
  const completions: StorageCompletion[] = [];
  const hasBuffered = applied.some(isBuffered);
  if (hasBuffered) {
    for (const { change, context } of applied.filter(isBuffered)) {
      completions.push({ kind: "changed", change, key, siblings, context });
    }
    work.applied = applied.filter((each) => !isBuffered(each));
  }
  work.buffered = hasBuffered ? siblings : NO_SIBLINGS;
  // The writes of one store are sent together or not at all, because they are in one record.
  if (failure === null || applied.some(({ change }) => isLastResort(change))) {
    for (const { change, refusal } of work.applied) {
      if (change.kind !== "write" || refusal !== null) continue;
      completions.push({ kind: "storing", conversation: change.conversation, siblings });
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
