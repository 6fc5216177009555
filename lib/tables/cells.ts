/** What a single cell says: a number with its unit, or the name and unit of a column. */
import { type TimeUnit, timeUnitNamed } from "../random/duration.ts";
import { type Leg, LEGS } from "../random/latency.ts";
import { type DecimalMark, LineError } from "./measurements.ts";

interface Quantity {
  /** With its points and commas, whose meaning depends on the other cells. */
  readonly digits: string;
  readonly unit: TimeUnit | null;
}

/** A longer cell is no number, and only its start is a head. Some patterns take quadratic time. */
const CELL_MAX = 500;
const PLAIN = /^[+-]?(\d+[.,]?\d*|[.,]\d+)(e[+-]?\d+)?$/i;
const GROUPED = /^[+-]?[1-9]\d{0,2}([.,'’\s])\d{3}(\1\d{3})*((?!\1)[.,]\d+)?$/;
/** One mark before three digits: a decimal mark, or a thousands separator. */
const EITHER = /^[+-]?[1-9]\d{0,2}[.,]\d{3}$/;

/** Null if the cell is not a number. Spreadsheets write `'1.5` and `="1.5"` for numbers as text. */
export function quantityOf(cell: string): Quantity | null {
  if (cell.length > CELL_MAX) return null;
  if (PLAIN.test(cell)) return { digits: cell, unit: null };
  const bare = cell.replace(/^=?["']|["']$/g, "").replace("−", "-");
  const [, digits = "", name = ""] = /^(.*\d)\s*(\p{L}*)$/u.exec(bare) ?? [];
  if (!PLAIN.test(digits) && !GROUPED.test(digits)) return null;
  const unit = name === "" ? null : timeUnitNamed(name);
  return name !== "" && unit === null ? null : { digits, unit };
}

export const isQuantity = (cell: string): boolean => quantityOf(cell) !== null;
export const isAmbiguous = (digits: string): boolean => EITHER.test(digits);

/** The decimal mark that these digits prove; null if they fit both. */
function markShownBy(digits: string): DecimalMark | null {
  const marks = digits.match(/[.,]/g);
  if (marks === null || EITHER.test(digits)) return null;
  const isGrouping = marks.length > 1 && marks[0] === marks.at(-1);
  return (marks.at(-1) === ",") !== isGrouping ? "comma" : "point";
}

/** The decimal mark, if the numbers among these cells show just one. */
export function markShownIn(texts: readonly string[]): DecimalMark | undefined {
  const marks = new Set(texts.flatMap((text) => markShownBy(quantityOf(text)?.digits ?? "") ?? []));
  return marks.size === 1 ? [...marks][0] : undefined;
}

/** The decimal mark for numbers such as 1,250 and 1.250. Throws {@link LineError} if it is unclear. */
export function markOf(
  cells: readonly { line: number; digits: string }[],
  separator: string,
  kind: "times" | "loads",
): DecimalMark {
  const open = cells.filter(({ digits }) => EITHER.test(digits));
  const ambiguous = open.find(({ digits }) => digits.includes(",")) ?? open[0];
  if (ambiguous === undefined) return "point";
  const rest = cells.map(({ digits }) => digits).filter((digits) => !EITHER.test(digits));
  const shown = markShownIn(rest);
  if (shown !== undefined) return shown;
  const mark = ambiguous.digits.includes(",") ? "comma" : "point";
  // Spreadsheets separate with semicolons where the comma is the decimal mark.
  const usual = separator === ";" ? "comma" : "point";
  // Beside 950, the mark in 1,240 may well separate thousands.
  const mayGroup = rest.every((digits) => digits.length <= 3 && /^\d+$/.test(digits)) &&
    rest.some((digits) => digits.length === 3);
  if (
    kind === "loads" && open.every(({ digits }) => !digits.includes(mark === "comma" ? "." : ","))
  ) {
    // If all loads are like 1,240, either reading gives the same curve.
    if (rest.length === 0) return "point";
    if (mayGroup && mark === "comma") return "point";
    if (mayGroup && usual === "comma") return "comma";
  }
  const isPlain = mark === usual || mark === "point" && kind === "times";
  const mayBeThousands = mayGroup && separator !== "," &&
    open.some(({ digits }) => digits.length === 5);
  if (isPlain && !mayBeThousands) return mark;
  const why = `the ${mark} in '${ambiguous.digits}' may be a decimal mark or a thousands separator`;
  throw new LineError(ambiguous.line, why, "decimal");
}

/** The value of the digits. `usual` decides where they fit both marks. */
export function numberOf(digits: string, usual: DecimalMark): number {
  const grouping = (markShownBy(digits) ?? usual) === "comma" ? /[.'’\s]/g : /[,'’\s]/g;
  return Number(digits.replace(grouping, "").replace(",", "."));
}

/** True for a cell that says that there is no value. */
export function isMissing(cell: string): boolean {
  return /^(|[-–—]+|#?n\/?a|#(div\/0|value|ref|num)!|nan|null|none|undefined|no data|\\N)$/i.test(
    cell,
  );
}

interface Head {
  /** In lower case, without the unit, separated by spaces. */
  readonly words: string;
  readonly unit: TimeUnit | null;
  readonly leg: Leg | null;
}

/** Reads heads such as `latency_us`, `W (ms)`, `rttMicros` and `Time in seconds`. */
export function headOf(given: string): Head {
  const cell = given.slice(0, CELL_MAX);
  const words: readonly string[] = cell
    // A wrong encoding turns µ into one of these, which would leave an s for seconds.
    .replace(/(Âµ|Î¼|æ|\uFFFD|\?)s\b/g, "µs")
    .replace(/['’]s\b|\bus[-_ ]?(east|west|central)/gi, "")
    .replace(/([a-z]{2})([A-Z])/g, "$1 $2")
    .match(/[\p{L}\d]+/gu) ?? [];
  const unitAt = (word: string, i: number) => {
    const unit = timeUnitNamed(word);
    const isMarked = cell.includes(`(${word})`) || cell.includes(`[${word}]`) ||
      words[i - 1] === "in";
    // Unless they are marked as units, "min" is a minimum, "S" a leg and "US" a country.
    if (unit === "min" || unit === "h" || word === "S" || word === "US" && !cell.includes("_")) {
      return isMarked ? unit : null;
    }
    return word === "s" && i === 0 && words.length > 1 || /^second$/i.test(word) && !isMarked
      ? null
      : unit;
  };
  const at = words.findLastIndex((word, i) => unitAt(word, i) !== null);
  const rest = words.filter((_, i) => i !== at).map((word) => word.toLowerCase());
  const name = cell === "s" ? "s" : rest.filter((word) => !/^(latency|in)$/.test(word)).join();
  return {
    words: rest.join(" "),
    unit: at === -1 ? null : timeUnitNamed(words[at] as string),
    leg: LEGS.find((leg) => leg.toLowerCase() === name) ?? null,
  };
}

export const wordsOf = (cell: string): string => headOf(cell).words;

/** True for a head in ms, µs or ns. Seconds also occur in clocks and rates. */
export const hasShortUnit = (cell: string): boolean => /^.s$/.test(headOf(cell).unit ?? "");

export function namesLatency(cell: string): boolean {
  return /laten[ctz]|duration|elapsed|delay|dauer|response ?time|round ?trip|\b(rtt|lat|ping)\b/
    .test(wordsOf(cell));
}

export function namesAllLegs(cells: readonly string[]): boolean {
  const legs = cells.map((cell) => headOf(cell).leg);
  return LEGS.every((leg) => legs.includes(leg));
}

/** True for whole numbers that rise by one, as row numbers do. */
export function countsUp(values: readonly number[]): boolean {
  return values.length >= 3 && Number.isInteger(values[0]) &&
    values.every((value, i) => value === (values[0] as number) + i);
}
