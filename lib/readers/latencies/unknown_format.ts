/**
 * Improves the error for a file in an unknown format. Such a file is tried as a table, and if it is
 * none, the table reader's error about a quote or a column would mislead. The checks here only
 * change the wording of an error: they never reject a file themselves.
 */
import { isQuantity } from "../../tables/cells.ts";
import { LineError } from "../../tables/measurements.ts";
import { readTable } from "../../tables/table.ts";

/**
 * The signatures of tools that have no reader. Their summaries may look like tables, but no column
 * holds single latencies.
 */
const UNSUPPORTED_TOOLS: Readonly<Record<string, RegExp>> = {
  "redis-benchmark":
    /\d requests completed in|% <= [\d.]+ milliseconds|^"test","rps"|requests per second, p50=/m,
  "memtier_benchmark": /Ops\/sec\s+Hits\/sec\s+Misses\/sec/,
  "Locust": /Requests\/s\W+Failures\/s|\bName +# reqs/,
};
const ADVICE = {
  latencies: "the head latency_ms and one latency in each row, or rows such as p50,2ms and p99,9ms",
  loads: "the heads time,load and rows such as 0,10 and 60,80",
} as const;

/**
 * Returns the error to show in place of a reader's `error`: that same error, or one that says the
 * format is unknown. `text` is empty unless the file was tried as a table.
 */
export function refusalOf(error: LineError, text: string, subject: keyof typeof ADVICE): LineError {
  const tool = Object.entries(UNSUPPORTED_TOOLS).find(([, sign]) => sign.test(text))?.[0];
  if ((tool === undefined || subject === "loads") && mayBeTable(text)) return error;
  const why = tool ? `it looks like output of ${tool}, which has no reader` : "no table was found";
  return new LineError(1, `the format is unknown: ${why}. Give a table with ${ADVICE[subject]}`);
}

/**
 * Returns true if the text could be a table. It returns false for JSON, for XML, and for a report
 * whose lines of words do not form columns.
 */
function mayBeTable(text: string): boolean {
  if (/^\s*((\[\s*)?\{|<[?!a-z])/i.test(text)) return false;
  try {
    // Quotes are removed, so that a stray one does not hide the shape of the rows.
    const { separator, titles, head, firstRows } = readTable(text.replaceAll('"', ""));
    const isHeaded = head !== null && !/[:=]/.test(head.cells.join());
    if (isHeaded && firstRows.every(({ cells }) => cells.length === head.cells.length)) return true;
    const numeric = firstRows.filter(({ cells }) => cells.some(isQuantity));
    if (separator !== " " && numeric.length > 1) return true;
    const width = numeric[numeric.length >> 1]?.cells.length;
    const alike = numeric.filter(({ cells }) => cells.length === width);
    const above = titles.filter(({ cells }) => !cells[0]?.startsWith("#"));
    return 2 * alike.length >= above.length + firstRows.length;
  } catch (error) {
    // Without quotes, `readTable` fails only on a real table: one that is too wide, or whose commas
    // are ambiguous.
    if (error instanceof LineError) return true;
    throw error;
  }
}
