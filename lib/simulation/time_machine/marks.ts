/**
 * A *mark* points to a moment on the timeline that a viewer should not miss: a fault, or anything
 * that a client would notice.
 */
import { labelOf } from "../checkers/checker.ts";
import { isOrderlyChange } from "../../faults/fault_traits.ts";
import type { Evidence } from "../checkers/mod.ts";
import { staleReads } from "../checkers/quorum_reads.ts";
import type { Operation } from "../workload/history.ts";
import { faultSentence } from "./fault_sentence.ts";
import type { RecordedNote, Recorder } from "./recorder.ts";
import { repairMarkOf } from "./repair_marks.ts";
import type { ValueNames } from "./value_names.ts";
import { lossesOf } from "./loss_marks.ts";

export const MARK_KINDS = [
  "fault",
  /** A read missed an acknowledged write. */
  "stale",
  /** A read returned concurrent versions. */
  "siblings",
  /** A node began to believe that another one is down. */
  "suspicion",
  /**
   * A request did not succeed. Lessons use this name, but such a write may still have been stored.
   */
  "refused",
  /** An acknowledged write is gone. */
  "lost",
  /** A deleted value is there again. */
  "returned",
  /** A stand-in stores a write as a hint for another node. */
  "hint",
  /** A stand-in has delivered a hinted write. */
  "handoff",
  /**
   * A replica gets versions that it lacked, after a read or in the background. A node that begins
   * or ends the refill of its disk has this mark too.
   */
  "repair",
  /** A node begins to join, to join again or to leave. A removal is marked as a `fault`. */
  "change",
] as const;
export type MarkKind = typeof MARK_KINDS[number];

export interface Mark {
  /** The time of the mark, in virtual µs. */
  readonly at: number;
  readonly kind: MarkKind;
  readonly text: string;
  /** The node that the mark is about; null if it is not about one node. */
  readonly node: string | null;
  /**
   * The ids of the operations that the mark is about. The operation that shows the anomaly comes
   * first.
   */
  readonly operations: readonly number[];
  /** The key that the mark is about, if it is about one key. */
  readonly key?: string;
}

/**
 * How long after its end a fault is assumed to have effects, such as suspected nodes or incomplete
 * disks.
 */
export const AFTERMATH_US = 1_000_000;
const MARKS_MAX = 10_000;
/**
 * The most marks for repairs. Repairs are routine, so they have their own limit, and cannot crowd
 * out anomalies.
 */
const REPAIR_MARKS_MAX = 1_000;

/** Returns the marks of a finished run, in the order of time. */
export function marksOf(
  recorder: Recorder,
  evidence: Evidence,
  valueNames: ValueNames,
  healedAt: number,
): Mark[] {
  const { history } = evidence;
  const { notes, steps } = recorder;
  const marks = notes.flatMap(markOfNote);
  const add = (kind: MarkKind, operation: Operation, text: string, ids: readonly number[]) => {
    const { endedAt: at, coordinator: node, key } = operation;
    const named = withValues(text, ids.map((id) => history.get(id)), valueNames);
    marks.push({
      at,
      kind,
      text: named,
      node,
      operations: ids,
      ...operation.kind !== "list" && { key },
    });
  };
  for (const { message, operations: ids = [] } of staleReads(evidence)) {
    add("stale", history.get(ids[0] as number), message, ids);
  }
  for (const operation of history.operations) {
    if (operation.healing) continue;
    const { id, kind, outcome, returned, reason } = operation;
    if (kind === "get" && returned.length > 1) {
      const values = valueNames.inWords(returned.map((write) => history.get(write)));
      const text = `${labelOf(operation)} returned ${returned.length} siblings: ${values}`;
      add("siblings", operation, text, [id, ...returned]);
    } else if (outcome === "failed" || outcome === "indeterminate") {
      add("refused", operation, `${labelOf(operation)} ${outcome}: ${reason ?? "no answer"}`, [id]);
    }
  }
  for (const { kind, at, message, operations: ids } of lossesOf(recorder, evidence, healedAt)) {
    add(kind, { ...history.get(ids[0] as number), endedAt: at }, message, ids);
  }
  const byTime = (a: Mark, b: Mark) => a.at - b.at;
  const held = hintedValues(steps, valueNames);
  const repairs = notes.filter(({ at }) => at <= healedAt)
    .flatMap((note) => repairMarkOf(note, held)).slice(0, REPAIR_MARKS_MAX);
  return marks.filter(({ at }) => Number.isFinite(at)).toSorted(byTime).slice(0, MARKS_MAX)
    .concat(repairs).toSorted(byTime);
}

/** Adds the written values to a checker's message, which names writes only by their numbers. */
function withValues(
  message: string,
  operations: readonly Operation[],
  valueNames: ValueNames,
): string {
  return operations.filter(({ kind }) => kind === "put").reduce(
    (text, put) =>
      text.includes(labelOf(put))
        ? text.replace(labelOf(put), () => valueNames.labelOf(put))
        : text.replace(
          `write #${put.id},`,
          () => `${valueNames.inWords([put])} of write #${put.id},`,
        ),
    message,
  );
}

/**
 * Returns a function that looks up, in words, the last value of a key that a node was asked to keep
 * as a hint.
 */
function hintedValues(steps: Recorder["steps"], valueNames: ValueNames) {
  const hinted = Map.groupBy(
    steps.flatMap(({ node, at, event }) =>
      event.kind === "peer" && event.request.method === "replica.put" &&
        event.request.hintFor !== undefined
        ? [{ node, at, request: event.request }]
        : []
    ),
    ({ node, request }) => `${node} ${request.key}`,
  );
  return (node: string, key: string, at: number): string | null => {
    const last = hinted.get(`${node} ${key}`)?.findLast((each) => each.at <= at);
    return last === undefined ? null : valueNames.inWords(last.request.siblings);
  };
}

function markOfNote(note: RecordedNote): Mark[] {
  const { at } = note;
  if ("fault" in note) {
    const { fault, text } = note;
    // Only the beginning of a fault gets a mark. The note for its end has the same fault, but
    // another text.
    if (fault === null || text !== faultSentence(fault)) return [];
    return [{
      at,
      kind: isOrderlyChange(fault) ? "change" : "fault",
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
