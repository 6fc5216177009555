/** `1.200` may be 1.2 or 1200. A reader that has to guess says so with this warning. */
import { isAmbiguous, markShownIn, numberOf } from "./cells.ts";
import type { DecimalMark } from "./measurements.ts";
import type { Table } from "./table.ts";

export interface NumberCell {
  readonly line: number;
  readonly digits: string;
}

/** What may settle the decimal mark, apart from the numbers that are read. */
export interface Evidence {
  /** The mark that the user gave. */
  readonly decimal?: DecimalMark | undefined;
  /** The cells of the first rows, in any column. */
  readonly nearby: readonly string[];
  /** True if the file's form calls for decimal points, as commas between cells do. */
  readonly impliesPoint: boolean;
}

export function evidenceIn(table: Table, decimal: DecimalMark | undefined): Evidence {
  const nearby = table.firstRows.flatMap(({ cells }) => cells);
  return { decimal, nearby, impliesPoint: table.impliesPoint };
}

/** An IP address may look like a number with groups of thousands. */
const ADDRESS = /^\d+(\.\d+){3}$/;

/** One warning for cells that were read with `mark`, or none if that mark is certain. */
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
  // A fourth decimal cannot be taken for a group of thousands.
  const clear = meant >= 1_000 ? meant : `${digits}0`;
  return [
    `Warning: '${digits}' in line ${line} is read as ${numberOf(digits, mark)}. ` +
    `If it means ${meant}, write all such numbers like ${clear}, ` +
    `or run the command with --decimal ${other}.`,
  ];
}
