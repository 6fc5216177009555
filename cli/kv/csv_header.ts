/** Finds the header of a CSV file for `kv load`, and with it the file's delimiter. */
import { type Dialect, eachRow, filled, widthOf } from "./csv_cells.ts";
import type { Row } from "./rows.ts";

export interface Header extends Row {
  readonly dialect: Dialect;
  /** The names of the columns, without surrounding white space. A name may be empty. */
  readonly names: readonly string[];
  /** A row above that is more likely the header, although it lacks the key's column. */
  readonly rival?: Header | undefined;
  /** A row close below, or this row with another delimiter, that has the key's column too. */
  readonly alternative?: Header | undefined;
}

const DELIMITERS = [",", ";", "\t", "|"];
/** How far from the text's start the header is looked for, in characters. */
const HEAD_LENGTH = 262_144;
/** This many rows of one width above the header are taken for a table, not for a title. */
const TABLE_ROWS_MIN = 20;

/**
 * Returns the first row that has the column `key`, with any delimiter. If there is none, returns
 * the best guess at the header, for an error message. Returns null for an empty text.
 */
export function findHeader(text: string, key: string): Header | null {
  const head = text.slice(0, HEAD_LENGTH);
  const newline = /\r*\n|\r/.exec(head.replace(/"[^"]*"/g, ""))?.[0] === "\r" ? "\r" : "\n";
  const rows: Header[] = [];
  for (const delimiter of DELIMITERS) {
    const dialect = { delimiter, newline };
    eachRow(head, { line: 1, start: 0, end: head.length }, dialect, (row, cells) => {
      if (cells !== null) rows.push({ ...row, dialect, names: cells.map((cell) => cell.trim()) });
    });
  }
  rows.sort((a, b) => a.line - b.line);
  const found = rows.find(({ names }) => names.includes(key));
  if (found === undefined) return fullestOf(rows) ?? rows[0] ?? null;
  return {
    ...found,
    rival: rivalOf(found, rows, key),
    alternative: alternativeTo(found, rows, key),
  };
}

/** A title may have `key` as a cell too, as `Sorted by,id` has. Then the header is close below. */
function alternativeTo(found: Header, rows: readonly Header[], key: string): Header | undefined {
  const columnsOf = ({ names }: Header): string => JSON.stringify(filled(names));
  return rows.find((row) =>
    row.line <= found.line + TABLE_ROWS_MIN && row.names.includes(key) &&
    columnsOf(row) !== columnsOf(found)
  );
}

/** Takes the delimiter that splits the most rows, and returns its row with the most filled cells. */
function fullestOf(rows: readonly Header[]): Header | undefined {
  const split = rows.filter(({ names }) => widthOf(names) > 1);
  const [most] = [...Map.groupBy(split, ({ dialect }) => dialect).values()]
    .sort((a, b) => b.length - a.length);
  // The first cell does not count, because pandas and R leave the first column without a name.
  const countOf = ({ names }: Header): number => filled(names.slice(1)).length;
  return most?.sort((a, b) => countOf(b) - countOf(a))[0];
}

/**
 * A row of data may have `key` as a cell, as `id,Indonesian` has. Returns the row above `found` that
 * is more likely the header: one that has `key` in another case, or the first of a table.
 */
function rivalOf(found: Header, rows: readonly Header[], key: string): Header | undefined {
  // A spreadsheet pads a title with empty cells, as in `Users,,`. Such a row is no part of a table.
  const widthMin = Math.min(2, found.names.length);
  const above = rows.filter(({ line, dialect, names }) =>
    line < found.line && dialect === found.dialect && widthOf(names) >= widthMin &&
    (names.length === found.names.length || widthOf(names) === widthOf(found.names))
  );
  const isLikeKey = (name: string): boolean => name.toLowerCase() === key.toLowerCase();
  return above.find(({ names }) => names.some(isLikeKey)) ??
    (above.length >= TABLE_ROWS_MIN ? above[0] : undefined);
}
