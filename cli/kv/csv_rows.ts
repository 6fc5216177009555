/** Turns the rows of a CSV file into keys and values for `kv load`. */
import { ClusterError } from "../../cluster/client/cluster_error.ts";
import { plural, shorten } from "../../lib/text/format.ts";
import { suggestion } from "../../lib/text/suggestion.ts";
import { type Dialect, eachRow, filled, lineEndsIn, widthOf } from "./csv_cells.ts";
import type { Header } from "./csv_header.ts";
import type { Columns, Entry, RowReader } from "./rows.ts";

/** The most characters of a list of columns or lines in a message. */
const LIST_LENGTH_MAX = 300;

/** Returns the reader of the rows below `header`. Throws if the header does not fit `columns`. */
export function csvRows(
  text: string,
  header: Header,
  columns: Columns,
  note: (text: string) => void,
): RowReader {
  const { dialect, names, rival, alternative } = header;
  const shown = namesIn(rival ?? header);
  if (rival !== undefined) {
    const reason =
      `line ${header.line} has '${columns.key}', but seems to be a row of data below ` +
      `line ${rival.line}, which has: ${shown}. If line ${header.line} is the header, remove the ` +
      "lines above it; otherwise correct --key";
    throw new ClusterError("refused", reason);
  }
  if (alternative !== undefined) note(doubtBetween(header, alternative));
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

function doubtBetween(header: Header, alternative: Header): string {
  const advice = alternative.line === header.line
    ? `If its cells are separated by ${JSON.stringify(alternative.dialect.delimiter)}, ` +
      "rename the columns that contain another separator"
    : "If that is the header, remove the lines above it";
  return `warning: line ${header.line} is taken as the header, with: ${namesIn(header)}. ` +
    `But line ${alternative.line} can be read as: ${namesIn(alternative)}. ` +
    `${advice}, delete any keys that were stored by mistake, and then load the file again`;
}

function namesIn({ names }: Header): string {
  return shorten(names.join(", "), LIST_LENGTH_MAX);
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

/**
 * True if a cell has both a line break and the delimiter. Many programs write tabs without quoting,
 * and then two stray quotes join all rows between them. Commas prove nothing, because a quoted text
 * often has some.
 */
function seemsJoined(cells: readonly string[], { delimiter, newline }: Dialect): boolean {
  return delimiter !== "," &&
    cells.some((cell) => cell.includes(newline) && cell.includes(delimiter));
}
