/**
 * The one rule for columns, of latencies or of loads. A column is taken unasked only if it is the only
 * one with a fitting name, or the only one that could be meant. Otherwise the user must say.
 */
import { headOf, isMissing, isQuantity, numberOf, quantityOf, wordsOf } from "./cells.ts";
import type { CsvLine } from "./csv.ts";
import { LineError } from "./measurements.ts";
import { requireFewColumns, type Table } from "./table.ts";

export interface Column {
  readonly index: number;
  /** Empty if the table has no heads. */
  readonly head: string;
  /** The first cells that have a value. */
  readonly first: readonly string[];
  /** In a long table, a metric counts as a column: the rows whose cell at `index` is `name`. */
  readonly series?: { readonly index: number; readonly name: string };
}

type Test = (column: Column) => boolean;

/** What is looked for. */
export interface Subject {
  readonly plural: string;
  /** What to do if no column can be taken. */
  readonly advice: string;
  /** Columns that are named as the subject, the surest names first. */
  readonly names: readonly Test[];
  /** Columns about something else, which are taken only if there is no other. */
  readonly isOther: Test;
  /** Columns that are never taken unasked. */
  readonly isNever: Test;
}

const LISTED = 30;
const SERIES_MAX = 2_000;
const NAMES_METRIC = /^(metric|measurement|field|variable)( name)?$/;
/** Under any other head, such as `name`, these show that a column names metrics and not hosts. */
const NAMES_OTHER =
  /\b(bytes|size|count|errors?|rate|requests|reqs|status|throughput|cpu|memory)\b/;
const NAMES_VALUE = /^((metric )?value|val|wert|)$/;

export const named = (words: RegExp): Test => ({ head }) => words.test(wordsOf(head));
export const nameOf = ({ head, index }: Column): string => head === "" ? `${index + 1}` : head;
export const lineOf = ({ head, firstRows }: Table): number => (head ?? firstRows[0])?.line ?? 1;
export const isNumeric = ({ first }: Column): boolean => first.some(isQuantity);
export const numbersOf = ({ first }: Column): number[] =>
  first.flatMap((cell) => quantityOf(cell) ?? []).map(({ digits }) => numberOf(digits, "point"));

/** The columns that have a head or a value. */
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

/** The column's cell in this row; null if it has no value there. Throws {@link LineError}. */
export function cellOf({ head }: Table, { line, cells }: CsvLine, column: Column): string | null {
  // A value beyond the last head often is the second half of a number with a decimal comma.
  if (head !== null && cells.slice(head.cells.length).some((cell) => cell !== "")) {
    const heads = `heads for ${head.cells.length}: ${head.cells.join(", ")}`;
    throw new LineError(line, `it has ${cells.length} cells where line ${head.line} has ${heads}`);
  }
  const { index, series } = column;
  const isOwn = series === undefined || cells[series.index] === series.name;
  return isOwn && !isMissing(cells[index] ?? "") ? cells[index] as string : null;
}

/** For each label column, the values split into a series for each of its names. */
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

/** The metrics of a long table, where one column names each row's metric; else null. */
export function metricsOf(table: Table, subject: Subject, asked?: string): Column[] | null {
  const columns = columnsOf(table);
  const numeric = columns.filter(isNumeric);
  const value = numeric.find((column) =>
    named(NAMES_VALUE)(column) && (column.head !== "" || !table.head && numeric.length === 1)
  );
  if (value === undefined || (askedColumn(columns, asked) ?? value) !== value) return null;
  const texts = columns.filter((column) => !isNumeric(column));
  const labels = texts.some(named(NAMES_METRIC)) ? texts.filter(named(NAMES_METRIC)) : texts;
  return seriesBy(table, labels, value).find((series, i) =>
    named(NAMES_METRIC)(labels[i] as Column) && (series.length > 1 || !asked) ||
    askedColumn(series, asked) !== undefined && askedColumn(columns, asked) === undefined ||
    series.length > 1 && series.some(named(NAMES_OTHER)) &&
      series.some((each) => subject.names[0]?.(each))
  ) ?? null;
}

/** The column with this head, or with this number from 1. */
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

/** `notes` warn of other columns with a fitting name. Throws {@link LineError}. */
export function chooseColumn(
  table: Table,
  columns: readonly Column[],
  subject: Subject,
  asked: string | undefined,
): { readonly column: Column; readonly notes: readonly string[] } {
  const numeric = columns.filter((column) => column.series !== undefined || isNumeric(column));
  const allowed = numeric.filter((column) => !subject.isNever(column));
  // A refusal offers only columns that give a right result.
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
  // Asking for the values of a long table leaves its metric open.
  if (asked !== undefined && !(columns[0]?.series && askedColumn(columnsOf(table), asked))) {
    refuse(`none of the columns is '${asked}': they are`);
  }
  const ranks = subject.names.map((isNamed) => allowed.filter(isNamed));
  const possible = allowed.filter((column) => !subject.isOther(column));
  const found = [...ranks, possible].find((rank) => rank.length > 0) ??
    (numeric.length === 1 ? allowed : []);
  const [column = refuse(`none of the columns holds ${subject.plural}: they are`, []), second] =
    found;
  if (column.series !== undefined && numeric.length > 1 && (second || found === possible)) {
    refuse("the rows hold several metrics:", second ? found : allowed);
  }
  if (second) refuse(`several columns may hold the ${subject.plural}: they are`, found);
  const rivals = possible.filter((each) => each !== column && ranks.flat().includes(each));
  const warning = `Warning: the ${subject.plural} may also be in ${listOf(rivals)}.`;
  return { column, notes: rivals.length === 0 ? [] : [warning] };
}

/** Names for a message, which a table of any width must not flood. */
export function listOf(columns: readonly Column[]): string {
  const more = columns.length > LISTED ? ` and ${columns.length - LISTED} more` : "";
  return columns.slice(0, LISTED).map(nameOf).join(", ") + more;
}
