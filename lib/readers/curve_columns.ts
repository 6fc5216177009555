/** The columns of a table that hold the times and the loads of a curve. */
import { hasShortUnit, isQuantity, namesLatency, wordsOf } from "../tables/cells.ts";
import {
  askedColumn,
  chooseColumn,
  type Column,
  columnsOf,
  isNumeric,
  metricsOf,
  named,
  numbersOf,
  seriesBy,
  type Subject,
} from "../tables/columns.ts";
import type { Table } from "../tables/table.ts";
import { hasClock, hasDate, isTime } from "./curve_times.ts";

/** Names of loads, the surest first. */
const LOAD_WORDS = [
  /\b(load|requests?|reqs?|[rqt]ps|ops|operations|traffic)\b/,
  /^(value|count|rate)$/,
  /\b(iops|throughput|hits|calls|queries|transactions|invocations|anfragen)\b|^sum$/,
  /\b(messages?|events?|arrivals?|reads?|writes?|gets?|puts?|users|visitors|sessions|orders)\b/,
  /\b(value|count|rate)\b/,
];
const LOAD_NAMES = LOAD_WORDS.map(named);
const isOther = named(
  /error|fehler|fail|[45]xx|bytes|size|cpu|memory|drop|slow|timeouts?\b|retr[iy]|throttl|reject/,
);
const namesTime = named(
  /^(t|at|ts)$|\b((date ?)?time( ?stamp)?|date|elapsed|seconds?|minutes?|hours?|days?|(uhr)?zeit)\b/,
);
const namesLoad = (column: Column) => LOAD_NAMES.some((isNamed) => isNamed(column));

/** True if a metric of this name may be taken unasked. */
export function isLoadName(name: string): boolean {
  const words = wordsOf(name);
  return LOAD_WORDS.some((pattern) => pattern.test(words));
}

const LOADS: Subject = {
  plural: "loads",
  advice: "Give a row for each time, with the number of requests",
  names: [
    ...LOAD_NAMES.map((isNamed) => (column: Column) => isNamed(column) && !isOther(column)),
    named(/\bload$/),
  ],
  isOther,
  isNever: (column) =>
    namesLatency(column.head) || hasShortUnit(column.head) ||
    named(/\b(id|port|status|code)$|^http req (\w+ing|blocked|tls|failed)/)(column) ||
    // Percentiles, but not hosts such as web-p01.
    named(/\bt?p\d\d/)(column) && !/\w-p[0-4]/.test(column.head) || /\d%/.test(column.head) ||
    // Unix times, as in a list of requests.
    (column.head === "" || namesTime(column)) && !namesLoad(column) &&
      /^1\d{9}/.test(column.first[0] ?? ""),
};

/** The column of times, or that of dates and that of times of day. */
function timeColumns(all: readonly Column[], wanted: Column | undefined): Column[] {
  const columns = all.filter((column) => column !== wanted);
  const cell = ({ first }: Column) => first[0] ?? "";
  const dated = columns.filter((column) => !isQuantity(cell(column)) && isTime(cell(column)));
  const byName = columns.filter((column) =>
    (namesTime(column) || column.head !== "" && named(/^$/)(column)) && !namesLoad(column) &&
    !isOther(column) && !named(/laten|duration|response time/)(column) && isQuantity(cell(column))
  );
  const date = dated.find((column) => !hasClock(cell(column)));
  const clock = dated.find((column) => !hasDate(cell(column))) ??
    byName.find(({ head }) => /^hour/i.test(head));
  if (date !== undefined && clock !== undefined) return [date, clock];
  const varies = ({ first }: Column) => new Set(first).size > 1;
  const found = [...dated.filter((column) => hasClock(cell(column))), ...byName, ...dated];
  if (found.length > 0) return [found.find(varies) ?? found[0] ?? []].flat();
  // Without a name, times come first. Among several columns, they must look the part.
  const first = columns.find((column) => !namesLoad(column)) ?? columns[0];
  const rises = first?.index === 0 && isNumeric(first) &&
    numbersOf(first).every((time, i, times) => time > (times[i - 1] ?? -1));
  return first !== undefined && (all.length === 2 && !wanted || all.length > 1 && rises)
    ? [first]
    : [];
}

export function timeText(cells: readonly string[], [first, second]: readonly Column[]): string {
  const [date = "", clock = ""] = [first, second].map((column) => cells[column?.index ?? -1]);
  return `${date} ${/^\d+$/.test(clock) ? `${clock}:00` : clock}`.trim();
}

/** Where most times occur twice or more, a column of text tells several series apart. */
function seriesOf(table: Table, others: readonly Column[], times: readonly Column[]) {
  const value = others.findLast(isNumeric);
  const texts = others.filter((column) => !isNumeric(column));
  if (value === undefined || times.length === 0 || texts.length === 0) return undefined;
  const distinct = new Set<string>();
  let rows = 0;
  table.scan(({ cells }) => (rows++, distinct.add(timeText(cells, times))));
  if (2 * distinct.size > rows) return undefined;
  // Two rows for each time hold two series at most. With more names, they are the steps of one.
  return seriesBy(table, texts, value)
    .find(({ length }) => length > 1 && (2 * distinct.size < rows || length < 3));
}

/** Throws {@link LineError}. */
export function curveColumns(table: Table, asked: string | undefined) {
  const all = columnsOf(table);
  const columns = all.filter(({ first }) => first.length > 0);
  const wanted = askedColumn(columns, asked);
  const times = all.length < 2 ? [] : timeColumns(columns, wanted);
  const others = all.filter((column) => !times.includes(column));
  const series = metricsOf(table, LOADS, asked) ?? seriesOf(table, others, times);
  const isLong = series !== undefined && (!wanted || wanted.index === series[0]?.index);
  const { column, notes } = chooseColumn(table, isLong ? series : others, LOADS, asked);
  const isClock = times.length === 0 && namesTime(column) && !namesLoad(column);
  const warning = `Warning: column ${column.head} seems to hold times, not loads.`;
  return { times, column, notes: isClock ? [...notes, warning] : notes };
}
