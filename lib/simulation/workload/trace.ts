/** A recorded workload inside a scenario. `lib/readers/trace.ts` builds one from a user's file. */
import { type Fields, ScenarioError } from "../../config/fields.ts";

/**
 * A trace of operations. Each line of `rows` has a time in µs, an operation and a key, as in "1500
 * get cart". It is a single text, because a million objects would be slow to save and to hand to
 * workers.
 */
export interface Trace {
  readonly rows: string;
}

const ACTS = { get: "get", put: "put-with-context", delete: "delete", update: "update" } as const;
const LINE = /(?<=^|\n)[^\n]*/g;
const ROW = /^(\d{1,16}) (get|put|delete|update) (.+)$/s;

type TraceAct = typeof ACTS[keyof typeof ACTS];

/** A trace's columns, each with one item for each row. */
export interface TraceColumns {
  readonly timesUs: readonly number[];
  readonly acts: readonly TraceAct[];
  readonly keys: readonly string[];
  /** Each key of the trace once, in the order of its first appearance. */
  readonly distinctKeys: readonly string[];
}

/** Caches parsed traces, because all points of an experiment share one trace. */
const parsed = new WeakMap<Trace, TraceColumns>();

export function readTraceField(workload: Fields): Trace | undefined {
  workload.refuseFile("trace");
  if (!workload.has("trace")) return undefined;
  const fields = workload.object("trace");
  fields.text("rows", /./, "a text with a line for each operation");
  fields.refuseOthers();
  return workload.raw("trace") as Trace;
}

/**
 * Returns the trace's columns, and parses it on first use. Throws {@link ScenarioError} for an
 * invalid line.
 */
export function columnsOf(trace: Trace): TraceColumns {
  const columns = parsed.get(trace) ?? parse(trace.rows);
  parsed.set(trace, columns);
  return columns;
}

function parse(text: string): TraceColumns {
  const timesUs: number[] = [];
  const acts: TraceAct[] = [];
  const keys: string[] = [];
  // To save memory, all rows of a key share one string.
  const distinct = new Map<string, string>();
  for (const [line] of text.matchAll(LINE)) {
    const [, time, operation, key] = ROW.exec(line) ?? [];
    if (key === undefined || Number(time) < (timesUs.at(-1) ?? 0)) {
      const allowed = "lines such as '1500 get cart', in the order of their times";
      throw new ScenarioError("workload.trace.rows", allowed, line);
    }
    if (!distinct.has(key)) distinct.set(key, key);
    timesUs.push(Number(time));
    acts.push(ACTS[operation as keyof typeof ACTS]);
    keys.push(distinct.get(key) as string);
  }
  return { timesUs, acts, keys, distinctKeys: [...distinct.keys()] };
}

/** Returns the number of operations in the trace. An update counts as two: a get and a put. */
export function operationsIn(trace: Trace): number {
  return columnsOf(trace).acts.reduce((sum, act) => sum + (act === "update" ? 2 : 1), 0);
}
