/** Describes the requests of a run for error messages, one per line, with values and outcomes. */
import { US_PER_MS } from "../faults/link_rules.ts";
import { isWrite, type Operation } from "../simulation/workload/history.ts";
import { operationsOf } from "../simulation/scenario/script.ts";
import { formatBytes, formatCount, formatSpan, plural, shorten } from "../text/format.ts";
import type { Trial } from "./trial.ts";

type Requests = Pick<Trial<unknown>, "operations" | "scenario" | "aborted" | "senders" | "tookMs">;

/**
 * Requests that are shown as one line: they have the same sender, content and answer, and no
 * different request to their key came between them.
 */
interface Fold {
  readonly words: string;
  readonly first: Operation;
  last: Operation;
  count: number;
}

const LINES_MAX = 12;
/** The most lines that are reserved for the last acknowledged write of each key. */
const LAST_WRITES_MAX = 5;
const TEXT_LENGTH_MAX = 100;
/**
 * Two runs whose durations differ by less than this count as equal. A library that initialises
 * itself in the first run adds a few turns, whereas a rate limiter's leaked state adds far more.
 */
const JITTER_MS = 10;

/** Returns lines for the requests that most likely explain an error with the given message. */
export function requestLines(trial: Requests, message: string): string[] {
  const { operations } = trial;
  const isOdd = ({ id, outcome, returned }: Operation): boolean =>
    outcome !== "ok" || returned.length > 1 || trial.aborted.has(id);
  const oddKeys = new Set(operations.filter(isOdd).map(({ key }) => key));
  const rankOf = (each: Operation): number =>
    (message.includes(each.key) ? 8 : 0) + (oddKeys.has(each.key) ? 4 : 0) +
    (each.outcome === "failed" ? 0 : isOdd(each) ? 2 : isWrite(each) ? 1 : 0);
  const folds = folded(trial).sort((a, b) => b.last.id - a.last.id);
  const ranked = folds.toSorted((a, b) => rankOf(b.first) - rankOf(a.first));
  const written = operations.filter((each) => isWrite(each) && each.outcome === "ok");
  const lastWrites = new Map(written.map((each) => [each.key, each]));
  const chosen = new Set([
    // The latest request is always shown: its answer is the last that the function saw.
    ...folds.slice(0, 1),
    ...ranked.filter(({ last }) => lastWrites.get(last.key) === last).slice(0, LAST_WRITES_MAX),
    ...ranked,
  ]);
  const shown = [...chosen].slice(0, LINES_MAX).sort((a, b) => a.first.id - b.first.id);
  const told = shown.reduce((sum, { count }) => sum + count, 0);
  if (told === 0) return [];
  return [
    told === operations.length
      ? `Its ${plural(told, "request")}:`
      : `${formatCount(told)} of its ${formatCount(operations.length)} requests:`,
    ...shown.map(({ first, last, count }) =>
      `  ${lineOf(first, trial, TEXT_LENGTH_MAX)}` +
      (count === 1 ? "" : ` (${formatCount(count)} times until ${timeOf(last)})`)
    ),
  ];
}

function folded(trial: Requests): Fold[] {
  const folds: Fold[] = [];
  /** For each key, the groups that a later identical request may still join. */
  const open = new Map<string, Fold[]>();
  for (const each of trial.operations) {
    const [words, sender] = [wordsOf(each, trial, Infinity), trial.senders.get(each.id)];
    const alike = open.get(each.key)?.filter((fold) => fold.words === words) ?? [];
    let fold = alike.find(({ first }) => trial.senders.get(first.id) === sender);
    if (fold === undefined) {
      folds.push(fold = { words, first: each, last: each, count: 0 });
      open.set(each.key, [...alike, fold]);
    }
    fold.last = each;
    fold.count++;
  }
  return folds;
}

/**
 * Returns lines that show the first request in which two runs differ. If all requests match but the
 * runs' durations differ, the line shows those. Returns null if the runs are alike.
 */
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
  if (Math.abs(first.tookMs - second.tookMs) < JITTER_MS) return null;
  return [`The runs took ${first.tookMs} ms and ${second.tookMs} ms.`];
}

function timeOf({ startedAt }: Operation): string {
  return formatSpan(startedAt / US_PER_MS);
}

function lineOf(operation: Operation, trial: Requests, lengthMax: number): string {
  const sender = trial.senders.get(operation.id);
  const way = sender === undefined ? operation.node : `[${sender}] ${operation.node}`;
  return `${timeOf(operation)}: ${way} ${wordsOf(operation, trial, lengthMax)}`;
}

function wordsOf(operation: Operation, { scenario, aborted }: Requests, lengthMax: number): string {
  const { id, kind, key, outcome, reason, returned, contextFrom } = operation;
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
  return `${asked} → ${end}`;
}
