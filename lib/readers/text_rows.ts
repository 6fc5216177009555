/**
 * Splits tables whose cells are names, such as keys or regions. `readTable` does not suit them: it
 * finds a table by its numbers, and drops rows that begin with "total" or "#", which are valid
 * keys.
 */
import type { CsvLine } from "../tables/csv.ts";
import { LineError } from "../tables/measurements.ts";
import { rowsIn } from "../tables/table.ts";

/**
 * The separators to try, in order. The entry of two spaces means aligned columns, whose names may
 * contain single spaces.
 */
export const SEPARATORS: readonly string[] = ["\t", ";", "|", ",", "  ", " "];
/**
 * Matches one cell of a row that is separated by spaces. A quoted text, a date with its time, and a
 * heading with its unit in brackets each stay one cell.
 */
const WORD = /"[^"\n]*"|(?:\d+[-/.]\d+[-/.]\d+ (?=\d+:))?\S+(?: [([][mnuµ]?s[)\]])?/g;

/**
 * Returns the text with Unix line ends, and without a byte order mark or Ctrl-Z. Unlike
 * `plainText`, it changes no character that a key may contain. Throws {@link LineError} if the text
 * has a NUL character, as binary files do.
 */
export function unixText(text: string): string {
  if (text.includes("\0")) {
    throw new LineError(1, "the file is not text: save a workbook as CSV, or unpack an archive");
  }
  return text.replace(/^\uFEFF+/, "").replaceAll("\x1a", "").replaceAll(/\r\n?/g, "\n");
}

/**
 * Splits a text into rows of cells. The borders of a Markdown table are removed. For malformed
 * quotes or too many columns, it throws {@link LineError}.
 */
export function rowsOf(text: string, separator: string): Iterable<CsvLine> {
  if (separator === "|") return rowsIn(text.replace(/^[-=+:| ]+$|^ *\||\| *$/gm, ""), "|");
  if (!separator.startsWith(" ")) return rowsIn(text, separator);
  const tabbed = (line: string): string =>
    (separator === " " ? line.match(WORD) ?? [] : line.trim().split(/\s{2,}/)).join("\t");
  return rowsIn(text.replace(/.+/g, tabbed), "\t");
}

/**
 * Splits one line with a separator that may be the wrong one. That can make quotes look malformed,
 * in which case no cells are returned.
 */
export function trialCells(line: string, separator: string): readonly string[] {
  try {
    return [...rowsOf(line, separator)][0]?.cells ?? [];
  } catch (error) {
    if (error instanceof LineError) return [];
    throw error;
  }
}
