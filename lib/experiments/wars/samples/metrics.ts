/**
 * Long tables, as k6 and monitoring systems export them: one column names each row's metric, and another
 * holds the values of all metrics.
 */
import { headOf, isQuantity } from "./cells.ts";
import { askedColumn, type Column, columnsOf, listOf } from "./columns.ts";
import { LineError } from "./measurements.ts";
import type { Table } from "./table.ts";

const NAMES_METRIC = /^(metric|measurement|field|variable)( name)?$/;
/** Under any other head, such as `name`, these show that a column names metrics and not hosts. */
const NAMES_OTHER =
  /\b(bytes|size|count|errors?|rate|requests|reqs|status|throughput|cpu|memory)\b/;
const NAMES_VALUE = /^((metric )?value|val|wert|)$/;

/** The table with the rows of one metric, whose name becomes the head of their values. */
interface Metric {
  readonly table: Table;
  readonly name: string;
}

/**
 * The metric that was asked for, else the only one that is `wanted`. Null if the table has no
 * column of several metrics. `labels` are columns known to tell series apart. Throws {@link LineError}.
 */
export function oneMetric(
  table: Table,
  asked: string | undefined,
  wanted: (name: string) => boolean,
  labels: readonly number[] = [],
): Metric | null {
  const columns = columnsOf(table);
  const isNumeric = ({ first }: Column) => first.some(isQuantity);
  const numeric = columns.filter(isNumeric);
  const isValue = ({ head }: Column) =>
    NAMES_VALUE.test(headOf(head).words) &&
    (head !== "" || table.head === null && numeric.length === 1);
  const value = numeric.find(isValue) ?? (labels.length > 0 ? numeric.at(-1) : undefined);
  const named = asked === undefined ? value : askedColumn(columns, asked);
  if (value === undefined || named !== undefined && named !== value) return null;
  const isAsked = (name: string) => name.toLowerCase() === asked?.trim().toLowerCase();
  const line = table.head?.line ?? 1;
  let several: readonly string[] | undefined;
  for (const column of columns.filter((column) => !isNumeric(column))) {
    const names = [...new Set(table.rows.map(({ cells }) => cells[column.index] ?? ""))];
    if (names.every((name) => /^[WARS]$/i.test(name))) continue;
    const found = names.filter(named === undefined ? isAsked : wanted);
    const isMixed = found.length > 0 &&
      (named === undefined || names.some((name) => NAMES_OTHER.test(headOf(name).words)));
    const isMetrics = NAMES_METRIC.test(headOf(column.head).words) || labels.includes(column.index);
    if (!isMixed && !(isMetrics && names.length > 1)) continue;
    several ??= names;
    const [name] = found;
    if (name === undefined || found.length > 1) continue;
    const cells = table.head?.cells ?? table.rows[0]?.cells.map(() => "") ?? [];
    const rows = table.rows.filter(({ cells }) => cells[column.index] === name);
    const rowsLeftOut = table.rowsLeftOut + table.rows.length - rows.length;
    const { unit } = headOf(value.head);
    const head = { line, cells: cells.with(value.index, unit ? `${name} (${unit})` : name) };
    return {
      table: { ...table, head, rows, rowsLeftOut },
      name: head.cells[value.index] as string,
    };
  }
  if (several === undefined) return null;
  throw new LineError(line, `the rows hold several metrics: ${listOf(several)}`, "column");
}
