/**
 * Reads a published table of latencies between regions as a scenario's `network.zones`. Mistaking a
 * round trip for one way doubles every result, so the file or the user must say which of the two
 * the numbers are.
 */
import { inMs, type TimeUnit, timeUnitNamed } from "../random/duration.ts";
import { LATENCY_MS_MAX } from "../random/latency.ts";
import { listed, plural } from "../text/format.ts";
import { headOf, markOf, numberOf, quantityOf } from "../tables/cells.ts";
import { decimalWarnings } from "../tables/decimal_warning.ts";
import { firstPart } from "../tables/first_part.ts";
import { LineError } from "../tables/measurements.ts";
import { plainText } from "../tables/table.ts";
import type { CurveOptions } from "./curve_csv.ts";
import { type FileFields, leftOut, someOf } from "./file_fields.ts";
import { jsonIn, zoneJson } from "./zone_json.ts";
import {
  isEmpty,
  NoMatrixError,
  type Pair,
  refuseUnknown,
  zoneName,
  zoneTable,
} from "./zone_table.ts";
import { ID, ID_RULE } from "../config/fields.ts";

type Kind = "round-trips" | "one-way";

/** The error for a file that does not say whether its latencies are round trips or one way. */
export class UnclearTripsError extends RangeError {
  static readonly why =
    "the file does not say clearly whether its latencies are round trips or one way";

  constructor() {
    super(`${UnclearTripsError.why}: add "zonesAre": "round-trips" or "one-way" to network`);
  }
}

interface Table {
  readonly pairs: readonly Pair[];
  /**
   * The lines of text around the table, which may give the unit or say whether these are round
   * trips.
   */
  readonly prose: readonly string[];
  readonly unread?: readonly string[];
  readonly nearby?: readonly string[];
  /** The separator between the table's cells. Absent for JSON. */
  readonly separator?: string;
}

const HALF_TRIP = /\b(rtt ?\/ ?2|half (of )?(the |an? )?(rtt|round ?trip))/g;
/**
 * Matches a unit in prose only if it is marked as one, as in "(us)" or "in seconds". Unmarked words
 * like "us" or "every 5 seconds" do not give the table's unit.
 */
const MARKED_UNIT = /(?<=[([]|\bin |[Uu]nits?: ?)(us|s|sec|seconds)(?![\w-])/g;
const SHORT_UNIT = /(?<![\p{L}\d]|\d )([mnµμ]s|([Mm]illi|[Mm]icro|[Nn]ano)seconds)\b/gu;

/**
 * Reads a matrix of latencies. `are` is the user's statement of whether they are round trips. In
 * the result, `fields.zones` has one-way latencies in ms.
 *
 * Throws {@link LineError} or {@link RangeError}.
 */
export function readZoneMatrix(
  text: string,
  are: Kind | undefined,
  options: CurveOptions,
): FileFields {
  const json = jsonIn(text);
  if (json !== undefined) return jsonMatrixIn(zoneJson(json), are);
  const first = firstPart(text);
  try {
    if (first !== null) matrixIn(tableIn(first, options, true), "round-trips", options, true);
  } catch (error) {
    // Not every error in the first part is final: the rest of the file may still settle the decimal
    // mark, or have a latency above 0.
    const isFinal = error instanceof LineError
      ? error.option === undefined
      : error instanceof NoMatrixError;
    if (isFinal) throw error;
  }
  return matrixIn(tableIn(text, options, false), are, options, false);
}

/**
 * Reads a matrix that came from JSON. Its numbers always have a decimal point, and its errors have
 * no line numbers.
 */
function jsonMatrixIn(table: Table, are: Kind | undefined): FileFields {
  try {
    table.pairs.filter(({ text }) => text.includes(",")).forEach(refuseLatency);
    return matrixIn(table, are, { decimal: "point" }, false);
  } catch (error) {
    throw error instanceof LineError ? new RangeError(error.message) : error;
  }
}

function tableIn(text: string, options: CurveOptions, isCut: boolean): Table {
  const lines = plainText(text).normalize().split("\n");
  const { pairs, headLines, unread, separator, nearby } = zoneTable(lines, options.column, isCut);
  const tableLines = new Set([...headLines, ...pairs.map(({ line }) => line)]);
  const prose = lines.filter((line, i) => !tableLines.has(i + 1) && /[\p{L}\d]/u.test(line));
  return { pairs, prose, unread, separator, nearby };
}

function matrixIn(
  { pairs, prose, unread = [], nearby = [], separator = "" }: Table,
  are: Kind | undefined,
  options: CurveOptions,
  isCut: boolean,
): FileFields {
  const cells = pairs.filter(({ text }) => !isEmpty(text))
    .map((pair) => ({ ...pair, ...quantityOf(pair.text) ?? refuseLatency(pair) }));
  if (cells.every(({ from, to }) => from === to)) refuseUnknown();
  const renamed = checkNames(cells);
  const { kind, reason } = kindOf(are, [...new Set(cells.map(({ head }) => head))], prose);
  const mark = options.decimal ?? markOf(cells, separator, "times");
  const proseUnits = new Set(
    [MARKED_UNIT, SHORT_UNIT].flatMap((unit) => prose.join("\n").match(unit) ?? []).map(
      timeUnitNamed,
    ),
  );
  const units = new Set<string>();
  const zones = new Map<string, Map<string, string>>();
  let zeros = 0;
  for (const cell of cells) {
    const unit = cell.unit ?? headOf(cell.head).unit ?? onlyUnit([...proseUnits]);
    const ms = inMs(numberOf(cell.digits, mark), unit ?? "ms") / (kind === "one-way" ? 1 : 2);
    if (!(ms >= 0 && ms < Infinity)) refuseLatency(cell);
    // A log with the columns time, src and dst looks like a list of latencies, but its times are
    // Unix times.
    if (isCut && headOf(cell.head).words === "time" && unit === null && ms > LATENCY_MS_MAX) {
      throw new LineError(cell.line, `'${cell.text}' is not a latency: it is longer than a day`);
    }
    // A 0 is skipped, because no message takes no time. It only fills the diagonal, or the unused
    // half of a triangular matrix.
    if (ms === 0) {
      zeros++;
      continue;
    }
    units.add(unit ?? "ms (assumed, as no unit is given)");
    const from = zoneName(cell.from);
    const to = zoneName(cell.to);
    const row = zones.get(from) ?? new Map<string, string>();
    if (row.has(to) && row.get(to) !== `${ms}`) {
      throw new LineError(cell.line, `${from} to ${to} has two different latencies: keep only one`);
    }
    zones.set(from, row.set(to, `${ms}`));
  }
  if (zones.size === 0) throw new RangeError("all latencies are 0: write each in ms, such as 80");
  const count = [...zones.values()].reduce((sum, row) => sum + row.size, 0);
  const names = new Set([...zones].flatMap(([from, row]) => [from, ...row.keys()]));
  const empty = pairs.length - cells.length + zeros;
  const size = `${plural(count, "latency", "latencies")} between ${plural(names.size, "zone")}`;
  const about = [
    `Read a matrix of ${size}, in ${listed([...units])}.`,
    `They are ${kind === "one-way" ? "one way" : "round trips and were halved"}, ${reason}.`,
    ...renamed.length > 0 ? [`Renamed ${someOf(renamed)}.`] : [],
    leftOut([
      empty > 0 && `${plural(empty, "cell")} with no value or 0`,
      unread.length > 0 && `the values of ${someOf(unread)}`,
      prose.length > 0 && plural(prose.length, separator === "" ? "other field" : "other line"),
    ]),
  ];
  const entries = [...zones].map(([from, row]) => [from, Object.fromEntries(row)]);
  const evidence = { ...options, nearby, impliesPoint: separator === "," };
  return {
    about: [about.join(" "), ...decimalWarnings(cells, mark, evidence)].join("\n"),
    fields: { zones: Object.fromEntries(entries) },
  };
}

function refuseLatency({ line, text }: Pair): never {
  throw new LineError(line, `'${text}' is not a latency: write a number such as 80, or nothing`);
}

function onlyUnit(units: readonly (TimeUnit | null)[]): TimeUnit | null {
  if (units.length <= 1) return units[0] ?? null;
  throw new RangeError(
    `the text names the units ${units.join(" and ")}: put one in the header, as in latency_ms`,
  );
}

/**
 * Decides whether the latencies are round trips or one way, with a reason for the user. The user's
 * word counts first, then the table's headings, then the text around the table.
 */
function kindOf(
  are: Kind | undefined,
  heads: readonly string[],
  prose: readonly string[],
): { kind: Kind; reason: string } {
  const stated = kindIn(heads) ?? kindIn(prose);
  const kind = are ?? stated;
  if (kind === undefined) throw new UnclearTripsError();
  if (stated === kind) return { kind, reason: "as the file says" };
  const conflict = stated === undefined
    ? ""
    : `, although the file says ${stated.replace("-", " ")}`;
  return { kind, reason: `as you have said${conflict}` };
}

/**
 * Returns whether the texts speak of round trips or of one-way latencies. Returns undefined if they
 * mention neither, or both.
 */
function kindIn(texts: readonly string[]): Kind | undefined {
  const words = texts.join("\n").replace(/(?<=[a-z]{2})(?=[A-Z])|[_\p{Pd}]/gu, " ").toLowerCase()
    .replace(HALF_TRIP, "one way ");
  const isRound = /\b(rtts?|round ?trips?|(cloud)?pings?)\b/.test(words);
  if (isRound === /\b(one ?way|owd)\b/.test(words)) return undefined;
  return isRound ? "round-trips" : "one-way";
}

/**
 * Throws {@link LineError} if a region's label is invalid or clashes with another, and returns
 * descriptions of the labels that had to be renamed. A region may be spelled out as a source and
 * given by its code as a destination.
 */
function checkNames(pairs: readonly Pair[]): string[] {
  const renamed = new Set<string>();
  const seen = new Map<string, { name: string; from?: string; to?: string }>();
  for (const pair of pairs) {
    for (const side of ["from", "to"] as const) {
      const label = pair[side];
      const name = zoneName(label);
      if (!ID.test(name)) {
        throw new LineError(
          pair.line,
          `'${label}' cannot name a zone: use ${ID_RULE}`,
        );
      }
      const known = seen.get(name.toLowerCase()) ?? { name };
      const other = known.name === name ? known[side] ?? label : known.name;
      if (other !== label) {
        const why = `the names '${other}' and '${label}' clash`;
        throw new LineError(
          pair.line,
          `${why}: spell them alike if they are one zone, or rename one`,
        );
      }
      seen.set(name.toLowerCase(), { ...known, [side]: label });
      if (name !== label) renamed.add(`'${label}' to ${name}`);
    }
  }
  return [...renamed];
}
