/**
 * Writes and reads the CSV (RFC 4180) of measurements and reports.
 *
 * People open these files in spreadsheets, and a spreadsheet runs a cell that begins with = + - @, a
 * tab or a carriage return as a formula. Keys and node names come from anybody, so such a cell gets an
 * apostrophe in front unless it is a number (OWASP, "CSV Injection").
 */
import papaparse from "papaparse";
import type { Cell, Row } from "./rows.ts";

/** The part of Papa Parse used here. `@types/papaparse` would add Node's types to a browser's code. */
interface PapaParse {
  unparse(table: readonly (readonly Cell[])[], options: { escapeFormulae: RegExp }): string;
  parse(text: string, options: { delimiter: string; newline: string }): {
    data: string[][];
    errors: readonly { type: string; message: string; row: number }[];
  };
}
const papa: PapaParse = papaparse;

const FORMULA = /^(?![+-]?(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?$)[=+\-@\t\r]/i;

/** Returns CSV text with the header `columns`. Each row lists its cells in the same order. */
export function toCsv(columns: readonly string[], rows: readonly (readonly Cell[])[]): string {
  return papa.unparse([columns, ...rows], { escapeFormulae: FORMULA }) + "\r\n";
}

/**
 * Returns CSV text for rows whose cells are keyed by column name. The header has every column that
 * occurs in any row.
 */
export function rowsToCsv(rows: readonly Row[]): string {
  const columns = columnsOf(rows);
  return toCsv(columns, rows.map((row) => columns.map((column) => row[column] ?? null)));
}

/** Returns the name of every column that occurs in the rows, in the order of first occurrence. */
export function columnsOf(rows: readonly Row[]): string[] {
  return [...new Set(rows.flatMap((row) => Object.keys(row)))];
}

export interface CsvLine {
  /** The number of the line on which the row begins, counted from 1. */
  readonly line: number;
  /** The row's cells, with surrounding whitespace trimmed. */
  readonly cells: readonly string[];
}

/** The error for malformed CSV: a quote that is not closed, or text after a closing quote. */
export class CsvError extends Error {
  override name = "CsvError";
  constructor(readonly line: number, reason: string) {
    super(reason);
  }
}

/**
 * Parses CSV text, and returns its non-empty rows. Line ends inside cells become `\n`. Throws
 * {@link CsvError} for malformed quotes.
 */
export function readCsv(text: string, delimiter: string): CsvLine[] {
  const unixText = text.replaceAll(/\r\n?/g, "\n");
  const { data, errors } = papa.parse(unixText, { delimiter, newline: "\n" });
  let line = 1;
  const lines = data.map((row): CsvLine => {
    const begun = line;
    line += row.join("").split("\n").length;
    return { line: begun, cells: row.map((cell) => cell.trim()) };
  });
  const malformed = errors.find(({ type }) => type === "Quotes");
  if (malformed !== undefined) {
    throw new CsvError(lines[malformed.row]?.line ?? line, malformed.message);
  }
  return lines.filter(({ cells }) => cells.some((cell) => cell !== ""));
}
