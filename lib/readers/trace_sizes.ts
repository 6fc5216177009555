/** The column of a trace that has the sizes of the written values. */
import { isAmbiguous, isMissing, numberOf, quantityOf } from "../tables/cells.ts";
import { decimalWarnings, type Evidence } from "../tables/decimal_warning.ts";
import { type DecimalMark, LineError } from "../tables/measurements.ts";

/** Sizes are whole, so a mark before three digits is taken to separate thousands. */
const usualMark = (digits = ""): DecimalMark => digits.includes(".") ? "comma" : "point";

/** The sizes in bytes, of the rows that have one. Throws {@link LineError}. */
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
  // 64.000 is whole by both readings, and beside 12.5 a size need not be whole.
  const isInDoubt = open.every(({ digits }) => digits.endsWith("000")) ||
    cells.some(({ bytes }) => !Number.isInteger(bytes));
  const given = isInDoubt ? evidence.decimal : undefined;
  return {
    sizes: cells.map(({ digits, bytes }) => given ? numberOf(digits, given) : bytes),
    warnings: isInDoubt ? decimalWarnings(cells, usualMark(open[0]?.digits), evidence) : [],
  };
}
