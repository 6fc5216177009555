/**
 * The warning for an ambiguous number: `1.200` may mean 1.2 or 1200. A reader that has to guess
 * tells the user with this warning.
 */
import { isAmbiguous, markShownIn, numberOf } from "./cells.ts";
import type { DecimalMark } from "./measurements.ts";
import type { Table } from "./table.ts";

export interface NumberCell {
  readonly line: number;
  readonly digits: string;
}

/** The clues to a file's decimal mark, apart from the numbers that are being read. */
export interface Evidence {
  /** The decimal mark that the user has stated, if any. */
  readonly decimal?: DecimalMark | undefined;
  /** The cells of the file's first rows, from all columns. */
  readonly nearby: readonly string[];
  /**
   * True if the file's format suggests decimal points, for example because commas separate its
   * cells.
   */
  readonly impliesPoint: boolean;
}

export function evidenceIn(table: Table, decimal: DecimalMark | undefined): Evidence {
  const nearby = table.firstRows.flatMap(({ cells }) => cells);
  return { decimal, nearby, impliesPoint: table.impliesPoint };
}

/**
 * Matches an IPv4 address. It could pass for a number with groups of thousands, so it is no
 * evidence for the decimal mark.
 */
const ADDRESS = /^\d+(\.\d+){3}$/;

/**
 * Returns one warning if some cells are ambiguous and the decimal mark `mark` was only a guess.
 * Returns none if that mark is certain.
 */
export function decimalWarnings(
  cells: readonly NumberCell[],
  mark: DecimalMark,
  { decimal, nearby, impliesPoint }: Evidence,
): string[] {
  const open = cells.filter(({ digits }) => isAmbiguous(digits));
  if (open[0] === undefined || decimal !== undefined) return [];
  const hasComma = cells.some(({ digits }) => digits.includes(","));
  const shown = markShownIn(cells.map(({ digits }) => digits)) ??
    markShownIn(nearby.filter((cell) => !ADDRESS.test(cell))) ??
    (impliesPoint && !hasComma ? "point" : undefined);
  if (shown === mark) return [];
  const { line, digits } = open[0];
  const other = mark === "point" ? "comma" : "point";
  const meant = numberOf(digits, other);
  // Suggest a spelling that is unambiguous: no separator for a large number, or a fourth decimal,
  // which cannot be a group of thousands.
  const clear = meant >= 1_000 ? meant : `${digits}0`;
  return [
    `Warning: '${digits}' in line ${line} is read as ${numberOf(digits, mark)}. ` +
    `If it means ${meant}, write all such numbers like ${clear}, ` +
    `or run the command with --decimal ${other}.`,
  ];
}
