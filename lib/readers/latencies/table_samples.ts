/**
 * Extracts the latencies from a table and converts them to ms. Cells may be empty, so columns may
 * differ in length.
 */
import { inMs, type TimeUnit, timeUnitNamed } from "../../random/duration.ts";
import { LATENCY_MS_MAX } from "../../random/latency.ts";
import { hasShortUnit, headOf, markOf, numberOf, quantityOf } from "../../tables/cells.ts";
import {
  askedColumn,
  cellOf,
  type Column,
  columnsOf,
  lineOf,
  nameOf,
} from "../../tables/columns.ts";
import { decimalWarnings, evidenceIn, type NumberCell } from "../../tables/decimal_warning.ts";
import {
  type DecimalMark,
  LineError,
  type Measurements,
  type SampleOptions,
} from "../../tables/measurements.ts";
import { fromPercentiles, shareOf, spansTail } from "../../tables/percentiles.ts";
import type { Table } from "../../tables/table.ts";
import type { Format } from "./formats.ts";
import { labelColumn, latencyColumns } from "./latency_columns.ts";

interface Cell {
  readonly line: number;
  readonly text: string;
  /** The text of the cell to the right, which may hold this cell's unit. */
  readonly next: string;
  /** The name of the row's statistic, such as "p99", in a table of percentiles. */
  readonly label: string;
}

const ABOUT_LATENCIES = /\b(times|latenc|response time|rtt|values|unit|results|measurements)/i;
const ABOUT_CLOCKS = /since|every|interval|stamp|epoch|start|\brun/i;
/**
 * The column and value with which JMeter marks a failed request. They are also honoured in a table
 * of no known format, which may be an excerpt of JMeter's columns.
 */
const FAILED = { success: /^false$/i };

/**
 * Returns the latencies in a table. `format` is null if no known tool wrote the table. Throws
 * {@link LineError} for a cell or a column that cannot be read.
 */
export function tableSamples(
  table: Table,
  format: Format | null,
  options: SampleOptions,
): Measurements {
  const line = lineOf(table);
  if (!table.firstRows[0]) throw new LineError(line, "the file has no latency below this line");
  const { chosen, notes } = latencyColumns(table, format, options.column);
  const all = columnsOf(table);
  const columns = [...new Set(chosen.values())];
  const label = labelColumn(all, columns[0]);
  const { cells, failed, rowsLeftOut, hasMore } = collect(table, columns, label, format);
  const quantities = cells.map(quantitiesOf);
  const { mark, warnings } = markIn(quantities.flat(), table, format, options);
  const units = new Set<TimeUnit>();
  const allNotes = new Set(notes);
  const ms = columns.map((column, i) => {
    const own = quantities[i] ?? [];
    if (own.length === 0) {
      const why = failed > 0 ? `: all ${failed} requests failed` : "";
      throw new LineError(line, `column ${nameOf(column)} must have at least one latency${why}`);
    }
    const stated = statedUnit(column, columns) ?? format?.unit;
    const isOpen = own.some(({ unit }) => unit === null);
    const usual = options.unit ?? stated ?? (isOpen ? unitAbove(table) : undefined);
    if (stated !== undefined && usual !== stated) {
      allNotes.add(
        `The file says ${stated} for column ${nameOf(column)}, but ${usual} was asked for.`,
      );
    }
    const other = own.find(({ unit }) => unit !== null && unit !== "ms")?.unit;
    const values = own.map(({ line, text, digits, unit: ownUnit }) => {
      const value = numberOf(digits, mark);
      const unit = ownUnit ?? usual;
      if (unit !== undefined) units.add(unit);
      else if (value !== 0 && other) {
        throw new LineError(line, `'${text}' has no unit, but others are in ${other}`, "unit");
      }
      const ms = inMs(value, unit ?? "ms");
      if (ms < 0) refuseCell(line, text);
      if (ms <= LATENCY_MS_MAX) return ms;
      throw new LineError(line, `'${text}' is longer than a day in ${unit ?? "ms"}`, "unit");
    });
    return label === undefined ? values : distributionOf(own, values, label);
  });
  if (failed > 0) allNotes.add(`Failed requests are left out (${failed} of them).`);
  if (hasMore) allNotes.add("The file has several tables of percentiles: only the first is read.");
  if (label) allNotes.add("Latencies between and below the percentiles are interpolated.");
  if (format?.note) allNotes.add(format.note);
  return {
    format: format?.name ?? (label === undefined ? "a table" : "a table of percentiles"),
    kind: format?.kind ?? (label === undefined ? "latencies" : "percentiles"),
    ms: new Map([...chosen].map(([leg, column]) => [leg, ms[columns.indexOf(column)] ?? []])),
    count: cells.reduce((sum, column) => sum + column.length, 0),
    units: [...units],
    columns: columns.filter(({ head }) => head !== "" || all.length > 1).map(nameOf),
    rowsLeftOut,
    notes: [...allNotes, ...warnings],
  };
}

function markIn(
  numbers: readonly NumberCell[],
  table: Table,
  format: Format | null,
  { decimal }: SampleOptions,
): { mark: DecimalMark; warnings: string[] } {
  const comma = numbers.some(({ digits }) => digits.includes(",")) && format?.decimalComma;
  if (comma === "known") return { mark: "comma", warnings: [] };
  const mark = decimal ?? (comma ? "comma" : markOf(numbers, table.separator, "times"));
  return { mark, warnings: decimalWarnings(numbers, mark, evidenceIn(table, decimal)) };
}

/**
 * Scans the table once, and returns the cells of the given columns. Rows of failed requests are
 * counted and left out.
 */
function collect(
  table: Table,
  columns: readonly Column[],
  label: Column | undefined,
  format: Format | null,
) {
  const marks = Object.entries(format?.failed ?? FAILED).map(([name, mark]) => (
    { index: askedColumn(columnsOf(table), name)?.index ?? Number(name) - 1, mark }
  ));
  const found = columns.map((): Cell[] => []);
  const ended = new Set<Column>();
  let failed = 0;
  let unused = 0;
  const skipped = table.scan((row) => {
    const { line, cells } = row;
    const name = cells[label?.index ?? -1] ?? "";
    // In a table of percentiles, skip rows such as the mean or the count, which are not points of
    // the distribution.
    const isPoint = label === undefined || shareOf(name) >= 0 || quantityOf(name) !== null;
    const hasFailed = marks.some(({ index, mark }) => mark.test(cells[index] ?? ""));
    let isUsed = false;
    for (const [i, column] of columns.entries()) {
      const text = isPoint ? cellOf(table, row, column) : null;
      const own = found[i] as Cell[];
      // If a percentile's label appears a second time, another table has begun, and only the first
      // table is read.
      const isAgain = label && text && own.at(-1)?.label !== name &&
        own.slice(0, 50).some((cell) => cell.label === name);
      if (isAgain) ended.add(column);
      if (text === null || ended.has(column)) continue;
      if (hasFailed) failed++;
      else own.push({ line, text, next: cells[column.index + 1] ?? "", label: name });
      isUsed = !hasFailed;
    }
    if (!isUsed) unused++;
  });
  return { cells: found, failed, rowsLeftOut: skipped + unused, hasMore: ended.size > 0 };
}

function quantitiesOf(cells: readonly Cell[]) {
  const hasUnitColumn = cells.every(({ next }) => timeUnitNamed(next) !== null);
  return cells.map(({ line, text: own, next, label }) => {
    const text = hasUnitColumn ? `${own} ${next}` : own;
    return { line, text, label, ...quantityOf(text) ?? refuseCell(line, text) };
  });
}

function refuseCell(line: number, text: string): never {
  throw new LineError(line, `'${text}' is not a latency: it must be a number, 0 or more`);
}

/**
 * Returns the unit in the column's heading. If the heading has none, returns the unit on which the
 * headings of the other chosen columns agree.
 */
function statedUnit(column: Column, chosen: readonly Column[]): TimeUnit | undefined {
  // Next to the columns W, A and R, the heading "s" names the leg S and not the unit seconds.
  const unitOf = ({ head }: Column) => head === "s" && chosen.length > 1 ? null : headOf(head).unit;
  const others = new Set(chosen.flatMap((each) => unitOf(each) ?? []));
  return unitOf(column) ?? (others.size === 1 ? [...others][0] : undefined);
}

/**
 * Returns the unit that a title above the table gives for all latencies, as in "All times in µs".
 * Units in other remarks are ignored, or refused if it is unclear what they apply to.
 */
function unitAbove({ titles }: Table): TimeUnit | undefined {
  for (const { line, cells } of titles.toReversed()) {
    // Phrases like "30 s" and "per second" are removed, because they do not give the unit of the
    // latencies.
    const title = cells.join(" ").slice(0, 500).replace(/\d\s*\p{L}+|(per |\/)\p{L}+/gu, "");
    const { unit } = headOf(title);
    const isOwn = ABOUT_LATENCIES.test(title);
    const isClock = ABOUT_CLOCKS.test(title);
    if (unit === null || isClock && !isOwn && !hasShortUnit(title)) continue;
    if (!isClock && (isOwn || hasShortUnit(title) && !/^[#/]/.test(title))) return unit;
    if (unit === "ms") continue;
    throw new LineError(line, `${unit} may not be the unit of the latencies`, "unit");
  }
  return undefined;
}

function distributionOf(cells: readonly Omit<Cell, "next">[], ms: number[], { head }: Column) {
  const numbers = cells.map(({ label }) => Number(label.replace(",", ".")));
  const whole = numbers.some((number) => number > 1) ? 100 : 1;
  const points = cells.map(({ line, label }, i) => (
    { line, share: (numbers[i] as number) / whole || shareOf(label) || 0, ms: ms[i] as number }
  ));
  if (/percent|quantile/i.test(head) || spansTail(points.map(({ share }) => share))) {
    return fromPercentiles(points);
  }
  throw new LineError(points[0]?.line ?? 1, "statistics need the median, and p90 or higher");
}
