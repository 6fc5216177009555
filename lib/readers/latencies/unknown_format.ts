/**
 * Text of no known tool is tried as a table. If it is none, the table reader's complaint about a
 * quote or a column misleads. These checks only word a refusal: they never cause one.
 */
import { isQuantity } from "../../tables/cells.ts";
import { LineError } from "../../tables/measurements.ts";
import { readTable } from "../../tables/table.ts";

/** Their summaries may pass for tables, but no column holds single latencies. */
const UNREAD_TOOLS: Readonly<Record<string, RegExp>> = {
  "redis-benchmark":
    /\d requests completed in|% <= [\d.]+ milliseconds|^"test","rps"|requests per second, p50=/m,
  "memtier_benchmark": /Ops\/sec\s+Hits\/sec\s+Misses\/sec/,
  "Locust": /Requests\/s\W+Failures\/s|\bName +# reqs/,
};
const ADVICE = {
  latencies: "the head latency_ms and one latency in each row, or rows such as p50,2ms and p99,9ms",
  loads: "the heads time,load and rows such as 0,10 and 60,80",
} as const;

/** The error to show for a reader's `error`. `text` is empty unless it was tried as a table. */
export function refusalOf(error: LineError, text: string, subject: keyof typeof ADVICE): LineError {
  const tool = Object.entries(UNREAD_TOOLS).find(([, sign]) => sign.test(text))?.[0];
  if ((tool === undefined || subject === "loads") && mayBeTable(text)) return error;
  const why = tool ? `it looks like output of ${tool}, which has no reader` : "no table was found";
  return new LineError(1, `the format is unknown: ${why}. Give a table with ${ADVICE[subject]}`);
}

/** False for JSON and XML, and for a report: lines of words that do not line up in columns. */
function mayBeTable(text: string): boolean {
  if (/^\s*((\[\s*)?\{|<[?!a-z])/i.test(text)) return false;
  try {
    // A stray quote must not hide the shape of the rows.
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
    // Without quotes, only a table can fail: it is too wide, or its commas are ambiguous.
    if (error instanceof LineError) return true;
    throw error;
  }
}
