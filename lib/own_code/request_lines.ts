/** Describes the requests of a run for error messages, one per line, with values and outcomes. */
import { US_PER_MS, usOf } from "../faults/link_rules.ts";
import { isWrite, type Operation } from "../simulation/workload/history.ts";
import { operationsOf } from "../simulation/scenario/script.ts";
import { formatBytes, formatCount, formatSpan, plural } from "../text/format.ts";
import {
  errorLines,
  exchangeLines,
  senderOf,
  shown,
  type TimedLine,
} from "./exchanges/exchange_lines.ts";
import { processOf } from "./processes/process_faults.ts";
import type { Trial } from "./trial.ts";

type Requests = Pick<Trial<unknown>, "operations" | "scenario" | "aborted" | "senders" | "tookMs">;

/**
 * Requests that are shown as one line: they have the same sender, content and answer, and no
 * different request to their key came between them.
 */
interface RequestGroup {
  readonly description: string;
  readonly first: Operation;
  last: Operation;
  count: number;
}

const LINES_MAX = 12;
const OWN_FAULTS_MAX = 4;
/** The most lines that are reserved for the last acknowledged write of each key. */
const LAST_WRITES_MAX = 5;
const TEXT_LENGTH_MAX = 100;
/**
 * Two runs whose durations differ by less than this count as equal. A library that initialises
 * itself in the first run adds a few turns, whereas a rate limiter's leaked state adds far more.
 */
const JITTER_MS = 10;

/**
 * Returns lines for what most likely explains an error with the given message, in the order of
 * time: requests to the store, exchanges with the user's own servers, and errors of their code.
 */
export function requestLines(
  trial: Requests & Pick<Trial<unknown>, "http" | "processFaults" | "drawn">,
  message: string,
): string[] {
  const { operations, http } = trial;
  const eventsUs = [
    ...operations.filter(isWrite).map(({ startedAt }) => startedAt),
    ...trial.processFaults.map(({ atMs }) => usOf(atMs)),
  ].sort((a, b) => a - b);
  const ofStore = storeLines(trial, message);
  const ofServers = exchangeLines(http, message, eventsUs);
  const lines = [...ofServers, ...ofStore, ...errorLines(http), ...ownFaultLines(trial)]
    .sort((a, b) => a.atUs - b.atUs);
  if (lines.length === 0) return [];
  const requests = shareOf(ofStore, operations.length);
  const head = ofServers.length === 0
    ? requests
    : `${requests} to the store, and ${shareOf(ofServers, http.exchanges.length)} to your servers`;
  return [
    `${head.replace(/^i/, "I")}:`,
    ...lines.map(({ atUs, text, count, lastAtUs }) =>
      `  ${timeOf(atUs)}: ${text}` +
      (count === 1 ? "" : ` (${formatCount(count)} times until ${timeOf(lastAtUs)})`)
    ),
  ];
}

/** Returns lines for the latest faults of processes that were not drawn, but caused by the user. */
function ownFaultLines(
  { processFaults, drawn }: Pick<Trial<unknown>, "processFaults" | "drawn">,
): TimedLine[] {
  const own = processFaults.filter((fault) => !drawn.has(fault)).sort((a, b) => a.atMs - b.atMs);
  return own.slice(-OWN_FAULTS_MAX).map((fault) => {
    const atUs = usOf(fault.atMs);
    const text = `your test has caused a ${fault.kind} of process ${processOf(fault)}`;
    return { atUs, text, count: 1, lastAtUs: atUs };
  });
}

/** Says how many of all requests the lines show, as in "its 3 requests" or "3 of its 9 requests". */
function shareOf(lines: readonly TimedLine[], all: number): string {
  const count = lines.reduce((sum, each) => sum + each.count, 0);
  return `${count === all ? "" : `${formatCount(count)} of `}its ${plural(all, "request")}`;
}

function storeLines(trial: Requests, message: string): TimedLine[] {
  const { operations } = trial;
  const isUnusual = ({ id, outcome, returned }: Operation): boolean =>
    outcome !== "ok" || returned.length > 1 || trial.aborted.has(id);
  const unusualKeys = new Set(operations.filter(isUnusual).map(({ key }) => key));
  // Each criterion outweighs all later ones together. A failed request has had no effect, so only
  // its key can raise its rank.
  const rankOf = (each: Operation): number => {
    let rank = 0;
    if (message.includes(each.key)) rank += 8;
    if (unusualKeys.has(each.key)) rank += 4;
    if (each.outcome === "failed") return rank;
    if (isUnusual(each)) return rank + 2;
    return isWrite(each) ? rank + 1 : rank;
  };
  const groups = groupRequests(trial).sort((a, b) => b.last.id - a.last.id);
  const ranked = groups.toSorted((a, b) => rankOf(b.first) - rankOf(a.first));
  const written = operations.filter((each) => isWrite(each) && each.outcome === "ok");
  const lastWrites = new Map(written.map((each) => [each.key, each]));
  const chosen = new Set([
    // The latest request is always shown: its answer is the last that the function saw.
    ...groups.slice(0, 1),
    ...ranked.filter(({ last }) => lastWrites.get(last.key) === last).slice(0, LAST_WRITES_MAX),
    ...ranked,
  ]);
  return [...chosen].slice(0, LINES_MAX).map(({ first, last, count }) => ({
    atUs: first.startedAt,
    text: textOf(first, trial, TEXT_LENGTH_MAX),
    count,
    lastAtUs: last.startedAt,
  }));
}

function groupRequests(trial: Requests): RequestGroup[] {
  const groups: RequestGroup[] = [];
  /** For each key, the groups that a later identical request may still join. */
  const open = new Map<string, RequestGroup[]>();
  for (const each of trial.operations) {
    const description = describeRequest(each, trial, Infinity);
    const sender = trial.senders.get(each.id);
    const alike = open.get(each.key)?.filter((group) => group.description === description) ?? [];
    let group = alike.find(({ first }) => trial.senders.get(first.id) === sender);
    if (group === undefined) {
      group = { description, first: each, last: each, count: 0 };
      groups.push(group);
      open.set(each.key, [...alike, group]);
    }
    group.last = each;
    group.count++;
  }
  return groups;
}

/**
 * Returns lines that show the first request in which two runs differ. If all requests match but the
 * runs' durations differ, the line shows those. Returns null if the runs are alike.
 */
export function firstDifference(first: Requests, second: Requests): string[] | null {
  const lineAt = (trial: Requests, i: number, lengthMax: number): string =>
    trial.operations[i] === undefined
      ? "no request"
      : `${timeOf(trial.operations[i].startedAt)}: ${
        textOf(trial.operations[i], trial, lengthMax)
      }`;
  for (let i = 0; i < Math.max(first.operations.length, second.operations.length); i++) {
    const isSame = first.operations[i]?.startedAt === second.operations[i]?.startedAt &&
      operationsOf(first.scenario)[i]?.valueBase64 ===
        operationsOf(second.scenario)[i]?.valueBase64 &&
      lineAt(first, i, Infinity) === lineAt(second, i, Infinity);
    if (isSame) continue;
    const lines = [first, second].map((trial) => `  ${lineAt(trial, i, 2 * TEXT_LENGTH_MAX)}`);
    const unseen = lines[0] === lines[1]
      ? ["They differ in their bytes, or slightly in their time."]
      : [];
    return [`Request ${i + 1} is the first that differs:`, ...lines, ...unseen];
  }
  if (Math.abs(first.tookMs - second.tookMs) < JITTER_MS) return null;
  return [`The runs took ${first.tookMs} ms and ${second.tookMs} ms.`];
}

function timeOf(us: number): string {
  return formatSpan(us / US_PER_MS);
}

function textOf(operation: Operation, trial: Requests, lengthMax: number): string {
  const sender = senderOf(trial.senders.get(operation.id));
  return `${sender}${operation.node} ${describeRequest(operation, trial, lengthMax)}`;
}

function describeRequest(
  operation: Operation,
  { scenario, aborted }: Requests,
  lengthMax: number,
): string {
  const { id, kind, key, outcome, reason, returned, contextFrom } = operation;
  const short = (text: string): string => shown(text, lengthMax);
  const valueOf = (put: number): string => {
    const { value, valueBase64 = "" } = operationsOf(scenario)[put - 1] ?? {};
    return value === undefined ? formatBytes(atob(valueBase64).length) : short(value || '""');
  };
  const asked = kind === "put"
    ? `put ${short(key)} = ${valueOf(id)}${contextFrom === 0 ? " without context" : ""}`
    : `${kind} ${short(key)}${kind === "list" ? "*" : ""}`;
  const pagesNote = operation.listed?.next ? " (more pages follow)" : "";
  const found = kind === "list"
    ? short(operation.listed?.keys.join(", ") || "no key") + pagesNote
    : returned.map(valueOf).join(" and ") || "absent";
  const abortNote = aborted.has(id) ? ", but the caller had aborted" : "";
  const answer = (isWrite(operation) ? "ok" : found) + abortNote;
  const end = outcome === "ok" ? answer : `${outcome} (${reason ?? "no answer"})`;
  return `${asked} → ${end}`;
}
