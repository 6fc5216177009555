/** Reads the time column of a trace, which may have a million cells in any order. */
import { inMs, type TimeUnit } from "../random/duration.ts";
import { isQuantity, markOf, numberOf, quantityOf } from "../tables/cells.ts";
import { decimalWarnings, type Evidence, type NumberCell } from "../tables/decimal_warning.ts";
import {
  DATE_ORDERS,
  type DateOrder,
  type DecimalMark,
  LineError,
} from "../tables/measurements.ts";
import type { CurveOptions } from "./curve_csv.ts";
import { hasDate, type TimeCell, timesOf } from "./curve_times.ts";

interface Times {
  /** The time of each row, in seconds from an arbitrary origin. */
  readonly seconds: readonly number[];
  /** How the times were interpreted, as the end of the sentence "Times are …". */
  readonly are: string;
}

const EPOCH_UNITS: readonly TimeUnit[] = ["s", "ms", "µs", "ns"];
const NAME_THE_UNIT = "name the column time_s, time_ms, time_us or time_ns";
const HOUR_S = 3_600;
/**
 * Splits a time into the text up to its hour, its minutes, its seconds and the rest. A fraction
 * must follow seconds: 12:30.5 is a spreadsheet's time that has lost its hour, and does not match.
 */
const WITHIN_HOUR = /^([^:]*\d):([0-5]\d)(?::([0-5]\d(?:[.,]\d+)?))?(?![\d.,:])(.*)/;

/**
 * Converts a trace's time cells to seconds. `unit` is the unit in the column's heading, if any.
 * Throws {@link LineError} for a time that is invalid or ambiguous.
 */
export function traceTimes(
  cells: readonly TimeCell[],
  unit: TimeUnit | null,
  separator: string,
  options: CurveOptions & Evidence,
): Times & { readonly warnings: readonly string[] } {
  const first = cells[0] as TimeCell;
  if (!isQuantity(first.text)) return { ...clockTimes(cells, options.dates), warnings: [] };
  const numbers = cells.map((cell) => {
    const { digits, unit } = quantityOf(cell.text) ?? refuse(cell);
    return { line: cell.line, digits, unit };
  });
  const mark = options.decimal ?? markOf(numbers, separator, "times");
  const warnings = decimalWarnings(numbers, mark, options);
  return { ...numericTimes(numbers, mark, unit), warnings };
}

function numericTimes(
  numbers: readonly (NumberCell & { readonly unit: TimeUnit | null })[],
  mark: DecimalMark,
  unit: TimeUnit | null,
): Times {
  const values = numbers.map(({ digits }) => numberOf(digits, mark));
  const epoch = EPOCH_UNITS.find((unit) => {
    const ms = inMs(1, unit);
    return values.every((value) => value * ms > Date.UTC(1990) && value * ms < Date.UTC(2100));
  });
  const usualMs = inMs(1, unit ?? epoch ?? "s");
  const seconds = numbers.map(({ line, digits, unit: own }, i) => {
    const value = values[i] as number;
    if (!Number.isFinite(value)) refuse({ line, text: digits });
    // Without a unit, a number this large is refused. As seconds it would be over three years, so
    // it is more likely a machine's uptime in ns.
    if (!(own ?? unit ?? epoch) && value >= 1e8) {
      const why = `the unit of '${digits}' is unknown, as not all times are Unix time`;
      throw new LineError(line, `${why}: ${NAME_THE_UNIT}`);
    }
    return value / (1_000 / (own === null ? usualMs : inMs(1, own)));
  });
  if (numbers.every(({ unit }) => unit !== null)) return { seconds, are: "in their own units" };
  if (unit !== null) return { seconds, are: `in ${unit}` };
  if (epoch !== undefined) return { seconds, are: `taken as Unix time in ${epoch}` };
  // Numbers in this range may be a spreadsheet's dates: days since 1900, for the years 2009 to
  // 2036.
  const mayBeDays = values.every((value) => value > 40_000 && value < 50_000);
  if (mayBeDays && !values.every(Number.isInteger)) {
    const first = numbers[0] as NumberCell;
    const why = `'${first.digits}' may be seconds or a spreadsheet's date`;
    throw new LineError(first.line, `${why}: save it as a date with its time, or ${NAME_THE_UNIT}`);
  }
  return { seconds, are: `taken as seconds (to set the unit, ${NAME_THE_UNIT})` };
}

function refuse({ line, text }: TimeCell): never {
  const forms = "write all times in one form, such as 1.5, 13:30:05 or 2024-03-01T13:30:05Z";
  throw new LineError(line, `cannot read the time '${text}': ${forms}`);
}

/**
 * Converts dates or times of day to seconds. The library Chrono is too slow to call for every row,
 * so it parses each distinct hour once, and the minutes and seconds are added here.
 */
function clockTimes(cells: readonly TimeCell[], order: DateOrder | undefined): Times {
  const hours = new Map<string, Hour>();
  const isDated = hasDate((cells[0] as TimeCell).text);
  const parts = cells.map((cell) => {
    const [, before, minutes = "0", seconds = "0", after] = WITHIN_HOUR.exec(cell.text) ?? [];
    const text = before === undefined ? cell.text : `${before}:00:00${after}`;
    if (!hours.has(text)) {
      if (hasDate(text) !== isDated || before === undefined && text.includes(":")) refuse(cell);
      const read = (order: DateOrder): number => timesOf([{ ...cell, text }], order)[0] as number;
      const starts = (order ? [order] : ordersOf(text)).map(read);
      if (starts.every(Number.isNaN)) refuse(cell);
      hours.set(text, { cell, dayFirst: starts[0] as number, monthFirst: starts.at(-1) as number });
    }
    return { hour: hours.get(text) as Hour, rest: 60 * +minutes + +seconds.replace(",", ".") };
  });
  const reading = readingOf([...hours.values()]);
  const seconds = parts.map(({ hour, rest }) => hour[reading] + rest);
  return isDated
    ? { seconds, are: "dates, in UTC unless they name a zone" }
    : overMidnight(seconds);
}

/**
 * The start of an hour in seconds, with its date read day first and month first. A reading that is
 * impossible is NaN.
 */
interface Hour {
  readonly cell: TimeCell;
  readonly dayFirst: number;
  readonly monthFirst: number;
}

function ordersOf(text: string): readonly DateOrder[] {
  return /^(\d{4}|\d+\.)/.test(text) ? ["day-first"] : DATE_ORDERS;
}

/**
 * Decides whether a trace's dates have the day or the month first, or throws {@link LineError} if
 * that is unclear. Unlike in a load curve, the order of the rows is no evidence, because a trace
 * may be unsorted.
 */
function readingOf(hours: readonly Hour[]): "dayFirst" | "monthFirst" {
  const notDayFirst = hours.find(({ dayFirst }) => Number.isNaN(dayFirst));
  const notMonthFirst = hours.find(({ monthFirst }) => Number.isNaN(monthFirst));
  if (notDayFirst) return notMonthFirst ? refuse(notDayFirst.cell) : "monthFirst";
  const shift = (hour: Hour): number => hour.dayFirst - hour.monthFirst;
  const open = hours.find((hour) => shift(hour) !== shift(hours[0] as Hour))?.cell;
  if (notMonthFirst || open === undefined) return "dayFirst";
  throw new LineError(
    open.line,
    `'${open.text}' may begin with the day or with the month`,
    "dates",
  );
}

/**
 * Adds days to times of day that cross midnight. A jump back of over 12 hours begins a new day. A
 * jump ahead of over 23 hours is a row of the previous day that was logged late.
 */
function overMidnight(times: readonly number[]): Times {
  let days = 0;
  const seconds = times.map((time, i) => {
    const stepHours = (time - (times[i - 1] ?? time)) / HOUR_S;
    if (stepHours < -12) days++;
    if (stepHours > 23 && time < 24 * HOUR_S) days--;
    return time + days * 24 * HOUR_S;
  });
  const crosses = seconds.some((time, i) => time !== times[i]);
  return { seconds, are: `clock times, hours first${crosses ? ", taken to cross midnight" : ""}` };
}
