/**
 * Reads a file of measured latencies as the legs of the WARS model, for the PBS page and the `pbs`
 * command. The file is a table with the columns W, A, R and S, a table with one column for all
 * four, or the output of a measuring tool. The reader reports what it has read. If a file can be
 * read in two ways, the reader refuses it, or takes the likelier way and says so.
 */
import { max, median } from "d3-array";
import { empiricalDistribution, type Leg, type Legs, legsFrom } from "../../random/latency.ts";
import { checkFirstPart, firstPart } from "../../tables/first_part.ts";
import { LineError, type Measurements, type SampleOptions } from "../../tables/measurements.ts";
import { plainText, readTable } from "../../tables/table.ts";
import { wordFor } from "../../text/format.ts";
import { formatOf } from "./formats.ts";
import { isLatencyName, latencyColumns } from "./latency_columns.ts";
import { tableSamples } from "./table_samples.ts";
import { percentileList } from "./tool_readers.ts";
import { refusalOf } from "./unknown_format.ts";

/**
 * Matches a summary of wrk, ab or hey that reports failed requests. Those tools mix the times of
 * failed requests with the others.
 */
const MIXED_FAILURES = /^ *(Non-2xx.*|Failed requests): +[1-9]|^ *\[5\d\d\]\s+\d+ responses/m;

/**
 * The error for a file of latencies that cannot be used. The message names the line, counted from
 * 1, and what is allowed.
 */
export class SamplesError extends Error {
  override name = "SamplesError";
  /**
   * The option with which the user can resolve an ambiguity, if that caused the error. The page and
   * the command each show their own name for the option.
   */
  readonly option: Exclude<LineError["option"], "dates">;

  constructor(name: string, { line, message, option }: LineError) {
    super(`Cannot read samples '${name}' at line ${line}: ${message}`);
    this.option = option === "dates" ? undefined : option;
  }
}

/**
 * A summary of what was read, for the user to check. Its times are as in the file: round trips are
 * not halved.
 */
export interface SamplesSummary extends Omit<Measurements, "ms"> {
  readonly medianMs: number;
  readonly largestMs: number;
  readonly isHalved: boolean;
  /** True if the user did not say whether the times are one way or round trips. */
  readonly isAssumed: boolean;
}

/**
 * Reads the text of a file of latencies. `name` identifies the file in latency specs and error
 * messages. Throws {@link SamplesError}.
 */
export function readSamples(
  text: string,
  name: string,
  options: SampleOptions = {},
): { readonly legs: Legs; readonly summary: SamplesSummary } {
  const { ms, ...about } = measurementsOf(text, name, options);
  const isAssumed = options.times === undefined;
  const isHalved = isAssumed ? about.kind === "round trips" : options.times === "round-trip";
  const distribution = (leg: Leg) => {
    const values = ms.get(leg) ?? ms.get("all") ?? [];
    return empiricalDistribution(
      ms.has(leg) ? `${name}:${leg}` : name,
      isHalved ? values.map((value) => value / 2) : values,
    );
  };
  const all = [...ms.values()].flat();
  const medianMs = median(all) as number;
  const notes = [...about.notes, ...about.units.length === 0 ? unitWarnings(text, medianMs) : []];
  if (["ping", "a log"].includes(about.format) && /<\d+ ?ms/.test(text)) {
    notes.push("<1ms counts as 1 ms.");
  }
  if (MIXED_FAILURES.test(text)) notes.push("Warning: the times include failed requests.");
  return {
    legs: legsFrom({
      W: distribution("W"),
      A: distribution("A"),
      R: distribution("R"),
      S: distribution("S"),
    }),
    summary: { ...about, notes, medianMs, largestMs: max(all) as number, isHalved, isAssumed },
  };
}

function measurementsOf(given: string, name: string, options: SampleOptions): Measurements {
  let unknownText = "";
  try {
    const text = plainText(given);
    if (/^[\s,;]*$/.test(text)) {
      throw new LineError(1, "the file is empty; at least one latency is needed");
    }
    const format = formatOf(text);
    const known = format?.table ?? percentileList(text);
    if (known === null) unknownText = firstPart(text) ?? text;
    // A line of JSON would pass as a row if one of its texts contains a number.
    if (known === null && /^\s*\{".*\}\s*$/.test(text)) throw new LineError(1, "it is JSON");
    if (known === null && options.column === undefined) {
      checkFirstPart(text, isLatencyName, (first) => latencyColumns(readTable(first), null));
    }
    return tableSamples(known ?? readTable(text), format, options);
  } catch (error) {
    if (!(error instanceof LineError)) throw error;
    throw new SamplesError(name, refusalOf(error, unknownText, "latencies"));
  }
}

/** Numbers without a unit are read as ms. Returns a warning if another unit is more likely. */
function unitWarnings(text: string, medianMs: number): string[] {
  // Numbers below 1 with six decimals are probably seconds, because curl writes them that way.
  const isSmall = medianMs < 0.1 || medianMs < 1 && /\b0[.,]\d{6}\b/.test(text);
  if (!isSmall && medianMs <= 1_000) return [];
  const guess = isSmall ? "short. If the numbers are seconds" : "long. If the numbers are µs or ns";
  return [`Warning: in ms, these times are unusually ${guess}, give the unit.`];
}

/**
 * Describes in sentences what was read and what was assumed. `control` is the name of the flag or
 * form field with which the user sets the option `times`.
 */
export function describeSamples(summary: SamplesSummary, control: string = "--times"): string {
  const { format, kind, count, units, columns, medianMs, largestMs, rowsLeftOut, notes } = summary;
  const ms = (value: number) => `${Number(value.toPrecision(4))} ms`;
  const noun = count === 1 ? kind.replace(/ies$/, "y").replace(/s$/, "") : kind;
  const from = columns.length === 0
    ? ""
    : ` from ${wordFor(columns.length, "column")} ${columns.join(", ")}`;
  const [taken, other] = summary.isHalved
    ? ["a round trip, so a message takes half of it", "one-way"]
    : ["one way, so a message takes all of it", "round-trip"];
  const correction = summary.isAssumed
    ? ` (assumed). If that is wrong, set ${control} to ${other}`
    : "";
  const unitNames = units.join(" and ") || "ms (assumed, as the file names no unit)";
  return [
    `Read ${count} ${noun}${from} in ${unitNames}:`,
    `median ${ms(medianMs)}, largest ${ms(largestMs)},`,
    `${rowsLeftOut} ${wordFor(rowsLeftOut, "row")} left out.`,
    `Format: ${format}.`,
    `Each time is taken as ${taken}${correction}.`,
    ...notes,
  ].join(" ");
}
