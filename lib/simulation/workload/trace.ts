/** A recorded load in a scenario. `lib/readers/trace.ts` makes one of a user's file. */
import { type Fields, ScenarioError } from "../../config/fields.ts";

/**
 * Each line has a time in µs, an operation and a key, as in "1500 get cart". It is one text, because a
 * million objects would be slow to save and to hand to workers.
 */
export interface Trace {
  readonly rows: string;
}

const ACTS = { get: "get", put: "put-with-context", delete: "delete", update: "update" } as const;
const ROW = /^(\d{1,16}) (get|put|delete|update) (.+)$/s;

export interface TraceRow {
  readonly atUs: number;
  readonly act: typeof ACTS[keyof typeof ACTS];
  readonly key: string;
}

/** All points of an experiment have the same trace, which is parsed once. */
const parsed = new WeakMap<Trace, readonly TraceRow[]>();

export function readTraceField(workload: Fields): Trace | undefined {
  workload.refuseFile("trace");
  if (!workload.has("trace")) return undefined;
  const fields = workload.object("trace");
  fields.text("rows", /./, "a text with a line for each operation");
  fields.refuseOthers();
  return workload.raw("trace") as Trace;
}

/** Throws {@link ScenarioError} for a line that is no row. */
export function rowsOf(trace: Trace): readonly TraceRow[] {
  let lastUs = 0;
  const rows = parsed.get(trace) ?? trace.rows.split("\n").map((line): TraceRow => {
    const [, time, operation, key] = ROW.exec(line) ?? [];
    if (key === undefined || Number(time) < lastUs) {
      const allowed = "lines such as '1500 get cart', in the order of their times";
      throw new ScenarioError("workload.trace.rows", allowed, line);
    }
    lastUs = Number(time);
    return { atUs: lastUs, act: ACTS[operation as keyof typeof ACTS], key };
  });
  parsed.set(trace, rows);
  return rows;
}

/** An update is a get and a put. */
export function operationsIn(trace: Trace): number {
  return rowsOf(trace).reduce((sum, { act }) => sum + (act === "update" ? 2 : 1), 0);
}
