/** Describes the exchanges with the user's own servers, and their errors, for an error message. */
import { shorten } from "../../text/format.ts";
import { bodyOf, type Exchange, type ExchangeLog, SERVER_ERROR } from "./exchange_log.ts";

/** One line of a report, for one or more events that read the same. */
export interface TimedLine {
  readonly atUs: number;
  readonly text: string;
  count: number;
  lastAtUs: number;
}

interface RankedLine extends TimedLine {
  readonly rank: number;
}

const EXCHANGES_MAX = 10;
const ERRORS_MAX = 3;
/** The latest exchanges are always shown, because their answers are the last that the test saw. */
const LATEST = 3;
const TEXT_LENGTH_MAX = 100;

/**
 * Returns lines for the exchanges that most likely explain an error with the given message.
 * `writesUs` has the times of the writes to the store, in order. Equal exchanges share a line only
 * if no write came between them, because the same answer after a write may be the bug.
 */
export function exchangeLines(
  { exchanges }: ExchangeLog,
  message: string,
  writesUs: readonly number[],
): TimedLine[] {
  let writes = 0;
  const periods = Map.groupBy(exchanges, ({ atUs }) => {
    while ((writesUs[writes] ?? Infinity) < atUs) writes++;
    return writes;
  });
  const lines = [...periods.values()].reverse().flatMap((period) =>
    grouped(period.map((each) => lineOf(each.atUs, describe(each), rankOf(each, message))))
  );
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
  const { method, target, status, bytesUnreceived } = exchange;
  const names = `${target} ${bodyOf(exchange.request)} ${bodyOf(exchange.answer)}`.split(/[^\w-]+/);
  const words = new Set(message.split(/[^\w-]+/));
  const isNamed = names.some((name) => /\d/.test(name) && words.has(name));
  const isUnusual = status === null || status >= SERVER_ERROR || bytesUnreceived > 0;
  return (isNamed ? 4 : 0) + (isUnusual ? 2 : 0) + (method === "GET" ? 0 : 1);
}

function lineOf(atUs: number, text: string, rank: number): RankedLine {
  return { atUs, text, rank, count: 1, lastAtUs: atUs };
}

/** Joins the lines that have the same text, and returns them with the latest first. */
function grouped(lines: readonly RankedLine[]): RankedLine[] {
  return [...Map.groupBy(lines, ({ text }) => text).values()]
    .map((alike) => ({
      ...alike[0] as RankedLine,
      count: alike.length,
      lastAtUs: (alike.at(-1) as RankedLine).atUs,
    }))
    .sort((a, b) => b.lastAtUs - a.lastAtUs);
}

function describe(exchange: Exchange): string {
  const { callingProcess, servingProcess, address, method, target, status } = exchange;
  const asked = `${method} ${shown(target)} ${shown(bodyOf(exchange.request))}`.trim();
  const lost = exchange.bytesUnreceived > 0 ? ", which did not reach the caller" : "";
  const answer = `${status} ${shown(bodyOf(exchange.answer))}`.trim() + lost;
  const receiver = servingProcess ?? address;
  return `${senderOf(callingProcess)}${receiver} ${asked} → ${
    status === null ? "no answer" : answer
  }`;
}

export function senderOf(process: string | undefined): string {
  return process === undefined ? "" : `[${process}] `;
}

/** Shortens a user's text, and replaces the characters that could control a terminal. */
export function shown(text: string, lengthMax: number = TEXT_LENGTH_MAX): string {
  return shorten(text, lengthMax).replace(/\p{Cc}/gu, "·");
}
