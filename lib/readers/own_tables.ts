/**
 * Recognises tables that this program writes and that hold neither single latencies nor a load over
 * time. Nothing in their shape tells that: a column such as `loadMs` looks like any other latency.
 */
import { lineOf } from "../tables/columns.ts";
import { LineError } from "../tables/measurements.ts";
import type { Table } from "../tables/table.ts";

/** For each kind of table, runs of headings by which it is known. `$` follows the last one. */
const OWN_TABLES: Readonly<Record<string, readonly string[]>> = {
  "an experiment's table, which has only the slowest request of each run": [
    "seed,key,endedUs,tookMs",
  ],
  "an experiment's table, whose rows are points of curves": ["ms,within,slower"],
  "an experiment's table, in which each row is a summary": [
    "operations,served,mean,p50",
    "loadMs,during",
    "limitedBy,busy",
    "label,from,to,$",
    "point,warning",
    // The tables of built-in experiments that the readers' general rules would let through.
    "held,differing",
    "quorums,line,failed",
    "quorums,quorum,failed",
    "rate,figure,ms",
    "p99,acknowledged,failures",
    "rounds,half,bound",
    "imbalance,chance,ring",
    "situation,chooser",
    "merge,fault,items",
    "mode,writes,siblings",
    "configuration,operation,mean",
    "failed,model,standardError",
    "durability,percentile,ms",
    "durability,mean,p50",
  ],
  "a benchmark's table, in which each row is a summary": ["system,op,bytes,clients"],
  "a table of students' results": ["student,task,result,detail", "lesson,answer,right,at,hints"],
};

/** Throws {@link LineError} if the table is one of these. `advice` says what to give instead. */
export function refuseOwnTable(table: Table, advice: string): void {
  const heads = `,${table.head?.cells.join()},$,`;
  for (const [kind, signs] of Object.entries(OWN_TABLES)) {
    if (!signs.some((sign) => heads.includes(`,${sign},`))) continue;
    throw new LineError(lineOf(table), `it is ${kind}. ${advice}`);
  }
}
