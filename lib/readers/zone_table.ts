/**
 * Finds the latencies in a text table of latencies between regions. The table is either a grid, or
 * a list with one pair of regions in each row.
 */
import { hasShortUnit, isMissing, isQuantity, namesLatency, wordsOf } from "../tables/cells.ts";
import type { CsvLine } from "../tables/csv.ts";
import { LineError } from "../tables/measurements.ts";
import { firstPart } from "../tables/first_part.ts";
import { plainText } from "../tables/table.ts";
import { someOf } from "./file_fields.ts";
import { SEPARATORS, trialCells } from "./text_rows.ts";

export interface Pair {
  readonly line: number;
  readonly from: string;
  readonly to: string;
  readonly text: string;
  /**
   * The text in a grid's corner, or the heading of a list's column. It may give the unit, or say
   * whether these are round trips.
   */
  readonly head: string;
}

interface Found {
  readonly pairs: readonly Pair[];
  readonly headLines: readonly number[];
  /** The headings of the columns and rows that were not read, such as totals. */
  readonly unread: readonly string[];
}

/** The number of lines at the start of a file from which its separator is guessed. */
const PROBED = 300;
const FROM = /\b(from|source|src|origin|sending|sender)\b|^(region|zone|site|dc) ?[a1]$/;
const TO = /\b(to|destination|dest|dst|target|receiving|receiver)\b|^(region|zone|site|dc) ?[b2]$/;
const SUMMARY = /^((sub|grand )?totals?|sum|mean|average|avg|median|min|max|notes?|comments?)$/i;

export const isEmpty = (cell: string): boolean => isMissing(cell) || /^[x×*/\\]$/i.test(cell);

/**
 * Returns the zone name for a region's label: the cloud's code, such as eu-west-1, if the label
 * contains one, or else the label's words joined by hyphens.
 */
export function zoneName(label: string): string {
  if (/^[a-z\d][\w-]*$/i.test(label)) return label;
  const code = /\b[a-z]{2,}(-[a-z]+)+-?\d+(-?[a-z])?\b/.exec(label)?.[0];
  const plain = label.replace(/[([](ms|[uµ]s|s)[)\]]$/, "").normalize("NFKD").replace(
    /\p{M}/gu,
    "",
  );
  return code ?? (plain.match(/[\p{L}\d]+/gu) ?? []).join("-");
}

export class NoMatrixError extends RangeError {}

export function refuseUnknown(): never {
  throw new NoMatrixError(
    "the format is unknown: write the same regions in the first row and the first column, " +
      "or the header from,to,rtt_ms and rows such as us,eu,80",
  );
}

/**
 * Returns true if the text has a table that pairs regions with each other, even if one of its rows
 * is malformed.
 */
export function hasZoneTable(text: string): boolean {
  const first = firstPart(text);
  let lines: string[] = [];
  try {
    lines = plainText(first ?? text).normalize().split("\n");
    return zoneTable(lines, undefined, first !== null).pairs.length > 0;
  } catch (error) {
    if (!(error instanceof NoMatrixError || error instanceof LineError)) throw error;
    // Prose also yields malformed rows. It differs from a faulty table in that few of its lines end
    // in a number.
    const rows = lines.filter((line) => /\d ?(ms)?[\s"|,;-]{0,20}$/.test(line));
    return error instanceof LineError && 3 * rows.length > lines.filter(Boolean).length;
  }
}

/**
 * Returns the pairs of regions in the lines, with their latencies as text. `isCut` is true if the
 * lines are only the first part of the file. Throws {@link LineError} or {@link RangeError}.
 */
export function zoneTable(
  lines: readonly string[],
  column: string | undefined,
  isCut: boolean,
): Found & { readonly separator: string; readonly nearby: readonly string[] } {
  const counts = SEPARATORS.map((separator) =>
    lines.slice(0, PROBED).filter((line) => hasNumber(cellsOf(line, separator))).length
  );
  // Commas and spaces also occur inside cells. So the earliest separator in the list wins that
  // splits at least half as many lines as the best one.
  const separator =
    SEPARATORS[counts.findIndex((count) => 2 * count >= Math.max(...counts))] as string;
  const rows = lines.map((text, i) => ({ line: i + 1, cells: cellsOf(text, separator) }))
    .filter(({ cells }) =>
      !cells.every(isEmpty) && !(/^#/.test(cells[0] ?? "") && hasNumber(cells))
    );
  // A table from a spreadsheet may begin in any column, so empty columns on its left are dropped.
  const margin = rows.filter(({ cells }) => hasNumber(cells))
    .reduce((min, { cells }) => Math.min(min, cells.findIndex(Boolean)), Infinity);
  const table = rows.map(({ line, cells }) => ({ line, cells: cells.slice(margin) }));
  const nearby = table.slice(0, PROBED).flatMap(({ cells }) => cells);
  return { ...listIn(table, column) ?? gridsIn(table, separator, isCut), separator, nearby };
}

function cellsOf(line: string, separator: string): string[] {
  return trialCells(line, separator).map((cell) => cell.replace(/\*\*|`|<br ?\/?>/g, " ").trim());
}

const hasNumber = (cells: readonly string[]): boolean => cells.length > 1 && cells.some(isQuantity);
const isName = (cell = ""): boolean =>
  /\p{L}/u.test(cell) && !isQuantity(cell) && !/^(n\/a|x|nan|null)$/i.test(cell);

/**
 * Reads the rows as a list with one pair of regions in each row. Returns null if the table does not
 * have that form.
 */
function listIn(rows: readonly CsvLine[], column: string | undefined): Found | null {
  const endsIn = (cells: readonly string[]): number[] =>
    [FROM, TO].map((end) => cells.findIndex((cell) => end.test(wordsOf(cell))));
  const data = rows.filter(({ cells }) => hasNumber(cells));
  const named = rows.findLast(({ cells }, i) =>
    new Set([-1, ...endsIn(cells)]).size === 3 && !hasNumber(cells) &&
    rows[i + 1]?.cells.length === cells.length
  );
  const [from = 0, to = 1] = named ? endsIn(named.cells) : [];
  const isPair = ({ cells }: CsvLine): boolean => isName(cells[from]) && isName(cells[to]);
  if (2 * data.filter(isPair).length <= data.length) return null;
  const first = data.find(isPair) as CsvLine;
  const head = named ?? rows.findLast(({ line, cells }) => line < first.line && isName(cells[2]));
  const body = rows.filter((row) =>
    row.line > Math.min(head?.line ?? Infinity, first.line - 1) &&
    row.cells.join() !== head?.cells.join() &&
    !SUMMARY.test(row.cells[0] ?? "") && !row.cells[0]?.startsWith("#") &&
    (isPair(row) || hasNumber(row.cells))
  );
  // Without headings such as "from" and "to", the rows count as pairs of regions only if some name
  // occurs on both sides.
  const sources = new Set(body.map(({ cells }) => cells[from]));
  if (!named && body.length > 1 && !body.some(({ cells }) => sources.has(cells[to]))) {
    refuseUnknown();
  }
  const heads = head?.cells ?? first.cells.map(() => "");
  const at = latencyColumn(heads, first, column);
  const unitAt = heads.findIndex((head) => /^units?$/i.test(head));
  const pairs = body.map(({ line, cells }) => {
    requireWidth({ line, cells }, heads.length);
    const text = isQuantity(cells[at] ?? "") && unitAt >= 0
      ? `${cells[at]} ${cells[unitAt]}`
      : cells[at] ?? "";
    return { line, from: cells[from] ?? "", to: cells[to] ?? "", text, head: heads[at] ?? "" };
  });
  const unread = heads.filter((head, i) => head !== "" && ![from, to, at, unitAt].includes(i));
  return { pairs, headLines: head ? [head.line] : [], unread };
}

/**
 * Returns the index of the column that holds the latency. If several columns do, it prefers the
 * median, then the mean. Throws if the choice is unclear.
 */
function latencyColumn(
  heads: readonly string[],
  first: CsvLine,
  asked: string | undefined,
): number {
  requireWidth(first, heads.length);
  let columns = heads.map((head, at) => ({ head, at })).filter(({ at }) =>
    isQuantity(first.cells[at] ?? "")
  );
  const isLatency = (head: string): boolean =>
    namesLatency(head) || hasShortUnit(head) ||
    /^(one ?way|owd|value|time|median|p\d+|mean|avg|average|)$/.test(wordsOf(head));
  columns = columns.filter(({ head, at }) =>
    asked === undefined ? isLatency(head) : [head, `${at + 1}`].includes(asked)
  );
  if (columns.length === 0) refuseUnknown();
  for (const usual of [/\b(median|p50)\b/, /\b(mean|avg|average)\b/, /^(rtt|latency|ping)$/]) {
    const matching = columns.filter(({ head }) => usual.test(wordsOf(head)));
    if (matching.length > 0) columns = matching;
  }
  if (columns.length === 1) return columns[0]?.at as number;
  const names = someOf(columns.map(({ head, at }) => head || `${at + 1}`));
  throw new LineError(first.line, `the columns ${names} may each be the latency: keep only one`);
}

function requireWidth({ line, cells }: CsvLine, width: number): void {
  if (cells.slice(width).every(isEmpty)) return;
  const why = `the row has ${cells.length} cells, the header ${width}`;
  throw new LineError(line, `${why}: separate cells with commas, and give each column a head`);
}

/**
 * Reads the rows as one or more grids. A web page may split its matrix into several, as Azure's
 * does.
 */
function gridsIn(rows: readonly CsvLine[], separator: string, isCut: boolean): Found {
  const grids: { head: CsvLine; body: CsvLine[] }[] = [];
  for (const row of rows) {
    const grid = grids.at(-1);
    const [label = "", ...values] = row.cells;
    const isKnown = label !== "" && grid?.head.cells.includes(label, 1);
    if (hasNumber(row.cells) || isKnown) grid?.body.push(row);
    else if (values.some((cell) => isName(cell)) && !(grid && label.startsWith("#"))) {
      grids.push({ head: row, body: [] });
    } else if (values.some(Boolean) && !label.startsWith("#")) grid?.body.push(row);
  }
  const filled = grids.filter(({ body }) => body.length > 0);
  // If the text is cut, the last grid is ignored, because the rows that prove it to be a matrix may
  // come after the cut.
  if (isCut && filled.length > 1) filled.pop();
  const all = filled.flatMap(({ head, body }) => gridPairs(head, body, separator));
  return {
    pairs: all.filter(({ from, to }) => !SUMMARY.test(from) && !SUMMARY.test(to)),
    headLines: filled.map(({ head }) => head.line),
    unread: [...new Set(all.flatMap(({ from, to }) => [from, to]))].filter((name) =>
      SUMMARY.test(name)
    ),
  };
}

function gridPairs(head: CsvLine, body: readonly CsvLine[], separator: string): Pair[] {
  const lacksCorner = head.cells[0] !== "" && body.some(({ cells }) => cells[0] === head.cells[0]);
  const [corner = "", ...names] = lacksCorner ? ["", ...head.cells] : head.cells;
  const zones = names.filter(isName).map((name) => zoneName(name).toLowerCase());
  if (!body.some(({ cells }) => zones.includes(zoneName(cells[0] ?? "").toLowerCase()))) {
    refuseUnknown();
  }
  // A triangular matrix may omit its empty cells. If each row is shorter than the one before, the
  // rows are aligned at the right edge.
  const changesBy = (step: number): boolean =>
    body.every(({ cells }, i) =>
      !cells.includes("") && cells.length === (body[0]?.cells.length ?? 0) + step * i
    );
  const isUpper = changesBy(-1);
  const isLower = changesBy(1);
  const isTransposed = /\b(to|dest\w*|dst)\b.* (from|source|src)\b/.test(wordsOf(corner));
  return body.flatMap((row) => {
    const { line, cells: [label = "", ...values] } = row;
    requireWidth(row, names.length + 1);
    const gap = names.length - values.length;
    if (gap > 0 && separator.startsWith(" ") && !isUpper && !isLower) {
      throw new LineError(line, "the row has fewer cells than the header: write - in empty cells");
    }
    return values.flatMap((text, i) => {
      const name = names[isUpper ? i + gap : i] ?? "";
      const [from, to] = isTransposed ? [name, label] : [label, name];
      return name === "" && text === ""
        ? []
        : { line, from, to, text, head: corner + (/ ?[([][muµ]?s[)\]]$/.exec(name)?.[0] ?? "") };
    });
  });
}
