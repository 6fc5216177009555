/** Describes the exchanges with the user's own servers, and their errors, for an error message. */
import { shorten } from "../../text/format.ts";
import { type Exchange, type ExchangeLog, SERVER_ERROR } from "./exchange_log.ts";
import { bodyOf } from "./message_body.ts";

/** One line of a report, for one or more events that read the same. */
export interface TimedLine {
  readonly atUs: number;
  readonly text: string;
  count: number;
  lastAtUs: number;
}

interface RankedLine extends TimedLine {
  readonly rank: number;
  /** All that is known of the event, such as its headers. Only lines that agree in it are joined. */
  readonly whole: string;
}

const EXCHANGES_MAX = 10;
const ERRORS_MAX = 3;
/** The latest exchanges are always shown, because their answers are the last that the test saw. */
const LATEST = 3;
const TEXT_LENGTH_MAX = 100;
/** Matches a text after which a path can begin: one that ends with punctuation, a space or a host. */
const BEFORE_PATH = /(^|[^\w/]|:\d+|:\/\/[^/\s]+)$/;
/** Matches a text that continues a path: ".pdf" does so after "/report", but ". Next" does not. */
const MORE_OF_PATH = /^([/(%+~_-]|[.:@]?[\p{L}\d])/u;

/**
 * Returns lines for the exchanges that most likely explain an error with the given message.
 * `eventsUs` has the times of the writes to the store and of the faults of processes, in order.
 * Equal exchanges share a line only if neither such an event nor a change to a server came between
 * them, because the same answer after a change may be the bug.
 */
export function exchangeLines(
  { exchanges }: ExchangeLog,
  message: string,
  eventsUs: readonly number[],
): TimedLine[] {
  let [events, changes] = [0, 0];
  const periods = Map.groupBy(exchanges, ({ atUs, method, request }, i) => {
    while ((eventsUs[events] ?? Infinity) < atUs) events++;
    if (method !== "GET" && request !== exchanges[i - 1]?.request) changes++;
    return events + changes;
  });
  const lineFor = (each: Exchange): RankedLine => ({
    ...lineOf(each.atUs, describe(each, TEXT_LENGTH_MAX), rankOf(each, message)),
    whole: describe(each, Infinity) + each.request,
  });
  const lines = [...periods.values()].reverse().flatMap((period) => grouped(period.map(lineFor)));
  const ranked = lines.toSorted((a, b) => b.rank - a.rank);
  return [...new Set([...lines.slice(0, LATEST), ...ranked])].slice(0, EXCHANGES_MAX);
}

export function errorLines({ errors }: ExchangeLog): TimedLine[] {
  const lines = errors.map(({ atUs, process, text }) =>
    lineOf(atUs, `${senderOf(process)}error: ${shown(text, 2 * TEXT_LENGTH_MAX)}`, 0)
  );
  return grouped(lines).slice(0, ERRORS_MAX);
}

/** Each criterion outweighs all later ones together. */
function rankOf(exchange: Exchange, message: string): number {
  const { method, target, status } = exchange;
  const names = `${target} ${bodyOf(exchange.request)} ${bodyOf(exchange.answer)}`.split(/[^\w-]+/);
  const words = new Set(message.split(/[^\w-]+/));
  const isNamed = namesPath(message, target) ||
    names.some((name) => /\d/.test(name) && words.has(name));
  const isUnusual = status === null || status >= SERVER_ERROR || lossOf(exchange) !== "";
  return (isNamed ? 4 : 0) + (isUnusual ? 2 : 0) + (method === "GET" ? 0 : 1);
}

/** True if the message has the target's path, as sent or decoded, and not as a part of a longer one. */
function namesPath(message: string, target: string): boolean {
  const path = target.replace(/\?.*/, "");
  if (path === "") return false;
  // Unlike `decodeURIComponent`, this does not throw on a stray "%".
  const decoded = new URLSearchParams(`path=${path}`).get("path") ?? path;
  return [path, decoded].some((each) => {
    for (let at = message.indexOf(each); at >= 0; at = message.indexOf(each, at + 1)) {
      const [before, after] = [message.slice(0, at), message.slice(at + each.length)];
      if (BEFORE_PATH.test(before) && !MORE_OF_PATH.test(after)) return true;
    }
    return false;
  });
}

function lineOf(atUs: number, text: string, rank: number): RankedLine {
  return { atUs, text, whole: text, rank, count: 1, lastAtUs: atUs };
}

/** Joins the lines that have the same text, and returns them with the latest first. */
function grouped(lines: readonly RankedLine[]): RankedLine[] {
  return [...Map.groupBy(lines, ({ whole }) => whole).values()]
    .map((alike) => ({
      ...alike[0] as RankedLine,
      count: alike.length,
      lastAtUs: (alike.at(-1) as RankedLine).atUs,
    }))
    .sort((a, b) => b.lastAtUs - a.lastAtUs);
}

function describe(exchange: Exchange, lengthMax: number): string {
  const { callingProcess, servingProcess, address, method, target, status } = exchange;
  const short = (text: string): string => shown(text, lengthMax);
  const asked = `${method} ${short(target)} ${short(bodyOf(exchange.request))}`.trim();
  const answer = status === null
    ? "no answer"
    : `${status} ${short(bodyOf(exchange.answer))}`.trim() + lossOf(exchange);
  return `${senderOf(callingProcess)}${servingProcess ?? address} ${asked} → ${answer}`;
}

/** Returns a remark on an answer that the caller has not got in full, or else "". */
function lossOf({ bytesUnreceived, hasArrived, cut }: Exchange): string {
  if (bytesUnreceived > 0 && !hasArrived) return ", which did not reach the caller";
  if (cut !== undefined && cut.by !== "caller") return ", which broke off";
  return bytesUnreceived > 0 || cut !== undefined ? ", which reached the caller only in part" : "";
}

export function senderOf(process: string | undefined): string {
  return process === undefined ? "" : `[${process}] `;
}

/** Shortens a user's text, and replaces the characters that could control a terminal. */
export function shown(text: string, lengthMax: number = TEXT_LENGTH_MAX): string {
  return shorten(text, lengthMax).replace(/\p{Cc}/gu, "·");
}
