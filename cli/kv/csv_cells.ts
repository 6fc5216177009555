/**
 * Splits CSV into rows and cells for `kv load`. Cells are users' data and stay as they are. So this
 * does not use `lib/tables`, whose readers trim cells and drop rows that look like comments or
 * totals.
 */
import papaparse from "papaparse";
import type { Row } from "./rows.ts";

export interface Dialect {
  readonly delimiter: string;
  /** The character that ends a row. It is `\n` for CRLF too, so that a file may mix the two. */
  readonly newline: string;
}

/** Is called with each row that is not empty. `cells` is null if the row's quotes are malformed. */
type Visit = (row: Row, cells: string[] | null) => void;

interface Parsed {
  readonly data: string[];
  readonly errors: readonly unknown[];
  readonly meta: { readonly cursor: number };
}

/** The part of Papa Parse used here. Its fast mode would split the whole text at once. */
const papa: {
  parse(text: string, options: Dialect & { fastMode: false; step(row: Parsed): void }): void;
} = papaparse;

const BYTE_ORDER_MARK = "\ufeff";

/**
 * Visits the rows in a part of the text.
 *
 * After a malformed quote, the parser takes everything up to the next closing quote as one row,
 * which may be the rest of the file. Each line of such a row is read again by itself, so that only
 * the bad lines are lost.
 */
export function eachRow(text: string, part: Row, dialect: Dialect, visit: Visit): void {
  const slice = text.slice(part.start, part.end);
  let { line, start } = part;
  const step = ({ data: cells, errors, meta }: Parsed): void => {
    const row = { line, start, end: part.start + meta.cursor };
    const written = text.slice(start, row.end);
    line += lineEndsIn(written, dialect);
    start = row.end;
    if (errors.length > 0) return eachLine(text, row, dialect, visit);
    // The parser leaves the CR of a CRLF in the last cell. Only a CR inside quotes belongs there.
    if (!/\r"\s*$/.test(written)) cells.push((cells.pop() as string).replace(/\r+$/, ""));
    if (cells.some((cell) => cell.trim() !== "")) visit(row, cells);
  };
  // The parser drops one byte order mark at the start, which here would be a part of a cell.
  const input = slice.startsWith(BYTE_ORDER_MARK) ? BYTE_ORDER_MARK + slice : slice;
  papa.parse(input, { ...dialect, fastMode: false, step });
}

/** Visits each line of a malformed row as a row of its own. */
function eachLine(text: string, row: Row, dialect: Dialect, visit: Visit): void {
  for (let { line, start } = row; start < row.end; line++) {
    const found = text.indexOf(dialect.newline, start);
    const end = found === -1 ? row.end : found + 1;
    if (start === row.start) visit({ line, start, end }, null);
    else eachRow(text, { line, start, end }, dialect, visit);
    start = end;
  }
}

export function lineEndsIn(text: string, { newline }: Dialect): number {
  return text.split(newline).length - 1;
}

/** Returns the number of a row's columns. Delimiters at the row's end add none. */
export function widthOf(cells: readonly string[]): number {
  return cells.findLastIndex((cell) => cell !== "") + 1;
}

export function filled(cells: readonly string[]): string[] {
  return cells.filter((cell) => cell !== "");
}
