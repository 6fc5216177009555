/**
 * Reads CSV for `kv load`. Cells are users' data and stay as they are. So this does not use
 * `lib/tables`, whose readers trim cells and drop rows that look like comments or totals.
 */
import papaparse from "papaparse";
import { ClusterError } from "../../cluster/client/cluster_error.ts";
import { plural, shorten } from "../../lib/text/format.ts";
import { suggestion } from "../../lib/text/suggestion.ts";
import type { Columns, Entry, Row, RowReader } from "./rows.ts";

interface Dialect {
  readonly delimiter: string;
  /** The character that ends a row. It is `\n` for CRLF too, so that a file may mix the two. */
  readonly newline: string;
}

interface Header extends Row {
  readonly dialect: Dialect;
  /** The names of the columns, without surrounding white space. A name may be empty. */
  readonly names: readonly string[];
  /** A row above that is more likely the header, although it lacks the key's column. */
  readonly rival?: Header | undefined;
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

const DELIMITERS = [",", ";", "\t", "|"];
/** How far from the text's start the header is looked for, in characters. */
const HEAD_LENGTH = 262_144;
/** So many rows of one width are a table, and no title. */
const TABLE_ROWS_MIN = 20;
const LIST_LENGTH_MAX = 300;
const BYTE_ORDER_MARK = "\ufeff";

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
  return { ...found, rival: rivalOf(found, rows, key) };
}

/** Returns the first of the fullest rows, with the delimiter that splits the most rows. */
function fullestOf(rows: readonly Header[]): Header | undefined {
  const split = rows.filter(({ names }) => widthOf(names) > 1);
  const [most] = [...Map.groupBy(split, ({ dialect }) => dialect).values()]
    .sort((a, b) => b.length - a.length);
  // The first cell does not count, because pandas and R leave the first column without a name.
  const countOf = ({ names }: Header): number => filled(names.slice(1)).length;
  return most?.sort((a, b) => countOf(b) - countOf(a))[0];
}

function filled(cells: readonly string[]): string[] {
  return cells.filter((cell) => cell !== "");
}

/**
 * A row of data may have `key` as a cell, as `id,Indonesian` has. Returns the row above `found` that
 * is more likely the header: one that has `key` in another case, or the first of a table.
 */
function rivalOf(found: Header, rows: readonly Header[], key: string): Header | undefined {
  // A spreadsheet fills a title's row with empty cells, so a row counts only with two that are not.
  const widthMin = Math.min(2, found.names.length);
  const above = rows.filter(({ line, dialect, names }) =>
    line < found.line && dialect === found.dialect && widthOf(names) >= widthMin &&
    (names.length === found.names.length || widthOf(names) === widthOf(found.names))
  );
  const isLikeKey = (name: string): boolean => name.toLowerCase() === key.toLowerCase();
  return above.find(({ names }) => names.some(isLikeKey)) ??
    (above.length >= TABLE_ROWS_MIN ? above[0] : undefined);
}

/** Returns the reader of the rows below `header`. Throws if the header does not fit `columns`. */
export function csvRows(
  text: string,
  header: Header,
  columns: Columns,
  note: (text: string) => void,
): RowReader {
  const { dialect, names, rival } = header;
  const shown = shorten((rival ?? header).names.join(", "), LIST_LENGTH_MAX);
  if (rival !== undefined) {
    const reason =
      `line ${header.line} has '${columns.key}', but seems to be a row of data below ` +
      `line ${rival.line}, which has: ${shown}. If line ${header.line} is the header, remove the ` +
      "lines above it; otherwise correct --key";
    throw new ClusterError("refused", reason);
  }
  const chosen = [columns.key, columns.value ?? columns.key];
  for (const name of chosen) {
    if (names.includes(name)) continue;
    const reason = `it has no column '${name}'. Line ${header.line} has: ${shown}.`;
    throw new ClusterError("refused", reason + suggestion(name, filled(names)));
  }
  const used = columns.value === undefined ? filled(names) : chosen;
  const repeated = used.find((name) => names.indexOf(name) !== names.lastIndexOf(name));
  if (repeated !== undefined) {
    const reason = `its header, line ${header.line}, has two columns '${repeated}': rename one`;
    throw new ClusterError("refused", reason);
  }
  if (text.slice(0, header.start).trim() !== "") {
    note(`The header is on line ${header.line}, and has: ${shown}. What is above it is left out.`);
  }
  return {
    scan(visit) {
      const line = header.line + lineEndsIn(text.slice(header.start, header.end), dialect);
      const rest = { line, start: header.end, end: text.length };
      const joined = seemsJoined(names, dialect) ? [`${header.line} to ${line - 1}`] : [];
      eachRow(text, rest, dialect, (row, cells) => {
        const entry = entryOf(cells, header, columns);
        if (cells !== null && (typeof entry === "string" || seemsJoined(cells, dialect))) {
          const breaks = lineEndsIn(cells.join(), dialect);
          if (breaks > 0) joined.push(`${row.line} to ${row.line + breaks}`);
        }
        visit(row, entry);
      });
      if (joined.length === 0) return;
      const what = `quotes join what may be several rows, in ${plural(joined.length, "place")}`;
      note(`warning: ${what}: lines ${shorten(joined.join(", "), LIST_LENGTH_MAX)}`);
    },
    entryAt(row) {
      let entry: Entry | undefined;
      eachRow(text, row, dialect, (_, cells) => entry = entryOf(cells, header, columns) as Entry);
      return entry as Entry;
    },
  };
}

function entryOf(cells: string[] | null, header: Header, columns: Columns): Entry | string {
  if (cells === null) return "a quote is not closed, or text follows a closing quote";
  const { names } = header;
  const width = widthOf(names);
  const isWider = cells.length > names.length || cells.slice(width).some((cell) => cell !== "");
  if (isWider || cells.length < width) {
    const named = `the header on line ${header.line} names ${width}`;
    return `it has ${plural(cells.length, "cell")}, but ${named}`;
  }
  if (cells.every((cell, i) => cell.trim() === names[i])) return "it repeats the header";
  const cellOf = (name: string): string => cells[names.indexOf(name)] as string;
  const key = cellOf(columns.key);
  if (columns.value !== undefined) return { key, value: cellOf(columns.value), isJson: false };
  // The JSON is built as text, because an object would move a column such as `2024` to the front.
  const fields = cells.flatMap((cell, i) =>
    names[i] === "" && cell === "" ? [] : `${JSON.stringify(names[i])}:${JSON.stringify(cell)}`
  );
  if (fields.filter((field) => field.startsWith('"":')).length > 1) {
    return `it has several cells whose columns have no name on line ${header.line}`;
  }
  return { key, value: `{${fields.join()}}`, isJson: true };
}

/** Returns the number of a row's columns. Delimiters at the row's end add none. */
function widthOf(cells: readonly string[]): number {
  return cells.findLastIndex((cell) => cell !== "") + 1;
}

/**
 * True if a cell has both a line break and the delimiter. Many programs write tabs without quoting,
 * and then two stray quotes join all rows between them. Commas prove nothing, because a quoted text
 * often has some.
 */
function seemsJoined(cells: readonly string[], { delimiter, newline }: Dialect): boolean {
  return delimiter !== "," &&
    cells.some((cell) => cell.includes(newline) && cell.includes(delimiter));
}

/**
 * Visits the rows in a part of the text.
 *
 * After a malformed quote, the parser takes everything up to the next closing quote as one row,
 * which may be the rest of the file. Each line of such a row is read again by itself, so that only
 * the bad lines are lost.
 */
function eachRow(text: string, part: Row, dialect: Dialect, visit: Visit): void {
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

function lineEndsIn(text: string, { newline }: Dialect): number {
  return text.split(newline).length - 1;
}
