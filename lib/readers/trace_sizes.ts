/** Reads the column of a trace that holds the sizes of the written values. */
import { isAmbiguous, isMissing, numberOf, quantityOf } from "../tables/cells.ts";
import { decimalWarnings, type Evidence } from "../tables/decimal_warning.ts";
import { type DecimalMark, LineError } from "../tables/measurements.ts";

/**
 * Returns the decimal mark to assume for a size. Sizes are whole numbers, so the mark in 1,024 or
 * 1.024 is taken to separate thousands.
 */
const usualMark = (digits = ""): DecimalMark => digits.includes(".") ? "comma" : "point";

/**
 * Returns the size in bytes of each row that has one. Throws {@link LineError} for a cell that is
 * not a size.
 */
export function traceSizes(
  rows: readonly { readonly line: number; readonly size: string }[],
  evidence: Evidence,
): { sizes: number[]; warnings: string[] } {
  const cells = rows.filter(({ size }) => !isMissing(size)).map(({ line, size }) => {
    const digits = quantityOf(size)?.digits ?? "NaN";
    const bytes = /^\d+$/.test(digits) ? Number(digits) : numberOf(digits, usualMark(digits));
    if (bytes >= 0) return { line, digits, bytes };
    throw new LineError(line, `'${size}' is not a size: write a number of bytes, such as 512`);
  });
  const open = cells.filter(({ digits }) => isAmbiguous(digits));
  // The assumption of whole sizes cannot decide two cases: 64.000 is whole in both readings, and a
  // size like 12.5 shows that sizes need not be whole.
  const isInDoubt = open.every(({ digits }) => digits.endsWith("000")) ||
    cells.some(({ bytes }) => !Number.isInteger(bytes));
  const given = isInDoubt ? evidence.decimal : undefined;
  return {
    sizes: cells.map(({ digits, bytes }) => given ? numberOf(digits, given) : bytes),
    warnings: isInDoubt ? decimalWarnings(cells, usualMark(open[0]?.digits), evidence) : [],
  };
}
