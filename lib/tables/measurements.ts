/** What the readers of latency files take and return. */
import type { TimeUnit } from "../random/duration.ts";
import type { Leg } from "../random/latency.ts";

export const DECIMAL_MARKS = ["point", "comma"] as const;
export type DecimalMark = typeof DECIMAL_MARKS[number];
export const DATE_ORDERS = ["day-first", "month-first"] as const;
export type DateOrder = typeof DATE_ORDERS[number];
export const TIME_SPANS = ["one-way", "round-trip"] as const;
type TimeSpan = typeof TIME_SPANS[number];

/** What the user says where a file is ambiguous. */
export interface SampleOptions {
  /** The unit of numbers that have none of their own. */
  readonly unit?: TimeUnit | undefined;
  /** The head of the column to read, or its number from 1. */
  readonly column?: string | undefined;
  readonly decimal?: DecimalMark | undefined;
  /** What each time covers. A message takes half of a round trip. */
  readonly times?: TimeSpan | undefined;
}

export interface Measurements {
  /** The tool that wrote the file, or the kind of table. */
  readonly format: string;
  readonly kind: "latencies" | "round trips" | "percentiles";
  /** Equally likely latencies in ms: one list for all legs, or a list for each. */
  readonly ms: ReadonlyMap<Leg | "all", readonly number[]>;
  /** The number of values in the file. */
  readonly count: number;
  /** The units in the file; empty if it names none and ms is assumed. */
  readonly units: readonly TimeUnit[];
  /** The columns that were read, unless there is only one and it has no head. */
  readonly columns: readonly string[];
  /** Rows that are neither empty, nor heads, nor read. */
  readonly rowsLeftOut: number;
  /** What the reader assumed, in whole sentences. */
  readonly notes: readonly string[];
}

/** A line that cannot be read, counted from 1. */
export class LineError extends Error {
  override name = "LineError";

  /** `option` is the one that lets the user resolve the ambiguity. */
  constructor(
    readonly line: number,
    reason: string,
    readonly option?: Exclude<keyof SampleOptions, "times"> | "dates",
  ) {
    // The reason may quote a cell of any length.
    super(reason.replace(/^(.{600}).+(.{200})$/s, "$1…$2"));
  }
}
