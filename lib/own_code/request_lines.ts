/** The requests of a run in words, with their values and outcomes. */
import { US_PER_MS } from "../simulation/faults/link_rules.ts";
import { isWrite, type Operation } from "../simulation/workload/history.ts";
import { operationsOf } from "../simulation/scenario/script.ts";
import { formatBytes, formatCount, formatSpan, plural, shorten } from "../text/format.ts";
import type { Trial } from "./trial.ts";

type Requests = Pick<Trial<unknown>, "operations" | "scenario" | "aborted">;

const LINES_MAX = 12;
const TEXT_LENGTH_MAX = 100;

/** Of many requests, those that most likely explain an error with this message. */
export function requestLines(trial: Requests, message: string): string[] {
  const { operations } = trial;
  const isOdd = ({ id, outcome, returned }: Operation): boolean =>
    outcome !== "ok" || returned.length > 1 || trial.aborted.has(id);
  const oddKeys = new Set(operations.filter(isOdd).map(({ key }) => key));
  const rankOf = (each: Operation): number =>
    (message.includes(each.key) ? 8 : 0) + (oddKeys.has(each.key) ? 4 : 0) +
    (each.outcome === "failed" ? 0 : isOdd(each) ? 2 : isWrite(each) ? 1 : 0);
  // The last one is what the function has seen when it threw.
  const shown = operations.slice(0, -1).sort((a, b) => rankOf(b) - rankOf(a) || b.id - a.id)
    .slice(0, LINES_MAX - 1).concat(operations.slice(-1)).sort((a, b) => a.id - b.id);
  if (shown.length === 0) return [];
  return [
    shown.length === operations.length
      ? `Its ${plural(shown.length, "request")}:`
      : `${shown.length} of its ${formatCount(operations.length)} requests:`,
    ...shown.map((each) => `  ${lineOf(each, trial, TEXT_LENGTH_MAX)}`),
  ];
}

/** The first request in which two runs differ; null if there is none. */
export function firstDifference(first: Requests, second: Requests): string[] | null {
  const lineAt = (trial: Requests, i: number, lengthMax: number): string =>
    trial.operations[i] === undefined
      ? "no request"
      : lineOf(trial.operations[i], trial, lengthMax);
  for (let i = 0; i < Math.max(first.operations.length, second.operations.length); i++) {
    const isSame = first.operations[i]?.startedAt === second.operations[i]?.startedAt &&
      operationsOf(first.scenario)[i]?.valueBase64 ===
        operationsOf(second.scenario)[i]?.valueBase64 &&
      lineAt(first, i, Infinity) === lineAt(second, i, Infinity);
    if (isSame) continue;
    return [
      `Request ${i + 1} is the first that differs:`,
      ...[first, second].map((trial) => `  ${lineAt(trial, i, 2 * TEXT_LENGTH_MAX)}`),
    ];
  }
  return null;
}

function lineOf(operation: Operation, { scenario, aborted }: Requests, lengthMax: number): string {
  const { id, kind, key, node, startedAt, outcome, reason, returned, contextFrom } = operation;
  const shown = (text: string): string => shorten(text, lengthMax).replace(/\p{Cc}/gu, "·");
  const valueOf = (put: number): string => {
    const { value, valueBase64 = "" } = operationsOf(scenario)[put - 1] ?? {};
    return value === undefined ? formatBytes(atob(valueBase64).length) : shown(value || '""');
  };
  const asked = kind === "put"
    ? `put ${shown(key)} = ${valueOf(id)}${contextFrom === 0 ? " without context" : ""}`
    : `${kind} ${shown(key)}${kind === "list" ? "*" : ""}`;
  const found = kind === "list"
    ? shown(operation.listed?.keys.join(", ") || "no key") +
      (operation.listed?.next ? " (more pages follow)" : "")
    : returned.map(valueOf).join(" and ") || "absent";
  const answer = `${isWrite(operation) ? "ok" : found}${
    aborted.has(id) ? ", but the caller had aborted" : ""
  }`;
  const end = outcome === "ok" ? answer : `${outcome} (${reason ?? "no answer"})`;
  return `${formatSpan(startedAt / US_PER_MS)}: ${node} ${asked} → ${end}`;
}
