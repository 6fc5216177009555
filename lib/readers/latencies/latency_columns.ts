/**
 * Finds the columns of a user's table that hold latencies, and the column that labels the rows as
 * percentiles, if there is one.
 */
import { type Leg, LEGS } from "../../random/latency.ts";
import {
  countsUp,
  hasShortUnit,
  headOf,
  namesAllLegs,
  namesLatency,
  quantityOf,
} from "../../tables/cells.ts";
import {
  askedColumn,
  chooseColumn,
  type Column,
  columnsOf,
  isNumeric,
  lineOf,
  listOf,
  metricsOf,
  named,
  nameOf,
  numbersOf,
  seriesBy,
  type Subject,
} from "../../tables/columns.ts";
import { LineError } from "../../tables/measurements.ts";
import { shareOf, spansTail } from "../../tables/percentiles.ts";
import {
  doubtfulColumns,
  isConstant,
  isStatistic,
  summaryColumns,
} from "../../tables/summaries.ts";
import type { Table } from "../../tables/table.ts";
import { refuseOwnTable } from "../own_tables.ts";
import type { Format } from "./formats.ts";

const COUNT = /\b(count|frequency|freq|occurrences|buckets?|le)\b/;
const AMOUNT =
  /^((n|num|total) )?(n|total|requests|reqs|ops|hits|calls|samples|anzahl|percent|share|fraction|cumulative|cdf)$/;
const NO_TIME =
  /(\/|per )s(ec(ond)?)?\b|\b([rqt]ps|iops|throughput|rate|requests|hits|calls|bytes|size|status|code)\b/i;
const OTHER =
  /\b(time ?stamp|ts|date|epoch|start|end|id|index|n|no|nr|seq|row|port|req|ops|per|errors?|threads|users)\b/;
const SETTING = /\b(timeout|deadline|limit|threshold|ttl|interval|day)\b/;
/** A column whose numbers are all at least this large holds Unix times, not latencies. */
const EPOCH_MIN = 1e9;
const MANY = "that each row stands for many requests";

const isBucket = (column: Column) =>
  named(/^(count|frequency|freq|occurrences|le|buckets?)$/)(column) && isNumeric(column) ||
  /^[\d.]+ ?\w* ?[-–] ?[\d.]+ ?[mµun]?s$/.test(column.first[0] ?? "") ||
  isRange(column) && (isNamed(column) || /\d ?[mµun]?s/.test(column.first[0] ?? ""));
const isRange = ({ first }: Column) => /^[<≤([]=? ?\d/.test(first[0] ?? "");
const isNamed = ({ head }: Column) => namesLatency(head) || hasShortUnit(head);
const hasUnit = ({ head, first }: Column) =>
  headOf(head).unit !== null || first.some((cell) => quantityOf(cell)?.unit);
const rises = (values: readonly number[]) =>
  values.every((value, i) => value > (values[i - 1] ?? -1));

function isClock(column: Column): boolean {
  const values = numbersOf(column);
  return countsUp(values) || values.length > 0 && values.every((value) => value >= EPOCH_MIN) ||
    values.length >= 5 && rises(values) && named(/time|elapsed|^t?$/)(column);
}

const isOther = (column: Column) =>
  isClock(column) || 2 * numbersOf(column).length < column.first.length ||
  (named(OTHER)(column) || named(SETTING)(column)) && !namesLatency(column.head);

const LATENCIES: Subject = {
  plural: "latencies",
  advice: "Give one latency in each row, or rows such as p50, p90 and p99 with their latencies",
  names: [
    (column) => namesLatency(column.head) && !isClock(column),
    (column) => namesLatency(column.head),
    (column) => hasUnit(column) && !isOther(column) && !isConstant(column),
  ],
  isOther,
  isNever: (column) =>
    isStatistic(column) || named(COUNT)(column) ||
    NO_TIME.test(column.head.replace(/_|(?<=[a-z])(?=[A-Z])/g, " ")) && !isNamed(column) ||
    // The duration of a k6 iteration or group is no latency, because it may include many requests
    // and pauses.
    named(/^(iteration|group) duration$/)(column),
};

/** Returns true if a metric with this name may be read as latencies without the user naming it. */
export function isLatencyName(name: string): boolean {
  const { unit, leg } = headOf(name);
  return unit !== null || leg !== null || namesLatency(name);
}

interface Choice {
  readonly chosen: ReadonlyMap<Leg | "all", Column>;
  readonly notes: readonly string[];
}

/**
 * Chooses the column of latencies for each leg, or one column for all legs. `asked` is the column
 * that the user has named. Throws {@link LineError} if the choice is unclear.
 */
export function latencyColumns(table: Table, format: Format | null, asked?: string): Choice {
  const all = columnsOf(table);
  const columns = metricsOf(table, LATENCIES, asked) ?? all;
  const label = labelColumn(all);
  if (asked === undefined) refuseOwnTable(table, LATENCIES.advice);
  const isPlain = format === null && label === undefined;
  const signs = isPlain ? summaryColumns(all) : [];
  const isNamedByUser = asked !== undefined || namesAllLegs(all.map(headText));
  if (signs.length > 0 && !isNamedByUser) refuseSummary(table, signs);
  const doubts = [...signs, ...isPlain ? doubtfulColumns(all) : []].slice(0, 1)
    .map((sign) => `Warning: column ${nameOf(sign)} suggests ${MANY}.`);
  const known = asked === undefined
    ? choiceByFormat(columns, format) ?? choiceByLegs(table, columns)
    : null;
  if (known !== null) return { ...known, notes: [...known.notes, ...doubts] };
  const others = columns.filter((each) => each !== label);
  const { column, notes } = chooseColumn(table, others, LATENCIES, asked);
  if (!labelColumn(all, column) && !column.series) {
    requireSingleLatencies(table, all, column, asked);
  }
  const labels = all.filter(({ first }) => first.length > 0 && first.every(isLeg));
  const legs = seriesBy(table, labels, column).find((series) => namesAllLegs(series.map(headText)));
  const isGuess = !asked && !legs && !label && all.length > 2 && column.head !== "" &&
    !column.series && !isNamed(column) && !hasUnit(column);
  const warnings = [
    ...doubts,
    ...isGuess ? [`Warning: no heading says that column ${nameOf(column)} holds latencies.`] : [],
  ];
  return {
    chosen: legs ? byLeg(legs) : new Map([["all", column]]),
    notes: [...notes, ...warnings],
  };
}

const isLeg = (cell: string) => /^[WARS]$/i.test(cell);
const headText = ({ head, series }: Column) => series?.name ?? head;
const byLeg = (columns: readonly Column[]) =>
  new Map(columns.flatMap((column) => {
    const { leg } = headOf(headText(column));
    return leg === null ? [] : [[leg, column] as const];
  }));

function choiceByFormat(columns: readonly Column[], format: Format | null): Choice | null {
  const [reads, writes] = [format?.latencies, format?.writes].map((names) =>
    names?.flatMap((name) => askedColumn(columns, name) ?? [])
      .find((column) => column.series !== undefined || isNumeric(column))
  );
  const only = reads ?? writes;
  if (!reads || !writes) return only ? { chosen: new Map([["all", only]]), notes: [] } : null;
  const chosen = new Map([["W", writes], ["A", writes], ["R", reads], ["S", reads]] as const);
  return { chosen, notes: ["Writes give W and A, and reads give R and S."] };
}

function choiceByLegs(table: Table, columns: readonly Column[]): Choice | null {
  const legs = columns.filter((column) => headOf(headText(column)).leg !== null);
  const chosen = byLeg(legs);
  if (legs.length === LEGS.length && chosen.size === LEGS.length) return { chosen, notes: [] };
  const isRival = (column: Column) => !legs.includes(column) && namesLatency(column.head);
  if (legs.length < 2 || columns.some(isRival)) return null;
  const why = "the columns must be W, A, R and S, or a single one for all";
  throw new LineError(lineOf(table), `${why}: they are ${listOf(columns)}`, "column");
}

/**
 * Returns the column that names each row's statistic, such as "p99" or "mean", if there is one. It
 * must have a label for at least three quarters of the cells of `values`.
 */
export function labelColumn(columns: readonly Column[], values?: Column): Column | undefined {
  const isWord = (cell: string) =>
    /^(mean|avg|average|std\w*|count|m(in|ax)(imum)?|med(ian)?|p\(?[5-9]\d\S*|\d+th.*):?$/i.test(
      cell,
    );
  // Percentages alone may be measurements, such as a packet loss. They count as labels only if they
  // are distinct and reach from the median into the tail.
  const areLabels = (cells: readonly string[]) =>
    2 * cells.filter((cell) => isWord(cell) || shareOf(cell) >= 0).length > cells.length &&
    (cells.some(isWord) || new Set(cells).size === cells.length && spansTail(cells.map(shareOf)));
  const namesShares = named(/^((percentile|quantile)s?|percentage served)$/);
  return columns.find((column) =>
    column.first.length >= 0.75 * (values?.first.length ?? 0) &&
    (columns.length > 1 && namesShares(column) || areLabels(column.first))
  );
}

/**
 * Throws {@link LineError} if each row summarises many requests instead of holding one latency.
 * That is the case in a histogram, and in a table of statistics whose chosen column is not named as
 * a latency.
 */
function requireSingleLatencies(
  table: Table,
  all: readonly Column[],
  chosen: Column,
  asked?: string,
): void {
  // A table of several histograms begins again at a low value for each of them.
  const falls = numbersOf(chosen).filter((value, i, values) => value <= (values[i - 1] ?? -1));
  const fallsMax = asked ? 0 : chosen.first.length / 10;
  const isSorted = chosen.first.length > 1 && falls.length <= fallsMax;
  const isCounted = (column: Column) =>
    isSorted && isNumeric(column) && (named(COUNT)(column) || named(AMOUNT)(column));
  const speaksAgainst = (column: Column) =>
    isBucket(column) ||
    (isStatistic(column) || isRange(column)) && (!isNamed(chosen) || isClock(chosen));
  const showsSummary = (column: Column): boolean => {
    if (column.index === chosen.index) {
      return !asked && named(AMOUNT)(column) && !hasUnit(column) && all.some(hasUnit);
    }
    if (countsUp(numbersOf(column))) return false;
    return isCounted(column) || (!asked && speaksAgainst(column));
  };
  const sign = all.find(showsSummary);
  if (sign !== undefined) refuseSummary(table, [sign]);
}

function refuseSummary(table: Table, signs: readonly Column[]): never {
  const why = `column ${listOf(signs.slice(0, 1))} shows ${MANY}`;
  throw new LineError(lineOf(table), `${why}. ${LATENCIES.advice}`);
}
