/**
 * Counts the CPU instructions that one operation takes, in this checkout and in another one:
 *
 *     deno run -A --cached-only tools/bench/count.ts [OTHER_CHECKOUT]
 *         [--only simulate,fuzz,steady,idle,requests,batches]
 *
 * These counts vary far less than timings do; docs/performance.md says by how much.
 * The tool needs Linux, valgrind, `deno task fetch`, and a core for each checkout. It takes about
 * half an hour. Batches are not counted in a checkout without `POST /kv`.
 *
 * - A count excludes start-up. For a simulation it is the difference between a long and a short
 *   run, and requests are counted after a warm-up. A count also excludes the kernel, and time spent
 *   waiting for memory.
 * - Requests have values of 100 bytes, and are counted on all three nodes, from HTTP to the store.
 *   They are sent in waves. One node runs at a time, and its clock moves only between waves, so
 *   every run forms the same batches (`count/requests.ts`).
 * - The counted nodes run no full garbage collections, anti-entropy or scrub, because these are
 *   rare and long.
 * - They also run without V8's top-tier compiler, TurboFan, because its own work would be most of
 *   the count. So real nodes run better optimised code than the counted ones.
 */
import { parseArgs } from "node:util";
import { formatCount } from "../../lib/text/format.ts";
import { tableLines } from "../../lib/text/table.ts";
import { checkoutsOf, chosen } from "./checkouts.ts";
import { countRequests } from "./count/requests.ts";
import { countedDeno, countsIn, requireValgrind } from "./count/valgrind.ts";
import { runSimulation, type Simulation, SIMULATIONS } from "./simulations.ts";

/** Maps the name of an operation to the number of instructions that it takes. */
type Counts = ReadonlyMap<string, number>;

async function countSimulation(simulation: Simulation, checkout: string): Promise<Counts> {
  // The first run in a checkout transpiles its TypeScript. An uncounted run goes first, so that
  // this work does not inflate the short run.
  const plain = [Deno.execPath(), "run", "-A", "--cached-only"];
  await runSimulation(simulation, checkout, "short", plain);
  const deno = countedDeno(simulation.v8Flags);
  const short = await runSimulation(simulation, checkout, "short", deno);
  const long = await runSimulation(simulation, checkout, "long", deno);
  const [few = NaN, many = NaN] = countsIn(short.stderr + long.stderr);
  return new Map([[simulation.unit, (many - few) / (long.units - short.units)]]);
}

function rowsOf([ours, theirs]: readonly Counts[]): string[][] {
  return [...ours ?? []].map(([name, count]) => {
    const other = theirs?.get(name);
    const beside = other === undefined ? [] : [formatCount(other), (count / other).toFixed(3)];
    return [name, formatCount(count), ...beside];
  });
}

if (import.meta.main) {
  const options = { only: { type: "string" } } as const;
  const { values, positionals } = parseArgs({ allowPositionals: true, options });
  if (positionals.length > 1) throw new Error("Name at most one other checkout");
  const checkouts = checkoutsOf(positionals);
  const only = chosen(values.only, [...SIMULATIONS.keys(), "requests", "batches"]);
  requireValgrind();
  const heads = checkouts.length > 1 ? ["this", "other", "ratio"] : ["this"];
  const rows = [["instructions", ...heads]];
  for (const name of only) {
    console.error(`Counting ${name}`);
    const simulation = SIMULATIONS.get(name);
    const counts = checkouts.map((checkout) =>
      simulation === undefined
        ? countRequests(checkout, name === "batches")
        : countSimulation(simulation, checkout)
    );
    // If one checkout fails, wait for the other too, so that it can end its processes.
    await Promise.allSettled(counts);
    rows.push(...rowsOf(await Promise.all(counts)));
  }
  console.log(tableLines(rows, (column) => column > 0).join("\n"));
}
