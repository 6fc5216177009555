/** Finds the columns of a user's table that hold the times and the loads of a load curve. */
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
import { refuseOwnTable } from "./own_tables.ts";

/** Patterns for the heading of a column of loads, from the most to the least certain. */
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

/** Returns true if a metric with this name may be read as the load without the user naming it. */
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
  isNever: (column) => isLatencyOrId(column) || isPercentile(column) || isUnixTime(column),
};

function isLatencyOrId(column: Column): boolean {
  return namesLatency(column.head) || hasShortUnit(column.head) ||
    named(/\b(id|port|status|code)$|^http req (\w+ing|blocked|tls|failed)/)(column);
}

/** Returns true for a heading such as p99 or 95%, but not for a host name such as web-p01. */
function isPercentile(column: Column): boolean {
  const isHost = /\w-p[0-4]/.test(column.head);
  return (named(/\bt?p\d\d/)(column) && !isHost) || /\d%/.test(column.head);
}

/** Returns true for a column of Unix times, as a list of single requests has. */
function isUnixTime(column: Column): boolean {
  const mayBeTime = (column.head === "" || namesTime(column)) && !namesLoad(column);
  return mayBeTime && /^1\d{9}/.test(column.first[0] ?? "");
}

/**
 * Returns the columns that hold the times: none, one, or a column of dates followed by a column of
 * times of day. `wanted`, the user's column of loads, is never chosen.
 */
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
  // No heading or date identifies the times, so assume that they come first. Unless the table has
  // just two columns, that first column must hold rising numbers.
  const first = columns.find((column) => !namesLoad(column)) ?? columns[0];
  const rises = first?.index === 0 && isNumeric(first) &&
    numbersOf(first).every((time, i, times) => time > (times[i - 1] ?? -1));
  const isPair = all.length === 2 && !wanted;
  const holdsTimes = isPair || (all.length > 1 && rises);
  return first !== undefined && holdsTimes ? [first] : [];
}

export function timeText(cells: readonly string[], [first, second]: readonly Column[]): string {
  const [date = "", clock = ""] = [first, second].map((column) => cells[column?.index ?? -1]);
  return `${date} ${/^\d+$/.test(clock) ? `${clock}:00` : clock}`.trim();
}

/**
 * Detects a table that interleaves several series, and returns one pseudo-column for each. The sign
 * is that most times occur at least twice, and a text column then names each row's series.
 */
function seriesOf(table: Table, others: readonly Column[], times: readonly Column[]) {
  const value = others.findLast(isNumeric);
  const texts = others.filter((column) => !isNumeric(column));
  if (value === undefined || times.length === 0 || texts.length === 0) return undefined;
  const distinct = new Set<string>();
  let rows = 0;
  table.scan(({ cells }) => {
    rows++;
    distinct.add(timeText(cells, times));
  });
  if (2 * distinct.size > rows) return undefined;
  // Exactly two rows for each time can hold at most two series. If the text column has more names,
  // they label the steps of a single series.
  return seriesBy(table, texts, value)
    .find((series) => series.length > 1 && (2 * distinct.size < rows || series.length < 3));
}

/**
 * Returns a warning if a wide table has no column that is clearly the time, because its rows may
 * then be the results of different settings.
 */
function doubtsAboutTimes(table: Table, columns: Column[], times: readonly Column[]): string[] {
  const isTimed = times.some((column) => namesTime(column) || !isNumeric(column));
  if (isTimed || table.head === null || columns.length < 3) return [];
  return ["Warning: no column is headed as the time, so check that the rows follow each other."];
}

/**
 * Returns the columns of times and the column of loads, with notes for the user. `asked` is the
 * column that the user has named. Throws {@link LineError} if the choice is unclear.
 */
export function curveColumns(table: Table, asked: string | undefined) {
  if (asked === undefined) refuseOwnTable(table, LOADS.advice);
  const all = columnsOf(table);
  const columns = all.filter(({ first }) => first.length > 0);
  const wanted = askedColumn(columns, asked);
  const times = all.length < 2 ? [] : timeColumns(columns, wanted);
  const others = all.filter((column) => !times.includes(column));
  const doubts = asked === undefined ? doubtsAboutTimes(table, columns, times) : [];
  const series = metricsOf(table, LOADS, asked) ?? seriesOf(table, others, times);
  const isLong = series !== undefined && (!wanted || wanted.index === series[0]?.index);
  const { column, notes } = chooseColumn(table, isLong ? series : others, LOADS, asked);
  const isClock = times.length === 0 && namesTime(column) && !namesLoad(column);
  const warning = `Warning: column ${column.head} seems to hold times, not loads.`;
  return { times, column, notes: [...notes, ...isClock ? [warning] : doubts] };
}
