/**
 * Splitting a log of many megabytes into cells takes many seconds. So a reader tries the first rows
 * of a large file on their own, and refuses a file of the wrong kind before it splits the rest.
 */
import { LineError } from "./measurements.ts";

const ROWS_MAX = 10_000;
const CHARACTERS_MAX = 1_000_000;
const NAMES_KEPT_MAX = 100_000;

/**
 * Returns the start of a large text, up to a limit of rows that does not count comments or the
 * prose above the first number. Returns null if the text is short enough to read at once.
 */
export function firstPart(text: string): string | null {
  if (text.length <= 2 * CHARACTERS_MAX) return null;
  const firstDigit = text.search(/\d/);
  let rows = 0;
  let characters = 0;
  for (const { 0: row, index } of text.matchAll(/^[ \t,;]*[^\s,;#].*/gm)) {
    if (index + row.length <= firstDigit) continue;
    rows++;
    characters += row.length;
    const isEnough = rows === ROWS_MAX || rows > 1 && characters >= CHARACTERS_MAX;
    if (isEnough) return text.slice(0, index + row.length);
  }
  return null;
}

/**
 * Calls `check` on the first part of a large text, so that it can refuse the text early by
 * throwing. A table with a row for each metric may list the wanted metric last. So the error is
 * ignored if the rest of the text has a new name for which `isWanted` is true.
 */
export function checkFirstPart(
  text: string,
  isWanted: (name: string) => boolean,
  check: (first: string) => void,
): void {
  const first = firstPart(text);
  if (first === null) return;
  try {
    check(first);
  } catch (error) {
    if (!(error instanceof LineError) || !namesLater(text, first, isWanted)) throw error;
  }
}

function namesLater(
  text: string,
  first: string,
  isWanted: (name: string) => boolean,
): boolean {
  const name = /[a-zµμ]+(?:[_. -][a-z]+){0,9}/gi;
  const seen = new Set(first.match(name));
  for (const [found] of text.slice(first.length).matchAll(name)) {
    if (seen.has(found)) continue;
    if (isWanted(found)) return true;
    if (seen.size < NAMES_KEPT_MAX) seen.add(found);
  }
  return false;
}
