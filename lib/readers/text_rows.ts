/**
 * Splits tables whose cells are names. `readTable` does not fit them: it finds a table by its
 * numbers, and drops rows that begin with "total" or "#", which are valid keys.
 */
import type { CsvLine } from "../tables/csv.ts";
import { LineError } from "../tables/measurements.ts";
import { rowsIn } from "../tables/table.ts";

/** Two spaces stand for aligned columns whose names may contain single spaces. */
export const SEPARATORS: readonly string[] = ["\t", ";", "|", ",", "  ", " "];
/** A quoted cell, a date with its time, and a unit with what it measures each stay one cell. */
const WORD = /"[^"\n]*"|(?:\d+[-/.]\d+[-/.]\d+ (?=\d+:))?\S+(?: [([][mnuµ]?s[)\]])?/g;

/** Unlike `plainText`, this changes no character that a key may have. */
export function unixText(text: string): string {
  if (text.includes("\0")) {
    throw new LineError(1, "the file is not text: save a workbook as CSV, or unpack an archive");
  }
  return text.replace(/^\uFEFF+/, "").replaceAll("\x1a", "").replaceAll(/\r\n?/g, "\n");
}

/** The rows without the frame of a Markdown table. Throws {@link LineError}. */
export function rowsOf(text: string, separator: string): Iterable<CsvLine> {
  if (separator === "|") return rowsIn(text.replace(/^[-=+:| ]+$|^ *\||\| *$/gm, ""), "|");
  if (!separator.startsWith(" ")) return rowsIn(text, separator);
  const tabbed = (line: string): string =>
    (separator === " " ? line.match(WORD) ?? [] : line.trim().split(/\s{2,}/)).join("\t");
  return rowsIn(text.replace(/.+/g, tabbed), "\t");
}

/** The cells of one line. A wrong separator makes quotes look malformed, which gives no cells. */
export function trialCells(line: string, separator: string): readonly string[] {
  try {
    return [...rowsOf(line, separator)][0]?.cells ?? [];
  } catch (error) {
    if (error instanceof LineError) return [];
    throw error;
  }
}
