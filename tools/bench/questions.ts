/**
 * Compares the cost of large questions (users' own experiments) in this checkout and in another
 * one, which must be 0.5.0 or later. The two take turns:
 *
 *     deno run -A --cached-only tools/bench/questions.ts OTHER_CHECKOUT [--pairs 3] [--only keys,trace]
 *
 * GNU time measures the whole command `experiment run`, including its start-up and its report.
 * Without another checkout, only this one is measured.
 */
import { join } from "node:path";
import { parseArgs } from "node:util";
import { formatQuartiles, quartilesOf } from "../../cli/bench/quartiles.ts";
import { onStopSignal } from "../../cli/bench/stop_signal.ts";
import { SeededRandom } from "../../lib/random/seeded.ts";
import { tableLines } from "../../lib/text/table.ts";
import { checkoutsOf, chosen, countOf } from "./checkouts.ts";

const GOSSIP = { gossipIntervalMs: 1_000 };
const BACKGROUND = {
  ...GOSSIP,
  sloppy: true,
  hintedHandoff: true,
  antiEntropyIntervalMs: 5_000,
  scrubIntervalMs: 10_000,
  reapIntervalMs: 60_000,
};
const BUSY = { rate: 1_000, keys: 1_000 };
/** A nearly idle workload: one get per second for a quarter of an hour. */
const QUIET = { preload: true, rate: 1, operations: 900, acts: { get: 1 } };

const QUESTIONS = {
  "operations": { workload: { ...BUSY, operations: 100_000 } },
  "more-operations": { workload: { ...BUSY, operations: 500_000 } },
  "trace": { workload: { trace: "trace.csv" } },
  "keys": { config: BACKGROUND, workload: { ...QUIET, keys: 30_000 } },
  "more-keys": { config: BACKGROUND, workload: { ...QUIET, keys: 300_000 } },
  "values": { workload: { keys: 1_000, preload: true, valueBytes: 1_000_000 } },
  "gossip": { nodes: 100, config: GOSSIP, workload: { rate: 10, operations: 6_000 } },
  "more-gossip": { nodes: 1_000, config: GOSSIP, workload: { rate: 10, operations: 300 } },
  "nodes": { nodes: 1_000, workload: { operations: 100 } },
  "nodes-gossip": { nodes: 1_000, config: GOSSIP, workload: { operations: 100 } },
  "runs": { runs: 6, workload: { ...BUSY, operations: 30_000 } },
};
type Name = keyof typeof QUESTIONS;

const FIGURES = ["CPU s", "peak MiB", "cores"] as const;
type Cost = Readonly<Record<typeof FIGURES[number], number>>;

/** Returns a CSV trace of a million gets and puts on five keys, at 500 per second. */
function traceText(): string {
  const random = SeededRandom.from("trace");
  const rowOf = (_: unknown, i: number): string =>
    `${2 * i},cart:${random.uint32() % 5},${random.float() < 0.5 ? "get" : "put"}\n`;
  return "time_ms,key,operation\n" + Array.from({ length: 1_000_000 }, rowOf).join("");
}

/**
 * Runs the question in `file` and returns its cost. It runs through `deno task`, so that V8 gets
 * the flags that this checkout's task defines.
 */
async function costOf(checkout: string, file: string, signal: AbortSignal): Promise<Cost> {
  const task = ["task", "experiment", "run", file, "--fresh", "--out", `${file}.out`];
  const args = ["-f", "%U %S %e %M", Deno.execPath(), ...task];
  const output = await new Deno.Command("time", { args, cwd: checkout }).output();
  signal.throwIfAborted();
  const stderr = new TextDecoder().decode(output.stderr).trimEnd();
  if (!output.success) throw new Error(`The question failed in ${checkout}:\n${stderr}`);
  const last = stderr.slice(stderr.lastIndexOf("\n") + 1);
  const [user = NaN, system = NaN, elapsed = NaN, kib = NaN] = last.split(" ").map(Number);
  return { "CPU s": user + system, "peak MiB": kib / 1_024, cores: (user + system) / elapsed };
}

/**
 * Returns a table row for each figure. `costs` has a list for each checkout, with one item per pair
 * of runs.
 */
function rowsOf(costs: readonly (readonly Cost[])[]): string[][] {
  return FIGURES.map((figure) => {
    const values = costs.map((all) => all.map((cost) => cost[figure]));
    const medians = values.map((all) => `${Number(quartilesOf(all)?.middle.toPrecision(3))}`);
    const [ours = [], theirs = []] = values;
    const ratios = theirs.map((value, pair) => (ours[pair] as number) / value);
    const row = [figure, ...medians];
    if (ratios.length > 0) row.push(formatQuartiles(quartilesOf(ratios)));
    return row;
  });
}

if (import.meta.main) {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { only: { type: "string" }, pairs: { type: "string", default: "3" } },
  });
  if (positionals.length > 1) throw new Error("Name at most one other checkout");
  const checkouts = checkoutsOf(positionals);
  const pairs = countOf("pairs", values.pairs);
  const heads = checkouts.length > 1 ? ["this", "other", "ratio"] : ["this"];
  const stop = new AbortController();
  using _ = onStopSignal(() => stop.abort());
  const directory = await Deno.makeTempDir({ prefix: "dynamo-bench-" });
  try {
    for (const name of chosen(values.only, Object.keys(QUESTIONS) as Name[])) {
      const file = join(directory, `${name}.json`);
      await Deno.writeTextFile(file, JSON.stringify({ question: name, ...QUESTIONS[name] }));
      if (name === "trace") await Deno.writeTextFile(join(directory, "trace.csv"), traceText());
      const costs = new Map(checkouts.map((checkout): [string, Cost[]] => [checkout, []]));
      for (let pair = 0; pair < pairs; pair++) {
        for (const checkout of pair % 2 === 0 ? checkouts : checkouts.toReversed()) {
          costs.get(checkout)?.push(await costOf(checkout, file, stop.signal));
        }
      }
      const rows = [[name, ...heads], ...rowsOf([...costs.values()])];
      console.log(`${tableLines(rows, (column) => column > 0).join("\n")}\n`);
    }
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}
