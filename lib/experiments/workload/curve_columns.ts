/** Chooses the times and the loads of a table. Where several columns could be the loads, the user must say. */
import { headOf, isQuantity } from "../wars/samples/cells.ts";
import { askedColumn, type Column, columnsOf, refuseColumns } from "../wars/samples/columns.ts";
import { oneMetric } from "../wars/samples/metrics.ts";
import type { Table } from "../wars/samples/table.ts";
import { hasClock, hasDate, isTime } from "./curve_times.ts";

/** Names of loads, the surest first. */
const LOAD_NAMES = [
  /\b(load|requests?|reqs?|[rqt]ps|i?ops|operations|traffic)\b/,
  /\b(throughput|hits|calls|queries|transactions|invocations|anfragen)\b|^(value|count|rate|sum)$/,
  /\b(messages?|events?|arrivals?|reads?|writes?|gets?|puts?|users|visitors|sessions|orders)\b/,
];
/** The only column with such a name is read where others are as likely. */
const PLAIN_NAMES = /\b(load|rate|requests?|reqs?|[rqt]ps|ops|operations|traffic|value|count)\b/;
const NOT_LOAD =
  /error|fehler|fail|[45]xx|laten|duration|response time|bytes|size|cpu|memory|drop|slow|timeouts?\b|retr[iy]|throttl|reject|\bp\d\d|\b(id|port|status|code)$/;
const NAMES_TIME =
  /^(t|at|ts|)$|\b((date ?)?time( ?stamp)?|date|elapsed|seconds?|minutes?|hours?|days?|(uhr)?zeit)\b/;

const wordsOf = ({ head }: Column) => headOf(head).words;
const mayBeLoad = (column: Column) =>
  [...LOAD_NAMES, PLAIN_NAMES].some((names) => names.test(wordsOf(column)));

/** Where most times occur twice or more, a column of text tells several series apart. */
export function metricOf(table: Table, asked: string | undefined) {
  const columns = columnsOf(table);
  const times = timeColumns(columns);
  const distinct = new Set(table.rows.map(({ cells }) => timeText(cells, times))).size;
  const isRepeated = times.length > 0 && 2 * distinct <= table.rows.length;
  // Two rows for each time hold two series at most. With more names, they are the steps of one.
  const isLabel = (column: Column) =>
    !times.includes(column) && (2 * distinct < table.rows.length || new Set(column.first).size < 3);
  const labels = isRepeated ? columns.filter(isLabel) : [];
  // k6 counts requests in http_reqs, and times their parts in http_req_sending and so on.
  const isLoad = (name: string) =>
    !name.startsWith("http_req_") && !NOT_LOAD.test(headOf(name).words) &&
    LOAD_NAMES.slice(0, 2).some((names) => names.test(headOf(name).words));
  if (!isRepeated && asked === undefined && !columns.some(({ head }) => /metric/i.test(head))) {
    return null;
  }
  return oneMetric(table, asked, isLoad, labels.map(({ index }) => index));
}

/** The column of times, or that of dates and that of times of day. */
function timeColumns(columns: readonly Column[]): Column[] {
  const cell = ({ first }: Column) => first[0] ?? "";
  const dated = columns.filter((column) => !isQuantity(cell(column)) && isTime(cell(column)));
  const named = columns.filter((column) =>
    column.head !== "" && NAMES_TIME.test(wordsOf(column)) && !mayBeLoad(column) &&
    !NOT_LOAD.test(wordsOf(column)) && isQuantity(cell(column))
  );
  const date = dated.find((column) => !hasClock(cell(column)));
  const clock = dated.find((column) => !hasDate(cell(column))) ??
    named.find(({ head }) => /^hour/i.test(head));
  if (date !== undefined && clock !== undefined) return [date, clock];
  const varies = ({ first }: Column) => new Set(first).size > 1;
  const all = [...dated.filter((column) => hasClock(cell(column))), ...named, ...dated];
  return [all.find(varies) ?? all[0] ?? []].flat();
}

export function timeText(cells: readonly string[], [first, second]: readonly Column[]): string {
  const [date = "", clock = ""] = [first, second].map((column) => cells[column?.index ?? -1]);
  return `${date} ${/^\d+$/.test(clock) ? `${clock}:00` : clock}`.trim();
}

export function columnsIn(table: Table, asked: string | undefined) {
  const line = (table.head ?? table.rows[0])?.line ?? 1;
  const columns = columnsOf(table).filter(({ first }) => first.length > 0);
  const chosen = asked === undefined ? undefined : askedColumn(columns, asked) ??
    refuseColumns(line, `none of the columns is '${asked}'`, columns);
  const times = timeColumns(columns.filter((column) => column !== chosen));
  const first = columns.find((column) => column !== chosen && !mayBeLoad(column)) ??
    columns[0];
  // Without a name, times come first. Among several columns, they must look the part.
  if (times.length === 0 && first !== undefined && first !== chosen) {
    const rises = first.first.every((cell, i) => +cell > +(first.first[i - 1] ?? -1));
    const isIndex = first.index === 0 && rises;
    if (columns.length === 2 && chosen === undefined || columns.length > 1 && isIndex) {
      times.push(first);
    }
  }
  const numeric = columns.filter((column) =>
    !times.includes(column) && column.first.some(isQuantity)
  );
  const possible = numeric.filter((column) => !NOT_LOAD.test(wordsOf(column)));
  const found = chosen !== undefined ? [chosen] : [
    ...LOAD_NAMES.map((names) => possible.filter((column) => names.test(wordsOf(column)))),
    numeric.filter((column) => /\bload$/.test(wordsOf(column))),
    numeric.filter((column) => possible.includes(column) || mayBeLoad(column)),
    numeric,
  ].find((rank) => rank.length > 0) ?? [];
  if (found.length === 0) refuseColumns(line, "none of the columns holds loads", columnsOf(table));
  const plain = chosen !== undefined
    ? []
    : numeric.filter((column) =>
      (possible.includes(column) ? PLAIN_NAMES : /\bload$/).test(wordsOf(column))
    );
  const load = [found, plain].find(({ length }) => length === 1)?.[0] ??
    refuseColumns(line, "several columns may hold the loads", found);
  const rivals = (plain.includes(load) ? found : plain).filter((column) => column !== load);
  return { times, load, rivals };
}
