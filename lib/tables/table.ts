/**
 * Finds the table in a text: its separator, its header, and the rows of data between any titles and
 * totals. In this folder, a *head* is the heading of a column, or the header row as a whole.
 *
 * Split into cells, a text takes many times as much memory. So a table keeps only its first rows,
 * and splits the others again for each scan.
 */
import { countsUp, headOf, isMissing, isQuantity, namesAllLegs, namesLatency } from "./cells.ts";
import { CsvError, type CsvLine, readCsv } from "./csv.ts";
import { LineError } from "./measurements.ts";
import { shareOf } from "./percentiles.ts";

export interface Table {
  readonly separator: string;
  /**
   * True if the table's numbers probably have decimal points: commas separate its cells, or it
   * comes from a tool that writes points.
   */
  readonly impliesPoint: boolean;
  /** The rows above the header, such as a title or comments. */
  readonly titles: readonly CsvLine[];
  readonly head: CsvLine | null;
  readonly firstRows: readonly CsvLine[];
  /**
   * Calls `visit` with each row of data. Returns the number of rows that were skipped: titles,
   * comments, repeated headers and totals.
   */
  scan(visit: (row: CsvLine) => void): number;
}

const LINES_MAX = 1_000_000;
const LINE_MAX = 4_000_000;
const COLUMNS_MAX = 2_000;
/** The approximate number of characters that are split into cells at a time. */
const CHUNK = 200_000;
/**
 * The pseudo-separator of a table with a single column. It is a control character that no text
 * contains.
 */
const NONE = "\x1f";
/** The number of rows at the start of a table from which its separator and header are guessed. */
const PROBED = 200;
/**
 * Matches a cell that records a failed measurement. Such a cell is data and not a heading, even in
 * the first row.
 */
const FAILED = /^(inf|infinity|timed out)$/i;
const COLOUR_CODE = new RegExp(`${String.fromCharCode(27)}\\[[\\d;]*m`, "g");
const SUMMARY =
  /^((sub|grand )?totals?|sum(me)?|gesamt|mean|average|avg|mittelwert|median|min(imum)?|max(imum)?|count|std ?dev|p\d\d+)\b/i;

const filled = ({ cells }: CsvLine) => cells.filter((cell) => cell !== "");
const hasNumber = ({ cells }: CsvLine) => cells.some(isQuantity);
const isComment = ({ cells }: CsvLine) =>
  /^(#|\/\/)/.test(cells[0] ?? "") && !isMissing(cells[0] ?? "");
const isData = (row: CsvLine) => hasNumber(row) && !isComment(row);
const isRule = ({ cells }: CsvLine) => /^([-=+:|\s]{3,}$|```)/.test(cells.join(""));
const isUnit = (cell: string) => headOf(cell).unit !== null && headOf(cell).words === "";

/**
 * Returns the text without what editors and terminals add, such as byte order marks, carriage
 * returns and colour codes. Throws {@link LineError} if the text is binary or too large.
 */
export function plainText(given: string): string {
  // Also remove the Ctrl-Z with which DOS ends a file, and the brackets around a list that was
  // pasted from JSON or Python.
  const text = given.replaceAll("\uFEFF", "").replaceAll("\x1a", "").replaceAll(/\r\n?/g, "\n")
    .replaceAll("\u00a0", " ").replaceAll(COLOUR_CODE, "")
    .replace(/[０-９．]+/g, (digits) => digits.normalize("NFKC"))
    .replace(/^(\s*)\[([\d\s.,eE+-]*)\]\s*$/, "$1$2");
  if (text.includes("\0")) {
    throw new LineError(1, "the file is not text: save a workbook as CSV, or unpack an archive");
  }
  requireFewLines(text);
  return text;
}

/** Returns the index of the first newline from `from` on, or the text's length if there is none. */
function lineEndFrom(text: string, from: number): number {
  const index = text.indexOf("\n", from);
  return index === -1 ? text.length : index;
}

function requireFewLines(text: string): void {
  let line = 0;
  let filled = 0;
  for (let from = 0; from < text.length;) {
    const content = text.slice(from, lineEndFrom(text, from));
    from += content.length + 1;
    line++;
    if (content.trim() !== "") filled++;
    if (filled > LINES_MAX + 1 || line > 3 * LINES_MAX) {
      throw new LineError(line, `at most ${LINES_MAX} lines are allowed`);
    }
    if (content.length > LINE_MAX) {
      throw new LineError(line, `at most ${LINE_MAX} characters are allowed in a line`);
    }
  }
}

/** Returns a `Table` for rows that are already split and in memory. */
export function tableOfRows(
  head: CsvLine | null,
  rows: readonly CsvLine[],
  rowsLeftOut: number,
): Table {
  const scan: Table["scan"] = (visit) => {
    rows.forEach(visit);
    return rowsLeftOut;
  };
  const firstRows = rows.slice(0, PROBED);
  return { separator: ",", impliesPoint: true, titles: [], head, firstRows, scan };
}

/**
 * Finds the table in a text whose lines end in `\n`. `known` is the separator, if the caller knows
 * it. Both this function and the table's `scan` may throw {@link LineError}.
 */
export function readTable(text: string, known?: string): Table {
  // Excel may declare its separator in a first line such as "sep=;".
  const declared = /^"?sep=(.)"?\n/i.exec(text);
  const body = declared === null ? text : text.slice(declared[0].length - 1);
  const separator = known ?? declared?.[1] ?? separatorOf(body);
  const table = tableOf(() => rowsIn(body, separator), separator);
  if (separator === NONE) requireOneColumn(table);
  return transposed(table);
}

/**
 * Yields the non-empty rows of a text, splitting one chunk at a time to save memory. For malformed
 * quotes or too many columns, it throws {@link LineError}.
 */
export function* rowsIn(text: string, separator: string): Generator<CsvLine> {
  for (let from = 0, above = 0, wide = 0; from < text.length;) {
    const lines = text.slice(from, lineEndFrom(text, from + CHUNK)).split("\n");
    let rows: CsvLine[];
    try {
      rows = split(lines.join("\n"), separator);
    } catch (error) {
      if (!(error instanceof CsvError)) throw error;
      if (error.line === 1) throw new LineError(above + 1, error.message);
      // The chunk may have ended inside a quoted cell. Cut it before that row, which then begins
      // the next chunk.
      lines.length = error.line - 1;
      rows = split(lines.join("\n"), separator);
    }
    for (const { line, cells } of rows) {
      // Five rows may exceed the limit on columns, because a title and one row for each leg can
      // list their latencies horizontally (see `transposed`).
      if (cells.length > COLUMNS_MAX && ++wide > 5) requireFewColumns(above + line, cells.length);
      yield { line: above + line, cells };
    }
    from += lines.join("\n").length + 1;
    above += lines.length;
  }
}

export function requireFewColumns(line: number, count: number): void {
  if (count > COLUMNS_MAX) throw new LineError(line, `at most ${COLUMNS_MAX} columns are allowed`);
}

function split(text: string, separator: string): CsvLine[] {
  if (separator === NONE) {
    return text.split("\n").flatMap((line, i) => {
      const cell = line.trim().replace(/(?<![,;])[,;]+$/, "").replace(/^"(.*)"$/, "$1").trim();
      return cell === "" ? [] : [{ line: i + 1, cells: [cell] }];
    });
  }
  if (separator !== " ") return readCsv(text, separator);
  const lines = text.split("\n").map((line) =>
    line.trim().replace(/^#(Fields:)?\s+/, "#")
      // A unit belongs to the number or heading before it, so the space between them must not
      // separate cells.
      .replace(/ (?=[([]|[mnuµμ]s\b)|(?<=\d) (?=(s|[mnuµ]?sec\w*)\b)/g, "\u00a0")
      .replace(/("[^"]*")|[ \t]+/g, (_, quoted?: string) => quoted ?? "\t")
  );
  return readCsv(lines.join("\n"), "\t");
}

/**
 * Guesses the separator by trying each candidate on the first lines. Commas and spaces also occur
 * inside numbers, so they count as separators only if the header agrees, or if the lines are not
 * numbers as they stand.
 */
function separatorOf(text: string): string {
  const lines = text.trimStart().slice(0, LINE_MAX).split("\n", 5 * PROBED)
    .filter((line) => line.trim() !== "").slice(0, PROBED / 2);
  const trial = (separator: string) => {
    const all = lines.flatMap((line) => {
      try {
        return split(line, separator);
      } catch (error) {
        if (error instanceof CsvError) return [];
        throw error;
      }
    });
    const { head, firstRows: rows } = tableOf(() => all, separator);
    const data = rows.filter((row) =>
      hasNumber(row) && (separator === NONE || row.cells.length > 1) &&
      !(separator === " " && row.cells.some((cell) => cell.endsWith(",")))
    );
    const isUsual = 2 * data.length > rows.filter(hasNumber).length;
    return { separator, head, data: isUsual ? data : [] };
  };
  const hasSpacedCommas = lines.some((line) => /\d,\d+, \d+,\d/.test(line));
  const trials = ["\t", ";", "|", ...hasSpacedCommas ? [", "] : [], ",", " ", NONE].map(trial);
  const legs = trials.find(({ head }) => head !== null && namesAllLegs(head.cells));
  if (legs !== undefined) return legs.separator;
  const most = Math.max(...trials.map(({ data }) => data.length));
  const likely = trials.filter(({ data }) => 2 * data.length > most);
  const isCertain = ({ separator, head, data }: typeof trials[number]) => {
    if (separator !== "," && separator !== " ") return true;
    if (head === null) return separator === " ";
    const heads = filled(head);
    // Do not split a heading that is prose: "Latency, ms" is one heading, and so is any text with
    // ", " above rows that have no space after their commas.
    const isProse = heads.slice(1).some(isUnit) ||
      separator === "," && lines.some((line) => line.includes(`${heads[0]}, `));
    return !isProse && head.cells.length > 1 && heads.at(-1) !== head.cells[0] &&
      head.cells.length === data[0]?.cells.length;
  };
  return (likely.find(isCertain) ?? likely[0])?.separator ?? ",";
}

function tableOf(lines: () => Iterable<CsvLine>, separator: string): Table {
  const top = firstOf(lines()).filter((row) => !isRule(row));
  const start = bodyStart(top.slice(0, PROBED / 2));
  const titles = top.slice(0, start);
  const head = takeHead(titles);
  const headKey = head?.cells.join().toLowerCase();
  let rowsLeftOut = 0;
  function* body(): Generator<CsvLine> {
    // Rows that look like a footer are held back here. If an ordinary row follows, they were data
    // after all.
    const held: CsvLine[] = [];
    let first: CsvLine | undefined;
    let seen = 0;
    rowsLeftOut = titles.length;
    for (const row of lines()) {
      if (isRule(row) || seen++ < start) continue;
      const isHead = row.cells.join().toLowerCase() === headKey;
      if (isHead || isComment(row) || /^(sub)?total\b/i.test(row.cells[0] ?? "")) {
        rowsLeftOut++;
        continue;
      }
      held.push(row);
      if (!first || !isFooter(row, first) || held.length > PROBED) yield* held.splice(0);
      first ??= row;
    }
    // If at least two thirds of the rows look like a footer, the table consists of statistics, and
    // those rows are its data.
    if (held.length >= 2 * (seen - start - held.length)) yield* held.splice(0);
    rowsLeftOut += held.length;
  }
  const scan: Table["scan"] = (visit) => {
    for (const row of body()) visit(row);
    return rowsLeftOut;
  };
  const impliesPoint = separator === ",";
  return { separator, impliesPoint, titles, head, firstRows: firstOf(body()), scan };
}

function firstOf(rows: Iterable<CsvLine>): CsvLine[] {
  const first: CsvLine[] = [];
  for (const row of rows) {
    first.push(row);
    if (first.length === PROBED) break;
  }
  return first;
}

/** Returns the index of the first row of data, below the titles and the header. */
function bodyStart(rows: readonly CsvLine[]): number {
  // A title may contain a number, as in "Samples;40", but does not begin with one. So the first row
  // that does is data.
  const end = rows.findIndex((row) => isQuantity(filled(row)[0] ?? ""));
  const above = end === -1 ? rows.slice(0, 10) : rows.slice(0, end);
  const named = above.findIndex((row) =>
    !hasNumber(row) &&
    (namesAllLegs(row.cells) ||
      row.cells.some(namesLatency) && filled(row).length > 1 && !isComment(row))
  );
  const shapeOf = ({ cells }: CsvLine) => cells.map(isQuantity).join();
  const data = rows.slice(named + 1).filter(isData);
  const typical = data[data.length >> 1];
  if (typical === undefined) return Math.max(named + 1, Math.min(1, rows.length));
  let start = rows.findIndex((row, i) =>
    i > named && isData(row) && (i === end || shapeOf(row) === shapeOf(typical))
  );
  // A row with a time and a missing or damaged value belongs to the data, and is not a title.
  const isTimed = ({ cells }: CsvLine) => cells.length > 1 && /\d[-/:.]\d/.test(cells[0] ?? "");
  const isTimedData = (row: CsvLine) =>
    isTimed(row) && isTimed(typical) &&
    row.cells.slice(1).every((cell) => isMissing(cell) || /\p{N}/u.test(cell));
  const fitsTable = (row: CsvLine) =>
    isData(row) && (named !== -1 || row.cells.length === typical.cells.length);
  const recordsFailure = (row: CsvLine) =>
    filled(row).some((cell) => isMissing(cell) || FAILED.test(cell));
  const belongs = (row: CsvLine) => isTimedData(row) || fitsTable(row) || recordsFailure(row);
  while (start > named + 1 && belongs(rows[start - 1] as CsvLine)) start--;
  return start;
}

/**
 * Returns true if the row is a comment that is not a header. A comment may serve as the header, as
 * in `# latency_us`, but a unit in any other comment must not be applied to the column.
 */
function isRemark(row: CsvLine): boolean {
  const isHead = (cell: string) =>
    filled(row).length > 1 || /^(time|value|)$/.test(cell) || namesLatency(cell);
  const names = filled(row).map((cell) => headOf(cell).words.replace(/ ?\bin$/, ""));
  return isComment(row) && !names.every((name) => isHead(name) && name.split(" ").length < 4);
}

/**
 * Removes the header from `above`, the rows above the data, and returns it. If the units have their
 * own row below the names, the two rows are merged.
 */
function takeHead(above: CsvLine[]): CsvLine | null {
  const at = above.findLastIndex((row) => !isComment(row) || namesAllLegs(row.cells));
  const isNamed = at !== -1 &&
    above[at]?.cells.some((cell) => namesLatency(cell) || headOf(cell).leg !== null);
  if (!isNamed && above.slice(-1).some(isRemark)) return null;
  const [last] = above.splice(isNamed ? at : -1, 1);
  if (last === undefined) return null;
  const names = above.at(-1);
  const isUnits = filled(last).some(isUnit) && !namesAllLegs(last.cells) &&
    filled(last).every((cell) => isUnit(cell) || isMissing(cell));
  if (names === undefined || !isUnits || names.cells.length < last.cells.length) return last;
  above.pop();
  const cells = names.cells.map((name, i) =>
    last.cells[i] && headOf(name).unit === null ? `${name} (${last.cells[i]})` : name
  );
  return { line: names.line, cells };
}

/**
 * Returns true if the row looks like a footer: a total or other statistic, or a closing remark of
 * several words. A single word does not count, because it may be a failed measurement.
 */
function isFooter(row: CsvLine, first: CsvLine): boolean {
  const isLabel = (cell: string, i: number) =>
    SUMMARY.test(cell) && !SUMMARY.test(first.cells[i] ?? "");
  // In a table of percentiles, a row such as "max" is data and not a footer.
  if (row.cells.some(isLabel)) return !first.cells.some((cell) => shareOf(cell) === 0.5);
  const [text = "", ...others] = filled(row);
  const isProse = /^\D\S*\s+\S|^\(?\d+ (rows|records|samples)/.test(text);
  return isProse && !hasNumber(row) && others.length <= 1;
}

/**
 * Throws {@link LineError} if a single column such as `1,5`, `2,7`, `3,4` could also be two
 * columns: row numbers, and whole latencies.
 */
function requireOneColumn({ firstRows: rows }: Table): void {
  const before = rows.map(({ cells }) => Number(/^(\d+),\d+$/.exec(cells[0] ?? "")?.[1]));
  if (rows.length < 5 || !countsUp(before)) return;
  const { line, cells } = rows[0] as CsvLine;
  throw new LineError(
    line,
    `'${cells[0]}' may be one number, or a row number and a latency: write decimal points, ` +
      "or a first line with two heads, such as n,latency",
  );
}

/**
 * Turns latencies that run along rows into columns. That applies to a single row of numbers, and to
 * one labelled row for each leg. Any other table is returned as it is.
 */
function transposed(table: Table): Table {
  const { head, firstRows: rows } = table;
  const [first] = rows;
  if (first === undefined || rows.length > 4) return table;
  const labels = rows.map(({ cells }) => cells[0] ?? "");
  const isList = rows.length === 1 && filled(first).slice(1).every(isQuantity) &&
    (head === null || 2 * filled(head).length <= filled(first).length);
  if (!isList && !(head === null && namesAllLegs(labels))) return table;
  const lists = rows.map((row) => isList ? filled(row) : row.cells);
  const length = Math.max(...lists.map((list) => list.length));
  const transposedRows = Array.from(
    { length },
    (_, i) => ({ line: first.line, cells: lists.map((list) => list[i] ?? "") }),
  );
  const label = hasNumber(transposedRows[0] as CsvLine) ? null : transposedRows.shift() as CsvLine;
  const title = head === null ? null : { line: head.line, cells: [filled(head).join(", ")] };
  const { separator, impliesPoint, titles, scan } = table;
  const upright = tableOfRows(label ?? title, transposedRows, scan(() => {}));
  return { ...upright, separator, impliesPoint, titles };
}
