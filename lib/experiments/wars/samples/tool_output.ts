/** Latencies in the output of ping, and in the percentile tables of HdrHistogram, wrk and the like. */
import { inMs, type TimeUnit, timeUnitNamed } from "../../../random/duration.ts";
import { headOf } from "./cells.ts";
import { LineError, type Measurements, type SampleOptions } from "./measurements.ts";
import { fromPercentiles, type Percentile } from "./percentiles.ts";

/** Null if the lines are not from one of these tools. Throws {@link LineError}. */
export function toolSamples(all: readonly string[], options: SampleOptions): Measurements | null {
  // These tools write no long lines, on which the patterns would take quadratic time.
  const lines = all.map((line) => line.length > 500 ? "…" : line);
  return pingSamples(lines) ?? spectrumSamples(lines, options) ?? listedSamples(lines, options);
}

const decimal = (text = "") => Number(text.replace(",", "."));
const countFilled = (lines: readonly string[]) => lines.filter((line) => line.trim() !== "").length;

/** Windows translates the word "time", but not "TTL". */
const REPLY = /(?:\btime ?|(?=.*\bttl=))([=<]) ?(\d+(?:[.,]\d+)?) ?ms\b/i;

function pingSamples(lines: readonly string[]): Measurements | null {
  const replies = lines.flatMap((line) => {
    const found = line.includes("DUP!") ? null : REPLY.exec(line);
    return found === null ? [] : [{ isBound: found[1] === "<", ms: decimal(found[2]) }];
  });
  if (replies.length === 0) {
    const at = lines.findIndex((line) => /^PING \S+ ?\(|^Pinging /.test(line));
    if (at === -1) return null;
    throw new LineError(at + 1, "this output of ping has no reply with a time");
  }
  const bounds = replies.filter(({ isBound }) => isBound).length;
  return {
    kind: "round trips",
    ms: new Map([["all", replies.map(({ ms }) => ms)]]),
    count: replies.length,
    units: ["ms"],
    columns: [],
    rowsLeftOut: countFilled(lines) - replies.length,
    notes: [
      "Ping measures round trips, so each message takes half of one.",
      ...bounds === 0 ? [] : [`Times such as <1ms count as their bound (${bounds} of them).`],
    ],
  };
}

/** HdrHistogram's table, as text or CSV; wrk2 prints it too, in ms. */
function spectrumSamples(lines: readonly string[], options: SampleOptions): Measurements | null {
  const isHead = (line: string) => /^\W*Value\b.*\bPercentile\b.*\bTotalCount/i.test(line);
  const head = lines.findIndex(isHead);
  if (head === -1) return null;
  const isWrk = lines.some((line) => line.includes("Detailed Percentile spectrum"));
  const unit = options.unit ?? (isWrk ? "ms" : headOf(lines[head] as string).unit);
  const next = lines.findIndex((line, i) => i > head && isHead(line));
  const table = lines.slice(head + 1, next === -1 ? undefined : next);
  const separator = [";", ","].find((each) => lines[head]?.includes(each)) ?? /\s+/;
  const points = table.flatMap((text, i): Percentile[] => {
    const [value = NaN, share = NaN] = text.replaceAll('"', "").trim().split(separator).map(
      decimal,
    );
    if (Number.isNaN(value + share)) return [];
    return [{ line: head + i + 2, share, ms: inMs(value, unit ?? "ms") }];
  });
  const largest = /#\[Max\s*=\s*(\d+(?:[.,]\d+)?)/.exec(table.join("\n"));
  return fromPercentiles(points, largest && inMs(decimal(largest[1]), unit ?? "ms"), {
    units: unit === null ? [] : [unit],
    columns: [],
    rowsLeftOut: countFilled(lines) - points.length - 1,
    notes: next === -1 ? [] : [FIRST_TABLE],
  });
}

const FIRST_TABLE = "The file has several tables of percentiles: only the first is read.";
/** `99%  6.40ms` (wrk), `99%  6` (ab), `99% in 0.0064 secs` (hey), `p99: 6.4`. */
const LISTED =
  /^\s*(?:p(\d+(?:\.\d+)?)|(\d+(?:[.,]\d+)?) ?%+)(?: in )?[\s:=;,]*(?<![\d.])(\d+(?:[.,]\d+)?) ?(\p{L}*)(?: \(.*\))?\s*$/iu;
/** wrk's line with the mean, the deviation and the maximum. */
const WRK_STATS = /^\s*Latency\s+[\d.]+\w+\s+[\d.]+\w+\s+([\d.]+)(\w+)\s+[\d.]+%/;

function listedSamples(lines: readonly string[], options: SampleOptions): Measurements | null {
  const listed = lines.flatMap((text, i) => {
    const found = LISTED.exec(text);
    if (found === null) return [];
    const [, rank, percent, value, name = ""] = found;
    return [{ line: i + 1, share: decimal(rank ?? percent) / 100, value: decimal(value), name }];
  });
  const stats = lines.findIndex((line) => WRK_STATS.test(line));
  if (stats !== -1 && listed.length === 0) {
    throw new LineError(stats + 1, "this output of wrk has no percentiles: run wrk with --latency");
  }
  const end = listed.findIndex(({ share }, i) => share <= (listed[i - 1]?.share ?? -1));
  const table = end === -1 ? listed : listed.slice(0, end);
  // Other tables may begin with a percentage too, but do not rise from the median into the tail.
  const isTable = table.some(({ share }) => share === 0.5) &&
    table.some(({ share }) => share >= 0.9) &&
    table.every(({ value, name }, i) =>
      name !== table[i - 1]?.name || value >= (table[i - 1]?.value ?? 0)
    );
  if (!isTable && stats === -1) return null;
  const title = lines.slice(0, (table[0]?.line ?? 1) - 1).findLast((line) => line.trim() !== "");
  const usual = options.unit ?? headOf(title ?? "").unit;
  const units = new Set<TimeUnit>();
  const msOf = (value: number, name: string, line: number) => {
    const unit = name === "" ? usual : name === "m" ? "min" : timeUnitNamed(name);
    if (unit === null && name !== "") throw new LineError(line, `'${name}' is not a unit of time`);
    if (unit !== null) units.add(unit);
    return inMs(value, unit ?? "ms");
  };
  const points = table.map(({ line, share, value, name }) => (
    { line, share, ms: msOf(value, name, line) }
  ));
  const largest = WRK_STATS.exec(lines[stats] ?? "");
  const largestMs = largest && msOf(decimal(largest[1]), largest[2] as string, stats + 1);
  return fromPercentiles(points, largestMs, {
    units: [...units],
    columns: [],
    rowsLeftOut: countFilled(lines) - points.length,
    notes: end === -1 ? [] : [FIRST_TABLE],
  });
}
