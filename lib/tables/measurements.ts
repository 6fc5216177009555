/**
 * The options and the error that the readers of users' files share, and the result of reading
 * latencies.
 */
import type { TimeUnit } from "../random/duration.ts";
import type { Leg } from "../random/latency.ts";

export const DECIMAL_MARKS = ["point", "comma"] as const;
export type DecimalMark = typeof DECIMAL_MARKS[number];
export const DATE_ORDERS = ["day-first", "month-first"] as const;
export type DateOrder = typeof DATE_ORDERS[number];
export const TIME_SPANS = ["one-way", "round-trip"] as const;
type TimeSpan = typeof TIME_SPANS[number];

/** The options with which a user resolves the ambiguities of a file. */
export interface SampleOptions {
  /** The unit of the numbers that are written without one. */
  readonly unit?: TimeUnit | undefined;
  /** The column to read, by its heading or by its number from 1. */
  readonly column?: string | undefined;
  readonly decimal?: DecimalMark | undefined;
  /**
   * Whether each time in the file is one way or a round trip. A message takes half of a round trip.
   */
  readonly times?: TimeSpan | undefined;
}

export interface Measurements {
  /**
   * The name of the tool that wrote the file, or else the kind of table, such as "a table of
   * percentiles".
   */
  readonly format: string;
  readonly kind: "latencies" | "round trips" | "percentiles";
  /**
   * The latencies in ms, each equally likely. There is either one list under "all", or one for each
   * leg.
   */
  readonly ms: ReadonlyMap<Leg | "all", readonly number[]>;
  /** The number of values that were read from the file. */
  readonly count: number;
  /**
   * The units of time that the file's values have. Empty if neither the file nor the user names
   * one, so that ms is assumed.
   */
  readonly units: readonly TimeUnit[];
  /**
   * The names of the columns that were read. Empty if the table has a single column without a
   * heading.
   */
  readonly columns: readonly string[];
  /** The number of rows that were skipped, not counting empty rows and the header. */
  readonly rowsLeftOut: number;
  /** Sentences that tell the user what the reader has assumed. */
  readonly notes: readonly string[];
}

/** The error for a line of a user's file that cannot be read. `line` counts from 1. */
export class LineError extends Error {
  override name = "LineError";

  /**
   * If an ambiguity caused the error, `option` names the option with which the user can resolve it.
   */
  constructor(
    readonly line: number,
    reason: string,
    readonly option?: Exclude<keyof SampleOptions, "times"> | "dates",
  ) {
    // The message is shortened in the middle, because it may quote a cell of any length.
    super(reason.replace(/^(.{600}).+(.{200})$/s, "$1…$2"));
  }
}
