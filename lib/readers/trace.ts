/**
 * Reads a *trace*, a recorded workload: a table of time, key and operation, or one of Twitter's
 * cache traces.
 */
import { validateKey } from "../dynamo/requests/request_options.ts";
import { KEY_BYTES_MAX, VALUE_BYTES_MAX } from "../dynamo/types/config.ts";
import { formatCount, formatDuration, formatSpan, listed, plural } from "../text/format.ts";
import { headOf, isMissing } from "../tables/cells.ts";
import { LineError } from "../tables/measurements.ts";
import type { CurveOptions } from "./curve_csv.ts";
import type { TimeCell } from "./curve_times.ts";
import { type FileFields, leftOut, someOf } from "./file_fields.ts";
import { rowsOf, unixText } from "./text_rows.ts";
import { actOf, type Layout, layoutOf, PROBED, TWITTER_HEADS, WORDS } from "./trace_layout.ts";
import { traceSizes } from "./trace_sizes.ts";
import { traceTimes } from "./trace_times.ts";
import { VALUE_BYTES_MIN } from "../simulation/workload/workload_plan.ts";

const ROWS_MAX = 1_000_000;
/**
 * The most bytes that all writes of a trace may add up to; the value size is lowered to fit. A run
 * that keeps the checkers' record holds every written value in memory.
 */
const WRITTEN_BYTES_MAX = 1e9;

interface Request extends TimeCell {
  readonly act: string;
  readonly key: string;
  /**
   * The text of the row's size cell. It is empty unless the row writes a value and the trace has
   * sizes.
   */
  readonly size: string;
}

/**
 * Reads a trace as the workload of a scenario. In the result, `fields.trace.rows` has one line "µs
 * act key" for each request. Throws {@link LineError} or {@link RangeError}.
 */
export function readTrace(given: string, options: CurveOptions): FileFields {
  const text = unixText(given);
  const layout = layoutOf(text);
  const { separator, heads, at } = layout;
  const { requests, skipped, nearby } = requestsIn(bodyOf(text, layout), layout);
  if (requests.length === 0) {
    const found = skipped.length === 0 ? "" : `, only ${someOf(skipped)}`;
    throw new RangeError(`the trace has no row with a key and get, put, delete or incr${found}`);
  }
  const evidence = { ...options, nearby, impliesPoint: separator === "," };
  const { sizes, warnings: sizeWarnings } = traceSizes(requests, evidence);
  const { seconds, are, warnings } = traceTimes(
    requests,
    headOf(heads[at.time] ?? "").unit,
    separator,
    evidence,
  );
  const { timed, notes } = scheduleOf(requests, seconds);
  const rows = timed.map(({ us, request }) => `${us} ${request.act} ${request.key}`).join("\n");
  const mean = Math.round(sizes.reduce((sum, bytes) => sum + bytes, 0) / sizes.length);
  const fitting = Math.min(VALUE_BYTES_MAX, Math.floor(WRITTEN_BYTES_MAX / sizes.length));
  const valueBytes = Math.min(Math.max(mean, VALUE_BYTES_MIN), fitting);
  const size = mean === valueBytes
    ? "the mean size written"
    : `the nearest to the mean size written, ${mean}, that a run can hold`;
  const unread = heads.filter((head, i) => head !== "" && !Object.values(at).includes(i));
  const source = heads === TWITTER_HEADS
    ? "the columns of Twitter's cache traces"
    : `the columns ${listed(heads.filter((_, i) => Object.values(at).includes(i)))}`;
  const titles = layout.above.filter((line) => /\p{L}/u.test(line)).length -
    (heads === TWITTER_HEADS ? 0 : 1);
  const about = [
    `Read a trace of ${summaryOf(requests, timed.at(-1)?.us ?? 0)}, from ${source}.`,
    `Times are ${[are, ...notes].join("; ")}.`,
    ...sizes.length > 0 ? [`Values have ${plural(valueBytes, "byte")}, ${size}.`] : [],
    leftOut([
      skipped.length > 0 && someOf(skipped),
      titles > 0 && `${plural(titles, "line")} above the table`,
      unread.length > 0 && `${plural(unread.length, "column")} (${someOf(unread)})`,
    ]),
  ];
  return {
    about: [about.join(" "), ...warnings, ...sizeWarnings].join("\n"),
    fields: { trace: { rows }, sharedContexts: true, ...sizes.length > 0 && { valueBytes } },
  };
}

/**
 * Returns the text with the header and everything above it blanked, so that line numbers stay the
 * same. It counts the rows before any splitting, to refuse an oversized trace quickly.
 */
function bodyOf(text: string, { above }: Layout): string {
  const body = "\n".repeat(above.length) + text.slice([...above, ""].join("\n").length);
  const filledLine = /\w.*/g;
  for (let rows = 1; filledLine.test(body); rows++) {
    if (rows <= ROWS_MAX) continue;
    throw new RangeError(
      `a trace may have at most ${formatCount(ROWS_MAX)} rows: ` +
        `cut the file with head -n ${ROWS_MAX + above.length} FILE > part.csv`,
    );
  }
  return body;
}

interface Rows {
  readonly requests: readonly Request[];
  /**
   * Descriptions of the skipped rows, such as "3 rows with no key", with the most frequent reason
   * first.
   */
  readonly skipped: readonly string[];
  /**
   * The cells of the first requests, as evidence for the decimal mark. Keys are left out, because
   * they may only look like numbers.
   */
  readonly nearby: readonly string[];
}

function requestsIn(body: string, layout: Layout): Rows {
  const { separator, heads, at } = layout;
  const isTwitter = heads.length === 7 && at.key === 1 && at.size === 3 && at.operation === 5;
  const requests: Request[] = [];
  const nearby: string[] = [];
  const counts = new Map<string, number>();
  for (let { line, cells } of rowsOf(body, separator)) {
    const isWide = cells.findLastIndex((cell) => cell !== "") >= heads.length;
    // Twitter's format has no quotes, so surplus cells are parts of a key that contains the
    // separator.
    if (isWide && isTwitter) {
      cells = cells.toSpliced(1, cells.length - 6, cells.slice(1, -5).join(separator));
    }
    const isComment = at.key !== 0 && cells[0]?.startsWith("#") && !isMissing(cells[0]) &&
      (at.time === 0 || !actOf(cells[at.operation] ?? ""));
    if (isWide && !isTwitter && !isComment) {
      const why = `the row has ${cells.length} cells, the header ${heads.length}`;
      throw new LineError(line, `${why}: put double quotes around a cell that has '${separator}'`);
    }
    const time = cells[at.time] ?? "";
    const key = cells[at.key] ?? "";
    const word = cells[at.operation] ?? "";
    const skipReason = isComment ? "a comment" : skipReasonOf(word, key);
    if (skipReason !== null) {
      counts.set(skipReason, (counts.get(skipReason) ?? 0) + 1);
      continue;
    }
    const act = actOf(word) as string;
    const text = at.date >= 0 && /^\d+:/.test(time) && at.date !== at.time
      ? `${cells[at.date]} ${time}`
      : time;
    const writes = at.size >= 0 && (act === "put" || act === "update");
    requests.push({ line, text, act, key, size: writes ? cells[at.size] ?? "" : "" });
    if (requests.length <= PROBED) {
      nearby.push(...cells.slice(0, heads.length).toSpliced(at.key, 1));
    }
  }
  const ranked = [...counts].sort((a, b) => b[1] - a[1]);
  const skipped = ranked.map(([skipReason, rows]) => `${plural(rows, "row")} with ${skipReason}`);
  return { requests, skipped, nearby };
}

/** Returns the reason why a row with this operation and key cannot be run, or null if it can. */
function skipReasonOf(word: string, key: string): string | null {
  if (word === "") return "no operation";
  if (actOf(word) === undefined) return `the unknown operation '${word}'`;
  if (key === "") return "no key";
  if (key === "." || key === "..") return `the key '${key}' (not allowed in a URL)`;
  if (key.includes("\n")) return "a line break in the key";
  return validateKey(key) === null ? null : `a key of over ${KEY_BYTES_MAX} bytes`;
}

interface Timed {
  us: number;
  readonly request: Request;
}

function scheduleOf(
  requests: readonly Request[],
  seconds: readonly number[],
): { timed: Timed[]; notes: string[] } {
  const start = seconds.reduce((a, b) => Math.min(a, b));
  const timed = requests.map((request, i) => ({
    us: Math.round((seconds[i] as number - start) * 1e6),
    request,
  }));
  const early = timed.filter(({ us }, i) => us < (timed[i - 1]?.us ?? 0)).length;
  timed.sort((a, b) => a.us - b.us);
  const spread = seconds.every(Number.isInteger) ? spreadOut(timed) : 0;
  const notes: string[] = [];
  if (early > 0) notes.push(`the rows were sorted by time (${formatCount(early)} out of order)`);
  if (spread > 0) {
    notes.push(`${plural(spread, "row")} that share a second are spread evenly over it`);
  }
  return { timed, notes };
}

/**
 * Spreads rows that have the same time evenly over their second, because times in whole seconds
 * would turn a steady load into bursts. Returns the number of rows affected.
 */
function spreadOut(timed: readonly Timed[]): number {
  let spread = 0;
  for (let from = 0, to = 0; from < timed.length; from = to) {
    while (timed[to]?.us === timed[from]?.us) to++;
    const group = timed.slice(from, to);
    for (const [i, row] of group.entries()) row.us += Math.floor(1e6 * i / group.length);
    if (group.length > 1) spread += group.length;
  }
  return spread;
}

function summaryOf(requests: readonly Request[], spanUs: number): string {
  const acts = Object.keys(WORDS).flatMap((name) => {
    const count = requests.filter(({ act }) => act === name).length;
    return count === 0 ? [] : plural(count, name === "update" ? "read-modify-write" : name);
  });
  const keys = plural(new Set(requests.map(({ key }) => key)).size, "key");
  const rate = Number((1e6 * (requests.length - 1) / spanUs).toPrecision(3));
  const format = spanUs < 6e8 ? formatSpan : formatDuration;
  const span = spanUs === 0
    ? "at one instant"
    : `over ${format(spanUs / 1_000)}, ${rate} a second on average`;
  return `${plural(requests.length, "row")} (${listed(acts)}) on ${keys} ${span}`;
}
