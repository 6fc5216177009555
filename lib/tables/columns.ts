/**
 * Chooses the column to read from a user's table, by the same rule for latencies and for loads. A
 * column is chosen automatically only if it is the only one with a fitting heading, or the only one
 * that could be meant. Otherwise the user must name it.
 */
import { headOf, isMissing, isQuantity, numberOf, quantityOf, wordsOf } from "./cells.ts";
import type { CsvLine } from "./csv.ts";
import { LineError } from "./measurements.ts";
import { requireFewColumns, type Table } from "./table.ts";

export interface Column {
  readonly index: number;
  /** The column's heading, or "" if the table has no header. */
  readonly head: string;
  /** The column's non-empty cells in the table's first rows. */
  readonly first: readonly string[];
  /**
   * Set if this is one metric of a *long* table, which has a row for each metric instead of a
   * column. The metric's rows are those whose cell at `series.index` is `series.name`.
   */
  readonly series?: { readonly index: number; readonly name: string };
}

type Test = (column: Column) => boolean;

/**
 * Describes the kind of data that a reader looks for, such as latencies, and how to recognise its
 * column.
 */
export interface Subject {
  readonly plural: string;
  /** The advice that an error gives if no column can be chosen. */
  readonly advice: string;
  /**
   * Tests for a column whose heading names this kind of data, from the most to the least certain.
   */
  readonly names: readonly Test[];
  /**
   * Tests for a column that seems to hold something else. Such a column is chosen only if it passes
   * a test of `names`, or is the only column of numbers.
   */
  readonly isOther: Test;
  /** Tests for a column that is never chosen unless the user names it. */
  readonly isNever: Test;
}

const LISTED = 30;
const SERIES_MAX = 2_000;
const NAMES_METRIC = /^(metric|measurement|field|variable)( name)?$/;
/**
 * Matches typical names of metrics. If a text column has a vague heading such as `name`, cells like
 * these show that it names metrics and not hosts.
 */
const NAMES_OTHER =
  /\b(bytes|size|count|errors?|rate|requests|reqs|status|throughput|cpu|memory)\b/;
const NAMES_VALUE = /^((metric )?value|val|wert|)$/;

export const named = (words: RegExp): Test => ({ head }) => words.test(wordsOf(head));
export const nameOf = ({ head, index }: Column): string => head === "" ? `${index + 1}` : head;
export const lineOf = ({ head, firstRows }: Table): number => (head ?? firstRows[0])?.line ?? 1;
export const isNumeric = ({ first }: Column): boolean => first.some(isQuantity);
export const numbersOf = ({ first }: Column): number[] =>
  first.flatMap((cell) => quantityOf(cell) ?? []).map(({ digits }) => numberOf(digits, "point"));

/** Returns the columns of a table, except those that have neither a heading nor a value. */
export function columnsOf(table: Table): Column[] {
  const { head, firstRows } = table;
  const width = head?.cells.length ?? Math.max(0, ...firstRows.map(({ cells }) => cells.length));
  requireFewColumns(lineOf(table), width);
  return Array.from({ length: width }, (_, index) => ({
    index,
    head: head?.cells[index] ?? "",
    first: firstRows.map(({ cells }) => cells[index] ?? "").filter((cell) => !isMissing(cell)),
  })).filter(({ head, first }) => head !== "" || first.length > 0);
}

/**
 * Returns a column's cell in a row, or null if the column has no value there. If the row has more
 * cells than the header, it throws {@link LineError}.
 */
export function cellOf({ head }: Table, { line, cells }: CsvLine, column: Column): string | null {
  // A row that is longer than the header is refused, because the extra cell is often the second
  // half of a number with a decimal comma.
  if (head !== null && cells.slice(head.cells.length).some((cell) => cell !== "")) {
    const heads = `heads for ${head.cells.length}: ${head.cells.join(", ")}`;
    throw new LineError(line, `it has ${cells.length} cells where line ${head.line} has ${heads}`);
  }
  const { index, series } = column;
  const isOwn = series === undefined || cells[series.index] === series.name;
  return isOwn && !isMissing(cells[index] ?? "") ? cells[index] as string : null;
}

/**
 * Splits the column `value` into series, one for each distinct name in a label column. Returns one
 * such list of series for each of the `labels`.
 */
export function seriesBy(table: Table, labels: readonly Column[], value: Column): Column[][] {
  const names = labels.map(() => new Set<string>());
  if (labels.length === 0) return [];
  table.scan(({ cells }) =>
    labels.forEach(({ index }, i) => {
      if (cells[index] && (names[i]?.size ?? 0) < SERIES_MAX) names[i]?.add(cells[index]);
    })
  );
  const { unit } = headOf(value.head);
  return labels.map(({ index }, i) =>
    [...names[i] ?? []].map((name) => {
      const head = unit === null ? name : `${name} (${unit})`;
      return { index: value.index, head, first: [], series: { index, name } };
    })
  );
}

/**
 * Returns the metrics of a long table, in which one column names each row's metric and another has
 * its value. Returns null for any other table.
 */
export function metricsOf(table: Table, subject: Subject, asked?: string): Column[] | null {
  const columns = columnsOf(table);
  const numeric = columns.filter(isNumeric);
  const value = numeric.find((column) =>
    named(NAMES_VALUE)(column) && (column.head !== "" || !table.head && numeric.length === 1)
  );
  if (value === undefined || (askedColumn(columns, asked) ?? value) !== value) return null;
  const texts = columns.filter((column) => !isNumeric(column));
  const labels = texts.some(named(NAMES_METRIC)) ? texts.filter(named(NAMES_METRIC)) : texts;
  const namesMetrics = (series: readonly Column[], i: number): boolean => {
    if (named(NAMES_METRIC)(labels[i] as Column) && (series.length > 1 || !asked)) return true;
    const isAskedByName = askedColumn(series, asked) !== undefined &&
      askedColumn(columns, asked) === undefined;
    if (isAskedByName) return true;
    return series.length > 1 && series.some(named(NAMES_OTHER)) &&
      series.some((each) => subject.names[0]?.(each));
  };
  return seriesBy(table, labels, value).find(namesMetrics) ?? null;
}

/** Returns the column that the user has named, by its heading or by its number from 1. */
export function askedColumn(columns: readonly Column[], asked?: string): Column | undefined {
  if (asked === undefined) return undefined;
  const name = asked.trim().toLowerCase();
  const joined = (words: string) => words.replaceAll(" ", "");
  return columns.find(({ head, series }) => (series?.name ?? head).toLowerCase() === name) ??
    columns.find(({ index, series }) => series === undefined && `${index + 1}` === name) ??
    columns.find(({ head }) =>
      [name, `${name} latency`].map(joined).includes(joined(wordsOf(head)))
    ) ??
    columns.find(({ head }) => head.toLowerCase() === name);
}

/**
 * Returns the column that holds the subject. `notes` has warnings, for example if another column
 * also has a fitting heading. Throws {@link LineError} if no column fits, or several do.
 */
export function chooseColumn(
  table: Table,
  columns: readonly Column[],
  subject: Subject,
  asked: string | undefined,
): { readonly column: Column; readonly notes: readonly string[] } {
  const numeric = columns.filter((column) => column.series !== undefined || isNumeric(column));
  const allowed = numeric.filter((column) => !subject.isNever(column));
  // An error offers the user a choice only among columns that `isNever` does not rule out.
  const refuse = (reason: string, among = allowed): never => {
    if (among.length > 0) {
      throw new LineError(lineOf(table), `${reason} ${listOf(among)}`, "column");
    }
    throw new LineError(lineOf(table), `${reason} ${listOf(columns)}. ${subject.advice}`);
  };
  const wanted = askedColumn(columns, asked);
  if (wanted !== undefined) {
    const warning = `Warning: column ${nameOf(wanted)} does not seem to hold ${subject.plural}.`;
    return { column: wanted, notes: subject.isNever(wanted) ? [warning] : [] };
  }
  // If the user named the value column of a long table, that is no error: the metric is still to be
  // chosen below.
  if (asked !== undefined && !(columns[0]?.series && askedColumn(columnsOf(table), asked))) {
    refuse(`none of the columns is '${asked}': they are`);
  }
  const ranks = subject.names.map((isNamed) => allowed.filter(isNamed));
  const possible = allowed.filter((column) => !subject.isOther(column));
  const found = [...ranks, possible].find((rank) => rank.length > 0) ??
    (numeric.length === 1 ? allowed : []);
  const column = found[0] ?? refuse(`none of the columns holds ${subject.plural}: they are`, []);
  const second = found[1];
  if (column.series !== undefined && numeric.length > 1 && (second || found === possible)) {
    refuse("the rows hold several metrics:", second ? found : allowed);
  }
  if (second) refuse(`several columns may hold the ${subject.plural}: they are`, found);
  const rivals = possible.filter((each) => each !== column && ranks.flat().includes(each));
  const warning = `Warning: the ${subject.plural} may also be in ${listOf(rivals)}.`;
  return { column, notes: rivals.length === 0 ? [] : [warning] };
}

/**
 * Lists the names of columns for a message. Only the first few are named, so that a wide table does
 * not flood the message.
 */
export function listOf(columns: readonly Column[]): string {
  const more = columns.length > LISTED ? ` and ${columns.length - LISTED} more` : "";
  return columns.slice(0, LISTED).map(nameOf).join(", ") + more;
}
