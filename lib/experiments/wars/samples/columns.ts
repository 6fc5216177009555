/** Chooses the columns of a table that hold latencies. Where several could, the user must say. */
import { type Leg, LEGS } from "../../../random/latency.ts";
import {
  countsUp,
  headOf,
  isMissing,
  namesAllLegs,
  namesLatency,
  numberOf,
  quantityOf,
} from "./cells.ts";
import { LineError } from "./measurements.ts";
import type { Table } from "./table.ts";

export interface Column {
  readonly index: number;
  /** Empty if the table has no heads. */
  readonly head: string;
  /** The first cells that have a value. */
  readonly first: readonly string[];
}

const PROBED = 200;
const LISTED = 30;
const COLUMNS_MAX = 2_000;
const NOT_LATENCY =
  /\b(time ?stamp|ts|date|epoch|start|end|id|index|n|no|nr|seq|row|bytes|size|status|code|port|count|req|requests|ops|per|percentile|quantile)\b/;
/** Numbers this large are points in time. */
const EPOCH_MIN = 1e9;

/** The columns that have a head or a value. */
export function columnsOf({ head, rows }: Table): Column[] {
  const probed = rows.slice(0, PROBED);
  const width = head?.cells.length ?? Math.max(0, ...probed.map(({ cells }) => cells.length));
  if (width > COLUMNS_MAX) {
    throw new LineError((head ?? rows[0])?.line ?? 1, `at most ${COLUMNS_MAX} columns are allowed`);
  }
  return Array.from({ length: width }, (_, index) => ({
    index,
    head: head?.cells[index] ?? "",
    first: probed.map(({ cells }) => cells[index] ?? "").filter((cell) => !isMissing(cell)),
  })).filter(({ head, first }) => head !== "" || first.length > 0);
}

export const nameOf = ({ head, index }: Column): string => head === "" ? `${index + 1}` : head;

/** Names for a message, which a table of any width must not flood. */
export function listOf(names: readonly string[]): string {
  const more = names.length > LISTED ? ` and ${names.length - LISTED} more` : "";
  return names.slice(0, LISTED).join(", ") + more;
}

export function refuseColumns(line: number, reason: string, among: readonly Column[]): never {
  throw new LineError(line, `${reason}: they are ${listOf(among.map(nameOf))}`, "column");
}

/** The column with this head, or with this number from 1. */
export function askedColumn(columns: readonly Column[], asked: string): Column | undefined {
  const name = asked.trim().toLowerCase();
  return columns.find(({ head }) => head.toLowerCase() === name) ??
    columns.find(({ index }) => `${index + 1}` === name) ??
    columns.find(({ head }) => headOf(head).words === name);
}

/** `line` is that of the heads, for errors. Throws {@link LineError}. */
export function chooseColumns(
  columns: readonly Column[],
  asked: string | undefined,
  line: number,
): Map<Leg | "all", Column> {
  const refuse = (reason: string, among = columns) => refuseColumns(line, reason, among);
  const only = (column: Column) => new Map([["all" as const, column]]);
  if (asked !== undefined) {
    return only(askedColumn(columns, asked) ?? refuse(`none of the columns is '${asked}'`));
  }
  if (columns.length === 1) return only(columns[0] as Column);
  const legs = columns.filter(({ head }) => headOf(head).leg !== null);
  if (legs.length === LEGS.length && namesAllLegs(legs.map(({ head }) => head))) {
    return new Map(legs.map((column) => [headOf(column.head).leg as Leg, column]));
  }
  const found = candidates(columns);
  if (legs.length > 1 && !found.some((each) => !legs.includes(each) && namesLatency(each.head))) {
    refuse("the columns must be W, A, R and S, or a single one for all");
  }
  if (found.length === 0) refuse("none of the columns seems to hold latencies");
  if (found.length > 1) refuse("several columns may hold the latencies", found);
  if (columns.some(isFrequency)) {
    refuse(
      "a column counts the latencies, but each row is read as one measurement. Of the columns, one must be chosen",
    );
  }
  return only(found[0] as Column);
}

function valuesOf({ first }: Column): number[] {
  return first.flatMap((cell) => {
    const quantity = quantityOf(cell);
    return quantity === null ? [] : [numberOf(quantity.digits, "point")];
  });
}

function isFrequency(column: Column): boolean {
  return /^(count|frequency|freq|occurrences)$/.test(headOf(column.head).words) &&
    !countsUp(valuesOf(column));
}

/** The columns of numbers with the best evidence: a name, else a unit, else nothing against them. */
function candidates(columns: readonly Column[]): Column[] {
  const numeric = columns.filter((column) => 2 * valuesOf(column).length > column.first.length);
  const named = columns.filter(({ head, first }) => namesLatency(head) && first.length > 0)
    .filter((column) => valuesOf(column).length > 0);
  const isClock = (column: Column) => {
    const values = valuesOf(column);
    return countsUp(values) || values.every((value) => value >= EPOCH_MIN) ||
      /time|elapsed|^t?$/.test(headOf(column.head).words) && values.length >= 5 &&
        values.every((value, i) => i === 0 || value > (values[i - 1] as number)) &&
        numeric.length > 1;
  };
  const possible = numeric.filter((column) =>
    !NOT_LATENCY.test(headOf(column.head).words) && !isClock(column)
  );
  const withUnit = possible.filter(({ head, first }) =>
    headOf(head).unit !== null || first.some((cell) => quantityOf(cell)?.unit)
  );
  const ranks = [named.filter((column) => !isClock(column)), named, withUnit, possible];
  return ranks.find((rank) => rank.length > 0) ?? [];
}
