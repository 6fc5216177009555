/** The latencies in a table, in ms. Columns may differ in length: cells may be empty. */
import { inMs, type TimeUnit, timeUnitNamed } from "../../../random/duration.ts";
import { LATENCY_MS_MAX, type Leg, LEGS } from "../../../random/latency.ts";
import type { CsvLine } from "../../report/csv.ts";
import { headOf, isMissing, markShownBy, namesAllLegs, numberOf, quantityOf } from "./cells.ts";
import { chooseColumns, type Column, columnsOf, nameOf } from "./columns.ts";
import { LineError, type Measurements, type SampleOptions } from "./measurements.ts";
import { fromPercentiles } from "./percentiles.ts";
import type { Table } from "./table.ts";

/** `toolUnit` is that of the tool that wrote the table. Throws {@link LineError}. */
export function tableSamples(
  table: Table,
  options: SampleOptions,
  toolUnit?: TimeUnit,
): Measurements {
  const line = (table.head ?? table.rows[0])?.line ?? 1;
  if (table.rows.length === 0) throw new LineError(line, "the file has no latency below this line");
  requireHeads(table);
  const columns = columnsOf(table);
  const chosen = chooseColumns(columns, options.column, line);
  const read = [...chosen].map(([leg, column]) => {
    const found = readColumn(table, column, [...chosen.values()], options, toolUnit);
    if (found.ms.length > 0) return { leg, ...found };
    throw new LineError(line, `column ${nameOf(column)} must have at least one latency`);
  });
  const used = new Set(read.flatMap(({ rows }) => rows));
  const measured: Measurements = {
    kind: "latencies",
    ms: new Map(read.map(({ leg, ms }) => [leg, ms])),
    count: read.reduce((sum, { ms }) => sum + ms.length, 0),
    units: [...new Set(read.flatMap(({ units }) => units))],
    columns: columns.length > 1 ? [...chosen.values()].map(nameOf) : [],
    rowsLeftOut: table.rowsLeftOut + table.rows.length - used.size,
    notes: read.flatMap(({ notes }) => notes),
  };
  const [only] = read;
  return only?.leg === "all" ? labelled(measured, columns, only.rows, only.ms) : measured;
}

/** A value beyond the last head often is the second half of a number with a decimal comma. */
export function requireHeads({ head, rows }: Table): void {
  if (head === null) return;
  const { length } = head.cells;
  const wide = rows.find(({ cells }) => cells.some((cell, i) => i >= length && cell !== ""));
  if (wide === undefined) return;
  throw new LineError(
    wide.line,
    `it has ${wide.cells.length} cells where line ${head.line} has heads for ${length}: ` +
      head.cells.join(", "),
  );
}

/** Another column may say which percentile, or which leg, each latency belongs to. */
function labelled(
  measured: Measurements,
  columns: readonly Column[],
  rows: readonly CsvLine[],
  ms: readonly number[],
): Measurements {
  const cellsOf = ({ index }: Column) => rows.map(({ cells }) => cells[index] ?? "");
  const shares = columns.find(({ head }) => /^(percentile|quantile)s?$/.test(headOf(head).words));
  if (shares !== undefined && columns.length > 1) {
    const numbers = cellsOf(shares).map((cell) =>
      Number(cell.replace(/^p|%$/gi, "").replace(",", "."))
    );
    const whole = numbers.some((number) => number > 1) ? 100 : 1;
    const points = rows.map(({ line }, i) => (
      { line, share: (numbers[i] as number) / whole, ms: ms[i] as number }
    ));
    return fromPercentiles(points, null, measured);
  }
  const legs = columns.find((column) =>
    column.first.every((cell) => /^[WARS]$/i.test(cell)) &&
    namesAllLegs([...new Set(cellsOf(column))])
  );
  if (legs === undefined) return measured;
  const labels = cellsOf(legs).map((cell) => cell.toUpperCase());
  const of = (leg: Leg) => ms.filter((_, i) => labels[i] === leg);
  return { ...measured, ms: new Map(LEGS.map((leg) => [leg, of(leg)])) };
}

function readColumn(
  table: Table,
  column: Column,
  chosen: readonly Column[],
  options: SampleOptions,
  toolUnit: TimeUnit | undefined,
) {
  const rows = table.rows.filter(({ cells }) => !isMissing(cells[column.index] ?? ""));
  const hasUnitColumn = rows.every(({ cells }) => timeUnitNamed(cells[column.index + 1] ?? ""));
  const cells = rows.map(({ line, cells }) => {
    const text = cells.slice(column.index, column.index + (hasUnitColumn ? 2 : 1)).join(" ");
    return { line, text, ...quantityOf(text) ?? refuseCell(line, text) };
  });
  const mark = options.decimal ?? markOf(table, cells, chosen);
  const stated = statedUnit(table, column, chosen) ?? toolUnit ?? null;
  const own = [...new Set(cells.flatMap(({ unit }) => unit ?? []))];
  const usual = options.unit ?? stated;
  const units = new Set(own);
  const ms = cells.map(({ line, text, digits, unit }) => {
    const value = numberOf(digits, mark);
    if (unit === null && usual !== null) units.add(usual);
    if ((unit ?? usual) === null && value !== 0 && own.some((each) => each !== "ms")) {
      throw new LineError(
        line,
        `'${text}' has no unit, but others are in ${own.join(", ")}`,
        "unit",
      );
    }
    const ms = inMs(value, unit ?? usual ?? "ms");
    if (ms > LATENCY_MS_MAX) {
      throw new LineError(
        line,
        `'${text}' is longer than a day in ${unit ?? usual ?? "ms"}`,
        "unit",
      );
    }
    return ms >= 0 ? ms : refuseCell(line, text);
  });
  const notes = stated !== null && usual !== stated
    ? [`The file says ${stated} for column ${nameOf(column)}, but ${usual} was asked for.`]
    : [];
  return { rows, ms, units: [...units], notes };
}

function refuseCell(line: number, text: string): never {
  throw new LineError(line, `'${text}' is not a latency: it must be a number, 0 or more`);
}

/** The unit in the column's head, else in a title, else the one that all other legs name. */
function statedUnit({ titles }: Table, column: Column, chosen: readonly Column[]): TimeUnit | null {
  // Among W, A, R and S, a lower-case s is a leg.
  const unitOf = ({ head }: Column) => head === "s" && chosen.length > 1 ? null : headOf(head).unit;
  // In a title, "30 s" and "5 ms apart" are about something else.
  const inTitles = titles.map(({ cells }) =>
    headOf(cells.join(" ").replace(/\d\s*\p{L}+|(per |\/)\p{L}+/gu, "")).unit
  );
  const others = new Set(chosen.flatMap((each) => unitOf(each) ?? []));
  return unitOf(column) ?? inTitles.findLast((unit) => unit !== null) ??
    (others.size === 1 ? [...others][0] as TimeUnit : null);
}

/** The decimal mark for numbers such as 1,250, as the other numbers show it. */
export function markOf(
  { rows, separator }: Table,
  cells: readonly { line: number; text: string; digits: string }[],
  chosen: readonly Column[],
) {
  const open = cells.filter(({ digits }) => /[.,]/.test(digits) && markShownBy(digits) === null);
  if (open.length === 0) return "point";
  const shown = new Set(
    rows.flatMap(({ cells }) =>
      chosen.flatMap(({ index }) => markShownBy(quantityOf(cells[index] ?? "")?.digits ?? "") ?? [])
    ),
  );
  if (shown.size === 1) return shown.has("comma") ? "comma" : "point";
  const unclear = open.find(({ digits }) => digits.includes(","));
  if (unclear === undefined) return "point";
  // Spreadsheets separate with semicolons where the comma is the decimal mark.
  if (separator === ";" && shown.size === 0) return "comma";
  throw new LineError(
    unclear.line,
    `the comma in '${unclear.text}' may be a decimal mark or a thousands separator`,
    "decimal",
  );
}
