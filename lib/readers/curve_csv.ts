/**
 * Reads a load curve from a user's table, which has either times and loads, or only evenly spaced
 * loads. The result lists the curve's points as text, so that a report or a scenario contains the
 * curve itself and needs no file.
 */
import { inMs } from "../random/duration.ts";
import { CURVE_POINTS_MAX, parseCurve } from "../random/load_curve.ts";
import {
  headOf,
  isAmbiguous,
  isQuantity,
  markOf,
  markShownIn,
  numberOf,
  quantityOf,
} from "../tables/cells.ts";
import {
  askedColumn,
  cellOf,
  type Column,
  columnsOf,
  lineOf,
  nameOf,
  numbersOf,
} from "../tables/columns.ts";
import { decimalWarnings, evidenceIn, type NumberCell } from "../tables/decimal_warning.ts";
import { checkFirstPart } from "../tables/first_part.ts";
import {
  type DateOrder,
  type DecimalMark,
  LineError,
  type SampleOptions,
} from "../tables/measurements.ts";
import { plainText, readTable, type Table } from "../tables/table.ts";
import { curveColumns, isLoadName, timeText } from "./curve_columns.ts";
import { type TimeCell, timesOf } from "./curve_times.ts";
import { type Format, formatOf } from "./latencies/formats.ts";
import { refusalOf } from "./latencies/unknown_format.ts";

/** The options with which a user resolves the ambiguities of a file. */
export interface CurveOptions extends Omit<SampleOptions, "unit" | "times"> {
  readonly dates?: DateOrder | undefined;
}

type Point = TimeCell & { readonly load: number };
type Timed = Point & { readonly time: number };
/** Decides which decimal mark the cells of a column use. */
type MarkFor = (cells: readonly NumberCell[], kind: "times" | "loads") => DecimalMark;

/**
 * Matches a line that is neither empty nor two numbers separated by a comma. If no line matches,
 * the comma is forced as the separator, because `readTable` would take it for a decimal comma.
 */
const NO_PAIR = /^(?! *([\d.]+, *[\d.]+)? *$)/m;
/**
 * Matches the part of a time that is finer than a second. Unix time has ten digits for the seconds,
 * and further ones if it is in ms, µs or ns.
 */
const BELOW_SECONDS = /(?<=:\d\d)[.,]\d+|(?<=^\d{10})((\d{3})+|[.,]\d+)$/;
/** Matches the magnitude and unit that dashboards write after a number, as in `1.24K req/s`. */
const SUFFIX =
  /(?= ?[%/\p{L}])(?<=(?:^|[,;\t|" ])[\d.]{0,20}\d) ?([kKMG]|Mil|Bil)? ?(?:%|\p{L}{0,10}\/(?:s|sec|m|min|h)|[rq]p[sm]|ops|reqs?)?(?<! )(?= ?(?:[,;\t|"]|$)|(?<=%|\/s) )/gmu;
const EXPONENTS: Readonly<Record<string, string>> = { k: "e3", m: "e6", g: "e9", b: "e9" };

/**
 * Reads the text of a file as a load curve. `about` tells the user what was read.
 *
 * Throws a {@link RangeError} with the file's name and the reason. If a {@link LineError} was its
 * `cause`, it also names the line.
 */
export function readCurveCsv(
  text: string,
  name: string,
  options: CurveOptions = {},
): { readonly curve: string; readonly about: string } {
  let unknownText = "";
  try {
    const plain = plainText(text);
    const format = formatOf(plain);
    if (format === null && options.column === undefined) {
      checkFirstPart(plain, isLoadName, (first) => {
        unknownText = withoutSuffixes(first);
        requireLoads(tableOf(unknownText));
      });
    }
    if (format === null) unknownText = withoutSuffixes(plain);
    const table = format?.table ?? tableOf(unknownText);
    if (table.firstRows.length < 2) refuseRows(lineOf(table), table.firstRows.length);
    const { times, column, notes } = columnsIn(table, format, options.column);
    const { markFor, warnings } = marksIn(table, options.decimal);
    const isLog = logsRequests(table, format, times, column);
    const { points, gaps, areSums } = pointsOf(table, times, column, isLog, markFor);
    if (points.length < 2) refuseRows(lineOf(table), points.length);
    const isEven = times.length === 0 && gaps === 0;
    const timed = isEven ? [] : timedPoints(points, times, markFor, options);
    const shape = isLog ? withQuietSeconds(timed) : inOrder(timed);
    const loads = (isEven ? points : shape).map(({ load }) => load);
    const start = shape[0]?.time ?? 0;
    const curve = isEven
      ? loads.join()
      : shape.map(({ time, load }) => `${Number((time - start).toPrecision(12))}:${load}`).join();
    parseCurve(curve);
    const source = column === null ? "the requests" : `column ${nameOf(column)}`;
    const about = [
      `Read ${loads.length} loads from ${source} of ${name},`,
      `${Math.min(...loads)} to ${Math.max(...loads)};`,
      times.length === 0
        ? "evenly spaced."
        : `times from column ${times.map(nameOf).join(" and ")}.`,
      `Format: ${format?.name ?? "a table"}.`,
      ...gaps === 0 ? [] : [`Rows without a load are left out (${gaps} of them).`],
      ...areSums ? ["Rows of the same second are added up."] : [],
      ...isLog ? ["A second without a request has the load 0."] : [],
      ...notes,
    ].join(" ");
    return { curve, about: [about, ...warnings, ...pairWarnings(table)].join("\n") };
  } catch (caught) {
    const error = caught instanceof LineError ? refusalOf(caught, unknownText, "loads") : caught;
    if (!(error instanceof LineError || error instanceof RangeError)) throw error;
    const place = error instanceof LineError ? ` at line ${error.line}` : "";
    throw new RangeError(`Cannot read curve '${name}'${place}: ${error.message}`, { cause: error });
  }
}

/**
 * Throws {@link LineError} if the first part of a large table already shows that the table holds no
 * load curve.
 */
function requireLoads(part: Table): void {
  // A column with only one or two distinct names may label series. That depends on the count of all
  // rows (see `seriesOf`), so the first part cannot decide.
  const mayBeSeries = ({ first }: Column): boolean =>
    new Set(first).size <= 2 && first.some(isLoadName);
  if (columnsOf(part).some(mayBeSeries)) return;
  const { times, column } = curveColumns(part, undefined);
  pointsOf(part, times, column, logsRequests(part, null, times, column), () => "point");
}

/**
 * Returns the function `markFor`, which decides a column's decimal mark, and the list `warnings`,
 * to which that function adds whenever it has to guess.
 */
function marksIn(table: Table, decimal: DecimalMark | undefined) {
  const evidence = evidenceIn(table, decimal);
  const warnings: string[] = [];
  const markFor: MarkFor = (cells, kind) => {
    const mark = decimal ?? markShownIn(evidence.nearby) ?? markOf(cells, table.separator, kind);
    // Only the ratios of a curve's numbers matter. If the other decimal mark would scale them all
    // by the same factor, the curve is the same, and no warning is needed.
    const scalesAlike = [".", ","].some((sign) =>
      cells.every(({ digits }) => digits === "0" || isAmbiguous(digits) && digits.includes(sign))
    );
    if (!scalesAlike) warnings.push(...decimalWarnings(cells, mark, evidence));
    return mark;
  };
  return { markFor, warnings };
}

/**
 * Warns if a table without a header has only lines like `1,200`, which may be a time and a load, or
 * one load with a thousands separator.
 */
function pairWarnings({ head, separator, firstRows }: Table): string[] {
  const [first] = firstRows;
  const areAmbiguous = firstRows.every(({ cells }) =>
    cells.length === 2 && isAmbiguous(cells.join(separator))
  );
  if (head !== null || first === undefined || !areAmbiguous) return [];
  const [time, load] = first.cells;
  const reading = `the time ${time} and the load ${Number(load)}`;
  return [
    `Warning: '${time},${load}' in line ${first.line} is read as ${reading}. ` +
    "If it is one number, write such numbers without the comma. If not, add the first line time,load.",
  ];
}

/**
 * Removes units such as `req/s` from the numbers, and turns magnitudes such as `K` into exponents.
 * A header line, recognised by a first cell without a digit, is left alone, so that a heading like
 * `95%` stays.
 */
function withoutSuffixes(text: string): string {
  const heads = /^[^\d,;\t|\n]*[,;\t|].*/.exec(text)?.[0] ?? "";
  const periods = new Set<string>();
  const exponentOf = (suffix: string, prefix = " ") => {
    const period = /(?:\/|[rq]p)([smh])/.exec(suffix)?.[1];
    if (period !== undefined) periods.add(period);
    if (periods.size > 1) {
      throw new RangeError(
        `the loads must all be for the same span of time: '${suffix.trim()}' is not`,
      );
    }
    return /^ ?m(req|op)/.test(suffix) ? "e-3" : EXPONENTS[prefix.charAt(0).toLowerCase()] ?? "";
  };
  // The text is processed line by line, because `replace` keeps all its matches in memory.
  const rest = text.slice(heads.length).replace(/.+/g, (line) => line.replace(SUFFIX, exponentOf));
  return heads + rest;
}

const tableOf = (text: string) => readTable(text, NO_PAIR.test(text) ? undefined : ",");

function refuseRows(line: number, count: number | "more"): never {
  const why = `a curve needs 2 to ${CURVE_POINTS_MAX} rows of numbers: the file has ${count}`;
  throw new LineError(line, why);
}

/**
 * Returns the columns of times and of loads. `column` is null if each row is one request, so that
 * the load is the number of rows.
 */
function columnsIn(table: Table, format: Format | null, asked: string | undefined) {
  if (format === null || format.counters || asked !== undefined) return curveColumns(table, asked);
  const clock = askedColumn(columnsOf(table), format.sentAt);
  if (clock !== undefined) return { times: [clock], column: null, notes: [] };
  if (format.read === readTable) return curveColumns(table, asked);
  throw new LineError(1, `this output of ${format.name} has latencies, not loads over time`);
}

/**
 * Returns true if the table logs single requests, one in each row. A second without a row then had
 * no requests.
 */
function logsRequests(table: Table, format: Format | null, times: Column[], column: Column | null) {
  if (column === null || format?.counters?.test(column.series?.name ?? "")) return true;
  const seconds = table.firstRows.map(({ cells }) =>
    timeText(cells, times).replace(BELOW_SECONDS, "")
  );
  return times.length > 0 && column.first.length > 5 &&
    numbersOf(column).every((load) => load === 1) &&
    new Set(seconds).size < seconds.length;
}

/**
 * Returns a point for each row that has a load, adding up rows of the same second where needed. In
 * a table without times, a row's position serves as its time.
 */
function pointsOf(
  table: Table,
  times: readonly Column[],
  column: Column | null,
  isLog: boolean,
  markFor: MarkFor,
) {
  // Some tables have several rows for one second: k6 writes a row for each request, and a metric
  // may have a row for each host.
  const addsUp = isLog || column?.series !== undefined && times.length > 0;
  const groups = new Map<string | number, (TimeCell & { load: string; digits: string })[]>();
  // In `seconds.csv` of `dynamo load`, the last row counts the requests of only a part of a second.
  const isShort = (cells: readonly string[]): boolean =>
    table.head?.cells.slice(0, 2).join() === "atSeconds,seconds" &&
    /^0[.,]/.test(cells[1] ?? "");
  let rows = 0;
  let gaps = 0;
  table.scan((row) => {
    const { line, cells } = row;
    // Skip a first row without any digit: it holds the units of the header, and is not data.
    if (line === table.firstRows[0]?.line && table.head && !/\p{N}/u.test(cells.join())) return;
    if (column?.series && cells[column.series.index] !== column.series.name) return;
    const time = times.length === 0 ? `${rows}` : timeText(cells, times);
    const load = column === null ? "1" : cellOf(table, row, column);
    rows++;
    if (load === null || isShort(cells)) {
      gaps++;
      return;
    }
    const text = addsUp
      ? time.replace(column ? BELOW_SECONDS : /\.\d+$|(?<=^\d{10})\d+$/, "")
      : time;
    const key = addsUp ? text : rows;
    const { digits = "NaN", unit = null } = quantityOf(load) ?? {};
    if (!groups.has(key)) groups.set(key, []);
    groups.get(key)?.push({ line, text, load, digits: unit ? "NaN" : digits });
    if (groups.size > CURVE_POINTS_MAX) refuseRows(line, "more");
  });
  const mark = markFor([...groups.values()].flat(), "loads");
  const points = [...groups.values()].map((cells) => ({
    ...cells[0] as TimeCell,
    load: cells.reduce((sum, { line, load, digits }) => {
      const value = numberOf(digits, mark);
      if (value >= 0 && value < Infinity) return sum + value;
      throw new LineError(line, `'${load}' is not a load: it must be a number, 0 or more`);
    }, 0),
  }));
  return { points, gaps, areSums: points.length < rows - gaps };
}

/**
 * Returns the points with their times in seconds. A number without a unit counts as seconds, which
 * is safe because only the ratios of times matter.
 */
function timedPoints(
  points: readonly Point[],
  [column]: readonly Column[],
  markFor: MarkFor,
  options: CurveOptions,
): Timed[] {
  const areDays = points.every(({ text }) => /^20\d\d(0[1-9]|1[0-2])[0-3]\d$/.test(text));
  const isNumber = ({ text }: TimeCell) => isQuantity(text) && !areDays;
  const cells = points.map((point) => ({
    ...point,
    digits: "NaN",
    unit: null,
    ...quantityOf(point.text),
  }));
  const mark = markFor(cells, "times");
  const usual = headOf(column?.head ?? "").unit ?? "s";
  const dates = points.every(isNumber) ? [] : timesOf(points, options.dates);
  return cells.map(({ line, text, load, digits, unit }, i) => {
    const time = isNumber({ line, text })
      ? inMs(numberOf(digits, mark), unit ?? usual) / 1_000
      : dates[i] ?? NaN;
    if (Number.isFinite(time)) return { line, text, load, time };
    throw new LineError(line, `'${text}' is not a time: write 90, 90 s, 13:30 or 2024-03-01 13:30`);
  });
}

/**
 * Returns the points oldest first, reversing a table that lists the newest first. If the times are
 * in neither order, it throws {@link LineError}.
 */
function inOrder(points: readonly Timed[]): readonly Timed[] {
  if (points.every(({ time }, i) => time < (points[i - 1]?.time ?? Infinity))) {
    return points.toReversed();
  }
  const back = points.findIndex(({ time }, i) => time < (points[i - 1]?.time ?? time));
  if (back === -1) return points;
  const before = points[back - 1] as TimeCell;
  const { line, text } = points[back] as TimeCell;
  throw new LineError(line, `the times must be in order: '${text}' follows '${before.text}'`);
}

/**
 * Sorts the seconds of a request log, and inserts the load 0 at both ends of each pause. Sorting is
 * needed because tools log a request when it ends.
 */
function withQuietSeconds(points: readonly Timed[]): Timed[] {
  return points.toSorted((a, b) => a.time - b.time).flatMap((point, i, sorted) => {
    const from = point.time + 1;
    const to = (sorted[i + 1]?.time ?? 0) - 1;
    const quiet = from > to ? [] : [...new Set([from, to])];
    return [point, ...quiet.map((time) => ({ ...point, time, load: 0 }))];
  });
}
