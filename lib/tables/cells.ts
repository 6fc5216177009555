/**
 * Parses single cells of a user's table: a number with its unit, or a heading with a column's name
 * and unit.
 */
import { type TimeUnit, timeUnitNamed } from "../random/duration.ts";
import { type Leg, LEGS } from "../random/latency.ts";
import { type DecimalMark, LineError } from "./measurements.ts";

interface Quantity {
  /**
   * The number as written, with its points and commas. Which of them is the decimal mark may depend
   * on other cells.
   */
  readonly digits: string;
  readonly unit: TimeUnit | null;
}

/**
 * The most characters of a cell that are parsed, because some patterns take quadratic time. A
 * longer cell is not a number, and only its start counts as a heading.
 */
const CELL_MAX = 500;
const PLAIN = /^[+-]?(\d+[.,]?\d*|[.,]\d+)(e[+-]?\d+)?$/i;
const GROUPED = /^[+-]?[1-9]\d{0,2}([.,'’\s])\d{3}(\1\d{3})*((?!\1)[.,]\d+)?$/;
/**
 * Matches a number like 1,250 or 1.250, whose single mark may be a decimal mark or a thousands
 * separator.
 */
const AMBIGUOUS_NUMBER = /^[+-]?[1-9]\d{0,2}[.,]\d{3}$/;

/**
 * Returns a cell's number and its unit of time, or null if the cell is not a number. It also
 * accepts `'1.5` and `="1.5"`, which spreadsheets write for numbers stored as text.
 */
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
export const isAmbiguous = (digits: string): boolean => AMBIGUOUS_NUMBER.test(digits);

/** Returns the decimal mark that a number must be using, or null if the number fits both marks. */
function markShownBy(digits: string): DecimalMark | null {
  const marks = digits.match(/[.,]/g);
  if (marks === null || AMBIGUOUS_NUMBER.test(digits)) return null;
  const isGrouping = marks.length > 1 && marks[0] === marks.at(-1);
  return (marks.at(-1) === ",") !== isGrouping ? "comma" : "point";
}

/**
 * Returns the decimal mark that the numbers among these cells must be using. Returns undefined if
 * none of them shows it, or if they disagree.
 */
export function markShownIn(texts: readonly string[]): DecimalMark | undefined {
  const marks = new Set(texts.flatMap((text) => markShownBy(quantityOf(text)?.digits ?? "") ?? []));
  return marks.size === 1 ? [...marks][0] : undefined;
}

/**
 * Returns the decimal mark with which to read a column's ambiguous numbers, such as 1,250 and
 * 1.250. If the column's other numbers do not show the mark, it is guessed from the separator and
 * the kind of data. Throws {@link LineError} if neither reading is the likelier one.
 */
export function markOf(
  cells: readonly { line: number; digits: string }[],
  separator: string,
  kind: "times" | "loads",
): DecimalMark {
  const open = cells.filter(({ digits }) => AMBIGUOUS_NUMBER.test(digits));
  const ambiguous = open.find(({ digits }) => digits.includes(",")) ?? open[0];
  if (ambiguous === undefined) return "point";
  const rest = cells.map(({ digits }) => digits).filter((digits) => !AMBIGUOUS_NUMBER.test(digits));
  const shown = markShownIn(rest);
  if (shown !== undefined) return shown;
  const mark = ambiguous.digits.includes(",") ? "comma" : "point";
  // Spreadsheets separate cells with semicolons in the countries where the comma is the decimal
  // mark.
  const usual = separator === ";" ? "comma" : "point";
  // If the other numbers are like 950, the mark in 1,240 may well separate thousands.
  const mayGroup = rest.every((digits) => digits.length <= 3 && /^\d+$/.test(digits)) &&
    rest.some((digits) => digits.length === 3);
  const otherSign = mark === "comma" ? "." : ",";
  if (kind === "loads" && open.every(({ digits }) => !digits.includes(otherSign))) {
    // If every load has the form 1,240, both decimal marks give the same curve, because only ratios
    // matter.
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

/**
 * Returns the value of a written number. `usual` is the decimal mark to assume if the number fits
 * both marks.
 */
export function numberOf(digits: string, usual: DecimalMark): number {
  const grouping = (markShownBy(digits) ?? usual) === "comma" ? /[.'’\s]/g : /[,'’\s]/g;
  return Number(digits.replace(grouping, "").replace(",", "."));
}

/** Returns true for a cell that is empty or says that there is no value, such as "n/a" or "-". */
export function isMissing(cell: string): boolean {
  return /^(|[-–—]+|#?n\/?a|#(div\/0|value|ref|num)!|nan|null|none|undefined|no data|\\N)$/i.test(
    cell,
  );
}

interface Head {
  /** The words of the heading, in lower case and separated by spaces, without its unit. */
  readonly words: string;
  readonly unit: TimeUnit | null;
  readonly leg: Leg | null;
}

/** Parses a column's heading, such as `latency_us`, `W (ms)`, `rttMicros` or `Time in seconds`. */
export function headOf(given: string): Head {
  const cell = given.slice(0, CELL_MAX);
  const words: readonly string[] = cell
    // Restore a µ that a wrong encoding has garbled. Otherwise only the s would remain, and be read
    // as seconds.
    .replace(/(Âµ|Î¼|æ|\uFFFD|\?)s\b/g, "µs")
    .replace(/['’]s\b|\bus[-_ ]?(east|west|central)/gi, "")
    .replace(/([a-z]{2}|\d(?=[A-Z][a-z]))([A-Z])/g, "$1 $2")
    .match(/[\p{L}\d]+/gu) ?? [];
  const unitAt = (word: string, i: number) => {
    const unit = timeUnitNamed(word);
    const isMarked = cell.includes(`(${word})`) || cell.includes(`[${word}]`) ||
      words[i - 1] === "in";
    // Some words count as units only in brackets or after "in". Otherwise "min" is a minimum, "S" a
    // leg and "US" a country.
    if (unit === "min" || unit === "h" || word === "S" || word === "US" && !cell.includes("_")) {
      return isMarked ? unit : null;
    }
    const isLegS = word === "s" && i === 0 && words.length > 1;
    const isUnmarkedSecond = /^second$/i.test(word) && !isMarked;
    return isLegS || isUnmarkedSecond ? null : unit;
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

/**
 * Returns true if a heading has the unit ms, µs or ns. Those suggest latencies, whereas seconds
 * also occur in clocks and rates.
 */
export const hasShortUnit = (cell: string): boolean => /^.s$/.test(headOf(cell).unit ?? "");

export function namesLatency(cell: string): boolean {
  return /laten[ctz]|duration|elapsed|delay|dauer|response ?time|round ?trip|\b(rtt|lat|ping)\b/
    .test(wordsOf(cell));
}

export function namesAllLegs(cells: readonly string[]): boolean {
  const legs = cells.map((cell) => headOf(cell).leg);
  return LEGS.every((leg) => legs.includes(leg));
}

/** Returns true if the values are whole numbers that rise by one, as row numbers do. */
export function countsUp(values: readonly number[]): boolean {
  return values.length >= 3 && Number.isInteger(values[0]) &&
    values.every((value, i) => value === (values[0] as number) + i);
}
