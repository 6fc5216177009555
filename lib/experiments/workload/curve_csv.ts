/**
 * A load curve from a table: times and loads, or evenly spaced loads alone. The result is the text of
 * its points, so a report or a scenario holds the curve itself and needs no file.
 */
import { inMs } from "../../random/duration.ts";
import { CURVE_POINTS_MAX, parseCurve } from "../../random/load_curve.ts";
import { readCsv } from "../report/csv.ts";
import {
  headOf,
  isMissing,
  isQuantity,
  markShownBy,
  numberOf,
  quantityOf,
} from "../wars/samples/cells.ts";
import { type Column, listOf, nameOf } from "../wars/samples/columns.ts";
import { type DateOrder, LineError, type SampleOptions } from "../wars/samples/measurements.ts";
import { markOf, requireHeads } from "../wars/samples/table_samples.ts";
import { plainText, readTable, type Table } from "../wars/samples/table.ts";
import { asTableText } from "../wars/samples/tool_tables.ts";
import { columnsIn, metricOf, timeText } from "./curve_columns.ts";
import { type TimeCell, timesOf } from "./curve_times.ts";

/** What the user says where a file is ambiguous. */
export interface CurveOptions extends Omit<SampleOptions, "unit"> {
  readonly dates?: DateOrder | undefined;
}

type Point = TimeCell & { readonly load: number };

/** Lines of two numbers and no heads, which the reader of latencies takes for decimal commas. */
const PAIR = /^([\d.]+, *[\d.]+)?$/;
/** What dashboards write after a number, as in `1.24K req/s`. */
const SUFFIX =
  /(?<=(?:^|[,;\t|" ])[\d.]{0,20}\d) ?([kKMG]|Mil|Bil)? ?(?:%|\p{L}{0,10}\/(?:s|sec|m|min|h)|[rq]p[sm]|ops|reqs?)?(?<! )(?= ?(?:[,;\t|"]|$)|(?<=%|\/s) )/gmu;
const EXPONENTS: Readonly<Record<string, string>> = { k: "e3", m: "e6", g: "e9", b: "e9" };

/**
 * `about` says what was read. Throws {@link RangeError} with the file, the line and the cause; its
 * `cause` is the {@link LineError}, if there is one.
 */
export function readCurveCsv(
  text: string,
  name: string,
  options: CurveOptions = {},
): { readonly curve: string; readonly about: string } {
  try {
    const all = tableOf(asTableText(plainText(text)));
    const metric = metricOf(all, options.column);
    const table = metric?.table ?? all;
    const { times, load, rivals } = columnsIn(table, metric?.name ?? options.column);
    options = { ...options, decimal: options.decimal ?? markShownIn(table) };
    const given = pointsOf(table, times, load, options);
    const gaps = table.rows.length - given.length;
    const points = metric === null ? given : addedUp(given);
    requireRows(points.length, all);
    const loads = points.map(({ load }) => load);
    const curve = (times.length === 0 && gaps === 0 ? loads : timed(points, times, all, options))
      .join();
    parseCurve(curve);
    const about = [
      `Read ${loads.length} loads from column ${nameOf(load)} of ${name},`,
      `${Math.min(...loads)} to ${Math.max(...loads)};`,
      times.length === 0
        ? "evenly spaced."
        : `times from column ${times.map(nameOf).join(" and ")}.`,
      ...gaps === 0 ? [] : [`Rows without a load are left out (${gaps} of them).`],
      ...points.length === given.length ? [] : ["Rows with the same time are added up."],
      ...rivals.length === 0 ? [] : [
        `Warning: the loads may also be in ${listOf(rivals.map(nameOf))}. Choose with --column.`,
      ],
    ].join(" ");
    return { curve, about };
  } catch (error) {
    if (!(error instanceof LineError || error instanceof RangeError)) throw error;
    const place = error instanceof LineError ? ` at line ${error.line}` : "";
    throw new RangeError(`Cannot read curve '${name}'${place}: ${error.message}`, { cause: error });
  }
}

/** Heads such as `95%` stay. A line of heads is known by a first cell without a digit. */
function withoutSuffixes(text: string): string {
  const heads = /^[^\d,;\t|\n]*[,;\t|].*/.exec(text)?.[0] ?? "";
  const periods = new Set<string>();
  const rest = text.slice(heads.length).replace(SUFFIX, (suffix, prefix = " ") => {
    const period = /(?:\/|[rq]p)([smh])/.exec(suffix)?.[1];
    if (period !== undefined && periods.add(period).size > 1) {
      throw new RangeError(
        `the loads must all be for the same span of time: '${suffix.trim()}' is not`,
      );
    }
    return /^ ?m(req|op)/.test(suffix) ? "e-3" : EXPONENTS[prefix[0].toLowerCase()] ?? "";
  });
  return heads + rest;
}

function tableOf(given: string): Table {
  const text = withoutSuffixes(given);
  const table: Table = text.split("\n").every((line) => PAIR.test(line.trim()))
    ? { separator: ",", titles: [], head: null, rows: readCsv(text, ","), rowsLeftOut: 0 }
    : readTable(text);
  // A row of units looks like data.
  const rows = table.rows.filter(({ cells }, i) =>
    i > 0 || table.head === null || /\p{N}/u.test(cells.join())
  );
  if (rows.length < 2) requireRows(rows.length, table);
  requireHeads(table);
  return { ...table, rows };
}

function requireRows(count: number, { head, rows }: Table): void {
  if (count >= 2 && count <= CURVE_POINTS_MAX) return;
  throw new LineError(
    (rows.at(-1) ?? head)?.line ?? 1,
    `a curve needs 2 to ${CURVE_POINTS_MAX} rows of numbers: the file has ${count}`,
  );
}

/** The rows that have a load. Without times, a row's place is its time. */
function pointsOf(
  table: Table,
  times: readonly Column[],
  load: Column,
  { decimal }: CurveOptions,
): Point[] {
  const cells = table.rows.flatMap(({ line, cells }, i) => {
    const text = cells[load.index] ?? "";
    const quantity = quantityOf(text);
    const time = times.length === 0 ? `${i}` : timeText(cells, times);
    return isMissing(text)
      ? []
      : [{ line, text, time, digits: quantity?.unit === null ? quantity.digits : "NaN" }];
  });
  const mark = decimal ?? groupingOf(table, cells) ?? markOf(table, cells, [load]);
  return cells.map(({ line, text, time, digits }) => {
    const load = numberOf(digits, mark);
    if (load >= 0 && load < Infinity) return { line, text: time, load };
    throw new LineError(line, `'${text}' is not a load: it must be a number, 0 or more`);
  });
}

/** One point for each second: k6 writes a row for each request, and a metric may have one for each host. */
function addedUp(points: readonly Point[]): Point[] {
  const sums = new Map<string, Point>();
  for (const { line, text: time, load } of points) {
    // Unix time has ten digits, and further ones if it is in ms, µs or ns.
    const text = time.replace(/(?<=:\d\d)\.\d+|(?<=^\d{10})(\d{3})+$/, "");
    sums.set(text, { line, text, load: load + (sums.get(text)?.load ?? 0) });
  }
  return [...sums.values()];
}

/** The decimal mark, if the numbers of all columns show just one. */
function markShownIn({ rows }: Table) {
  const cells = rows.slice(0, CURVE_POINTS_MAX).flatMap(({ cells }) => cells);
  const marks = new Set(cells.flatMap((cell) => markShownBy(quantityOf(cell)?.digits ?? "") ?? []));
  return marks.size === 1 ? [...marks][0] : undefined;
}

/**
 * Beside 950, the mark in 1,240 separates thousands. If all numbers are like 1,240, either reading gives
 * the same curve. A point is a decimal point, unless semicolons separate the columns.
 */
function groupingOf({ separator }: Table, cells: readonly (TimeCell & { digits: string })[]) {
  const numbers = cells.map(({ digits }) => digits);
  const marks = new Set(
    numbers.flatMap((digits) => /^[1-9]\d{0,2}([.,])\d{3}$/.exec(digits)?.[1] ?? []),
  );
  const rest = numbers.filter((digits) => !/^[1-9]\d{0,2}[.,]\d{3}$/.test(digits));
  const isGrouped = marks.size === 1 && rest.every((digits) => /^\d{1,3}$/.test(digits)) &&
    (rest.length === 0 || rest.some((digits) => digits.length === 3));
  const hasPoints = marks.has(".") && separator === ";";
  if (isGrouped) return hasPoints && rest.length > 0 ? "comma" : "point";
  const doubtful = cells.find(({ digits }) => digits.includes("."));
  if (!hasPoints || doubtful === undefined || rest.some((digits) => /[.,]/.test(digits))) {
    return null;
  }
  const why = `the point in '${doubtful.text}' may be a decimal mark or a thousands separator`;
  throw new LineError(doubtful.line, why, "decimal");
}

/** The points as `time:load`, oldest first. A plain number counts as seconds: only ratios matter. */
function timed(
  points: readonly Point[],
  [column]: readonly Column[],
  table: Table,
  options: CurveOptions,
): string[] {
  const areDays = points.every(({ text }) => /^20\d\d(0[1-9]|1[0-2])[0-3]\d$/.test(text));
  const isNumber = ({ text }: TimeCell) => isQuantity(text) && !areDays;
  const cells = points.map((point) => ({
    ...point,
    digits: "NaN",
    unit: null,
    ...quantityOf(point.text),
  }));
  const mark = options.decimal ?? markOf(table, cells, column ? [column] : []);
  const usual = headOf(column?.head ?? "").unit ?? "s";
  const dates = points.every(isNumber) ? [] : timesOf(points, options.dates);
  const times = cells.map(({ line, text, digits, unit }, i) => {
    const time = isNumber({ line, text })
      ? inMs(numberOf(digits, mark), unit ?? usual) / 1_000
      : dates[i];
    if (Number.isFinite(time)) return time as number;
    throw new LineError(line, `'${text}' is not a time: write 90, 90 s, 13:30 or 2024-03-01 13:30`);
  });
  const isNewestFirst = times.every((time, i) => i === 0 || time < (times[i - 1] as number));
  const back = times.findIndex((time, i) => time < (times[i - 1] ?? time));
  if (back !== -1 && !isNewestFirst) {
    const [before, { line, text }] = [points[back - 1] as TimeCell, points[back] as TimeCell];
    throw new LineError(line, `the times must be in order: '${text}' follows '${before.text}'`);
  }
  const start = Math.min(...times);
  const texts = times.map((time, i) =>
    `${Number((time - start).toPrecision(12))}:${points[i]?.load}`
  );
  return isNewestFirst ? texts.toReversed() : texts;
}
