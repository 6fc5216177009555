/**
 * Turns the field names of results into column headings for people: words with a unit. The CSV and
 * JSON files keep the field names.
 */
import type { Experiment } from "../experiment.ts";

/** The full words for abbreviations that occur in field names. */
const WORDS: Readonly<Record<string, string>> = {
  sd: "standard deviation",
  p50: "median",
  p90: "90th percentile",
  p95: "95th percentile",
  p99: "99th percentile",
  p999: "99.9th percentile",
  t: "time",
  t99: "time to 99%",
  t999: "time to 99.9%",
  ok: "successful",
  rmse: "RMSE",
};

/** The headings of the fields whose names cannot simply be split into words. */
const HEADS: Readonly<Record<string, string>> = {
  T: "tokens a node",
  behindAtMost1: "at most one version behind, %",
  busiest: "busiest node, times the mean",
  convergeMs: "until equal, ms",
  detectAllMs: "until all notice, ms",
  detectMs: "until one notices, ms",
  drainMs: "until no hint is left, ms",
  expected: "expected, share",
  half: "until half know, intervals",
  held: "keys held",
  latest: "fresh reads, %",
  model: "mean by the model, ms",
  p99Within: "99th percentile ±, ms",
  pAtZero: "consistent at once, share",
  percent: "share, %",
  quorums: "N/R/W",
  rate: "rate, per second",
  recoverMs: "until recovered, ms",
  replies: "fresh replies, %",
  rounds: "until all know, intervals",
  servedWithin: "served ±, %",
  staleWithin: "stale ±, %",
  t99Model: "time to 99% by the model, ms",
  throughput: "throughput, per second",
  tVisibility: "t-visibility, ms",
  tVisibilityFirstCrossing: "t-visibility as PBS estimates it, ms",
  wRate: "rate of W, per ms",
};

/**
 * Returns the heading of a column, from its field name and its description. For example, "getP99"
 * with the description "of gets, ms" yields "get 99th percentile, ms".
 */
export function columnHead(name: string, meaning = ""): string {
  if (Object.hasOwn(HEADS, name)) return HEADS[name] as string;
  const [, figure = "", end] = /^(.+)(Low|High)$/.exec(name) ?? [];
  if (end !== undefined && meaning === "") return `${columnHead(figure)}: ${end.toLowerCase()}`;
  if (!/^[a-z][A-Za-z\d]*$/.test(name)) return name;
  const words = name.replace(/(?<=.)(Ms|Percent)$/, "").split(/(?=[A-Z])/)
    .map((word) => word.toLowerCase())
    .map((word) => Object.hasOwn(WORDS, word) ? WORDS[word] : word).join(" ");
  if (meaning.startsWith("relative ")) return `relative ${words}`;
  const unit = unitOf(name, meaning);
  return unit === null || unit === words ? words : `${words}, ${unit}`;
}

/**
 * Returns a column's unit, or null if none is found. The unit is taken from the end of the field
 * name, from the start of the description, or from after a comma in the description.
 */
function unitOf(name: string, meaning: string): string | null {
  if (name.endsWith("Ms")) return "ms";
  if (name.endsWith("Percent")) return "%";
  const unit =
    /(?:^|, (?:in )?)(ms|s|%|share|bytes|intervals|grace times|percentage points)(?=$|[ ,;:])/
      .exec(meaning)?.[1];
  // A name such as "bytesPerKey" already contains its unit, so the unit is not repeated.
  return unit === undefined || unit === "bytes" && /bytes/i.test(name) ? null : unit;
}

/**
 * Returns a function that maps each column of a table to its heading. `table` is "rows" or the name
 * of a series. In a series, the plotted columns get the labels of the plot's axes.
 */
export function headsOf(
  { columns, plots }: Pick<Experiment, "columns" | "plots">,
  table = "rows",
): (column: string) => string {
  const plot = table === "rows" ? undefined : plots.find(({ from }) => from === table);
  return (column) => {
    if (column === plot?.x) return plot.xLabel;
    return column === plot?.y ? plot.yLabel : columnHead(column, columns[column]);
  };
}
