/**
 * Compares the speed of this checkout with that of another one. The two take turns, so that other
 * load on the machine affects both alike:
 *
 *     deno run -A --cached-only tools/bench/pairs.ts OTHER_CHECKOUT [--pairs 5]
 *         [--only simulate,fuzz,steady,idle,put,overwrite,get] [--rounds 7] [--warm-up 120000]
 *         [--keys 2000] [--value-bytes 100] [--clients 64] [--multiplex this|both]
 *
 * For the simulator's workloads (`simulations.ts`), the figure is the duration of the whole
 * command, divided by its units of work. For requests it is the CPU time of three nodes per
 * operation, under the load of `bench` and after a warm-up. `--keys` is the number of keys that are
 * read and overwritten. With too few, clients write the same key concurrently, and the run fails on
 * siblings. The warm-up is shorter with large values. Each load is measured with `--clients`
 * concurrent clients, and with one.
 *
 * Requests are also compared by their rate, and by the peak memory of the largest node. After the
 * warm-up both clusters have the same keys; at the end the faster one has more. `--multiplex` says
 * which checkouts get their calls in batches.
 */
import { parseArgs } from "node:util";
import { usageOf } from "../../cli/bench/process_usage.ts";
import { formatQuartiles, quartilesOf } from "../../cli/bench/quartiles.ts";
import { type BenchOptions, OPERATIONS, runRounds } from "../../cli/bench/rounds.ts";
import { onStopSignal } from "../../cli/bench/stop_signal.ts";
import type { BenchedSystem } from "../../cli/bench/systems.ts";
import { tableLines } from "../../lib/text/table.ts";
import { bundledNode, checkoutsOf, chosen, countOf, launcherModule } from "./checkouts.ts";
import { runSimulation, type Simulation, SIMULATIONS } from "./simulations.ts";

type Launcher = typeof import("../../cluster/launcher/launcher.ts");

interface Figure {
  readonly unit: "ms" | "operations/s" | "peak MiB of a node";
  readonly name: string;
  readonly checkout: string;
  readonly value: number;
}

const NUMBERS = ["pairs", "rounds", "warm-up", "keys", "value-bytes", "clients"] as const;
const LOAD = { durationMs: 400, workers: 1 };

async function start(checkout: string, isBatched: boolean): Promise<BenchedSystem> {
  await bundledNode(checkout);
  const { launchCluster }: Launcher = await import(launcherModule(checkout, "launcher.ts"));
  const cluster = await launchCluster({ nodes: 3, port: 0, config: { n: 3, r: 2, w: 2 } });
  return {
    name: checkout,
    dialect: isBatched ? "multiplex" : "dynamo",
    hosts: cluster.nodes.map(({ url }) => new URL(url).host),
    pids: cluster.nodes.flatMap(({ pid }) => pid ?? []),
    afterFill: () => Promise.resolve(),
    close: () => cluster.close(),
  };
}

async function peakOf({ name: checkout, pids }: BenchedSystem, name: string): Promise<Figure> {
  const peaks = (await Promise.all(pids.map(usageOf))).map((usage) => usage?.peakBytes ?? NaN);
  return { unit: "peak MiB of a node", name, checkout, value: Math.max(...peaks) / 1_048_576 };
}

/**
 * Measures requests on a new cluster for each checkout. Clusters are not reused, because two
 * identical clusters can differ in speed by up to a sixth for as long as they run.
 */
async function timeRequests(
  checkouts: readonly string[],
  batched: readonly string[],
  load: BenchOptions,
): Promise<Figure[]> {
  const interrupted = Promise.withResolvers<null>();
  using _ = onStopSignal(() => interrupted.resolve(null));
  await using running = new AsyncDisposableStack();
  const systems: BenchedSystem[] = [];
  const figures: Figure[] = [];
  for (const checkout of checkouts) {
    const system = await start(checkout, batched.includes(checkout));
    running.defer(() => system.close());
    const afterFill = async (): Promise<void> => {
      figures.push(await peakOf(system, "after the warm-up"));
    };
    systems.push({ ...system, afterFill });
  }
  const rows = await Promise.race([interrupted.promise, runRounds(systems, load, () => {})]);
  if (rows === null) throw new Error("Interrupted");
  for (const system of systems) figures.push(await peakOf(system, "at the end"));
  return rows.flatMap(({ system: checkout, failure, ...row }): Figure[] => {
    if (failure !== null) throw new Error(`A request failed in ${checkout}: ${failure}`);
    const name = `${row.operation}, ${row.clients} at a time`;
    return [
      { unit: "ms", name, checkout, value: row.cpuMsPerOperation ?? NaN },
      { unit: "operations/s", name, checkout, value: row.opsPerSecond },
    ];
  }).concat(figures);
}

async function timeSimulation(checkout: string, simulation: Simulation): Promise<Figure> {
  const { unit, v8Flags } = simulation;
  const flags = v8Flags.length === 0 ? [] : [`--v8-flags=${v8Flags.join(",")}`];
  const deno = [Deno.execPath(), "run", "-A", "--cached-only", ...flags];
  const startedMs = performance.now();
  const { units } = await runSimulation(simulation, checkout, "timed", deno);
  return { unit: "ms", name: unit, checkout, value: (performance.now() - startedMs) / units };
}

/** Returns a table row with the median of each checkout, and the quartiles of the pairs' ratios. */
function rowOf(name: string, figures: readonly Figure[], checkouts: readonly string[]): string[] {
  const [ours = [], theirs = []] = checkouts.map((wanted) =>
    figures.filter(({ checkout }) => checkout === wanted).map(({ value }) => value)
  );
  const medians = [ours, theirs].map((all) => `${Number(quartilesOf(all)?.middle.toPrecision(3))}`);
  const ratios = ours.map((value, pair) => value / (theirs[pair] as number));
  return [name, ...medians, formatQuartiles(quartilesOf(ratios))];
}

if (import.meta.main) {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      only: { type: "string" },
      multiplex: { type: "string" },
      pairs: { type: "string", default: "5" },
      rounds: { type: "string", default: "7" },
      "warm-up": { type: "string", default: "120000" },
      keys: { type: "string", default: "2000" },
      "value-bytes": { type: "string", default: "100" },
      clients: { type: "string", default: "64" },
    },
  });
  if (positionals.length !== 1) throw new Error("Name the directory of the other checkout");
  const checkouts = checkoutsOf(positionals);
  // The index of the flag's value is the number of checkouts that get batches, this one first.
  const batchedCount = [undefined, "this", "both"].indexOf(values.multiplex);
  if (batchedCount < 0) {
    throw new Error(`--multiplex takes this or both: it is '${values.multiplex}'`);
  }
  const batched = checkouts.slice(0, batchedCount);
  const only = chosen(values.only, [...SIMULATIONS.keys(), ...OPERATIONS]);
  const [pairs = 0, rounds = 0, warmUp = 0, keys = 0, bytes = 0, most = 0] = NUMBERS.map((name) =>
    countOf(name, values[name])
  );
  const operations = OPERATIONS.filter((operation) => only.includes(operation));
  const clients = most === 1 ? [1] : [most, 1];
  const load = { ...LOAD, operations, clients, valueBytes: [bytes], rounds, warmUp, keys };
  const figures: Figure[] = [];
  for (let pair = 0; pair < pairs; pair++) {
    console.error(`Pair ${pair + 1} of ${pairs}`);
    // The checkouts take turns to go first, because the second run may benefit from the first.
    // The other checkout begins, so that a workload which it lacks is not measured in this one.
    const order = pair % 2 === 0 ? checkouts.toReversed() : checkouts;
    for (const [name, simulation] of SIMULATIONS) {
      if (!only.includes(name)) continue;
      for (const checkout of order) figures.push(await timeSimulation(checkout, simulation));
    }
    if (operations.length > 0) figures.push(...await timeRequests(order, batched, load));
  }
  const tables = [...Map.groupBy(figures, ({ unit }) => unit)].map(([unit, ofUnit]) => {
    const rows = [...Map.groupBy(ofUnit, ({ name }) => name)]
      .map(([name, ofName]) => rowOf(name, ofName, checkouts));
    return tableLines([[unit, "this", "other", "ratio"], ...rows], (column) => column > 0);
  });
  console.log(tables.map((lines) => lines.join("\n")).join("\n\n"));
}
