/**
 * The output of `admin` and `kv`. Keys, warnings and errors come from nodes and their clients, so
 * every line is escaped here: no text can move the cursor, forge a line or reorder what is shown.
 */
import { tableLines } from "../../lib/text/table.ts";
import { writeAll } from "../options.ts";
import { showProgress } from "../progress.ts";

/** Control characters, line and paragraph separators, and marks that change the direction of text. */
const UNPRINTABLE = /[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}]/gu;

/**
 * Replaces unprintable characters with JSON's `\u` escapes, so that JSON text keeps its meaning.
 */
export function printable(text: string): string {
  return text.replace(UNPRINTABLE, (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, "0")}`);
}

function write(to: typeof Deno.stdout, lines: readonly string[]): void {
  showProgress("");
  writeAll(to, lines.map((line) => `${printable(line)}\n`).join(""));
}

/** Prints lines of the result on standard output. */
export function print(...lines: readonly string[]): void {
  write(Deno.stdout, lines);
}

/** Prints warnings, questions and other messages on standard error, apart from the result. */
export function log(...lines: readonly string[]): void {
  write(Deno.stderr, lines);
}

/** Asks a question at the terminal, and returns true if the answer is yes. */
export async function isConfirmed(question: string): Promise<boolean> {
  log(`${question} [y/N]`);
  const line = new Uint8Array(1_024);
  const length = await Deno.stdin.read(line) ?? 0;
  return /^y(es)?$/i.test(new TextDecoder().decode(line.subarray(0, length)).trim());
}

/** Prints the result: with `--json` as one line of JSON, otherwise as `lines`. */
export function report(isJson: boolean, result: object, lines: readonly string[]): void {
  write(Deno.stdout, isJson ? [JSON.stringify(result)] : lines);
}

/**
 * The maximum width of a paragraph, in characters. It is also the width when the terminal's is
 * unknown.
 */
const COLUMNS = 100;

function columns(): number {
  const reported = Deno.stdout.isTerminal()
    ? Deno.consoleSize().columns
    : Number(Deno.env.get("COLUMNS"));
  return reported > 0 ? Math.min(reported, COLUMNS) : COLUMNS;
}

/**
 * Wraps a paragraph into lines. The first line begins with `indent`, and the others with two
 * spaces. A command in backticks stays on one line.
 */
export function wrapped(text: string, indent = "", width: number = columns()): string[] {
  const lines: string[] = [];
  for (const word of printable(text).match(/(?:`[^`]*`|[^ ])+/g) ?? []) {
    const last = lines.at(-1);
    if (last === undefined) lines.push(indent + word);
    else if (last.length + 1 + word.length > width) lines.push(`  ${word}`);
    else lines[lines.length - 1] = `${last} ${word}`;
  }
  return lines;
}

/** Formats a table as lines. The columns named in `numeric` are aligned to the right. */
export function table(
  header: readonly string[],
  rows: readonly (readonly string[])[],
  numeric: readonly string[] = [],
): string[] {
  const cells = [header, ...rows].map((row) => row.map(printable));
  return tableLines(cells, (column) => numeric.includes(header[column] as string));
}
