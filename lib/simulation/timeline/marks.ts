/** What a viewer of a run should not miss: faults, and everything that a client would notice. */
import { labelOf } from "../checkers/checker.ts";
import type { Evidence } from "../checkers/mod.ts";
import { staleReads } from "../checkers/quorum_reads.ts";
import type { RunResult } from "../run.ts";
import type { Operation } from "../workload/history.ts";
import { faultSentence } from "./fault_sentence.ts";
import type { RecordedNote } from "./recorder.ts";

export const MARK_KINDS = [
  "fault",
  /** A read missed an acknowledged write. */
  "stale",
  /** A read returned concurrent versions. */
  "siblings",
  /** A node began to believe that another one is down. */
  "suspicion",
  /** A request failed, or nobody knows how it ended. */
  "refused",
  /** An acknowledged write is gone. */
  "lost",
  /** A deleted value is there again. */
  "returned",
] as const;
export type MarkKind = typeof MARK_KINDS[number];

export interface Mark {
  /** Virtual µs. */
  readonly at: number;
  readonly kind: MarkKind;
  readonly text: string;
  /** The node that it concerns, if it is one. */
  readonly node: string | null;
  /** The operations that it concerns: the one that shows it comes first. */
  readonly operations: readonly number[];
}

const MARKS_MAX = 10_000;

/** The marks of a finished run, in the order of time. */
export function marksOf(
  notes: readonly RecordedNote[],
  evidence: Evidence,
  { checks }: RunResult,
): Mark[] {
  const { history } = evidence;
  const marks = notes.flatMap(markOfNote);
  const add = (kind: MarkKind, operation: Operation, text: string, ids: readonly number[]) =>
    marks.push({ at: operation.endedAt, kind, text, node: operation.coordinator, operations: ids });
  for (const { message, operations: ids = [] } of staleReads(evidence)) {
    add("stale", history.get(ids[0] as number), message, ids);
  }
  for (const operation of history.operations) {
    if (operation.healing) continue;
    const { id, kind, outcome, returned, reason } = operation;
    if (kind === "get" && returned.length > 1) {
      add("siblings", operation, `${labelOf(operation)} returned ${returned.length} siblings`, [
        id,
        ...returned,
      ]);
    } else if (outcome === "failed" || outcome === "indeterminate") {
      add("refused", operation, `${labelOf(operation)} ${outcome}: ${reason ?? "no answer"}`, [id]);
    }
  }
  const findings = (checker: string) =>
    checks.find(({ name }) => name === checker)?.violations ?? [];
  for (const { message, operations: ids = [] } of findings("no-lost-write")) {
    add("lost", history.get(ids[0] as number), message, ids);
  }
  for (const { message, operations: ids = [] } of findings("deleted-stays-deleted")) {
    add("returned", history.get(ids[0] as number), message, ids);
  }
  return marks.filter(({ at }) => Number.isFinite(at)).toSorted((a, b) => a.at - b.at)
    .slice(0, MARKS_MAX);
}

function markOfNote(note: RecordedNote): Mark[] {
  const { at } = note;
  if ("fault" in note) {
    const { fault, text } = note;
    // The end of a fault has the same fault, but another text.
    if (fault === null || text !== faultSentence(fault)) return [];
    return [{
      at,
      kind: "fault",
      text,
      node: "node" in fault ? fault.node : null,
      operations: [],
    }];
  }
  const { node, observation } = note;
  if (observation.type !== "node-down") return [];
  const text = `${node} believes that ${observation.peer} is down`;
  return [{ at, kind: "suspicion", text, node, operations: [] }];
}
