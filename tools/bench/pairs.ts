/**
 * Compares the time that this checkout takes with that of another one, in turns, so that whatever else
 * the machine does affects both:
 *
 *     deno run -A --cached-only tools/bench/pairs.ts OTHER_CHECKOUT [--pairs 5]
 *         [--only simulate,fuzz,put,overwrite,get] [--rounds 7] [--warm-up 120000] [--keys 2000]
 *
 * For `simulate` and `fuzz` it is the duration of the whole command. For the others it is the CPU time of
 * three nodes under the load of `bench`, after a warm-up. `--keys` are read and overwritten: with too few,
 * clients write one key at once, and the run fails on siblings. `simulate` and `fuzz` need 0.3.0 or later.
 */
import { parseArgs } from "node:util";
import { formatQuartiles, quartilesOf } from "../../cli/bench/quartiles.ts";
import { type BenchOptions, OPERATIONS, runRounds } from "../../cli/bench/rounds.ts";
import { onStopSignal } from "../../cli/bench/stop_signal.ts";
import type { BenchedSystem } from "../../cli/bench/systems.ts";
import { tableLines } from "../../lib/text/table.ts";
import { wholeNumberIn } from "../../lib/whole_numbers.ts";
import { bundledNode, checkoutsOf, chosen, launcherModule } from "./checkouts.ts";
import { runSimulation, type Simulation, SIMULATIONS } from "./simulations.ts";

type Launcher = typeof import("../../cluster/launcher/launcher.ts");

interface Timing {
  readonly name: string;
  readonly checkout: string;
  readonly ms: number;
}

const NUMBERS = ["pairs", "rounds", "warm-up", "keys"] as const;
const LOAD = { clients: [64, 1], valueBytes: [100], durationMs: 400, workers: 1 };

async function start(checkout: string): Promise<BenchedSystem> {
  await bundledNode(checkout);
  const { launchCluster }: Launcher = await import(launcherModule(checkout, "launcher.ts"));
  const cluster = await launchCluster({ nodes: 3, port: 0, config: { n: 3, r: 2, w: 2 } });
  return {
    name: checkout,
    dialect: "dynamo",
    hosts: cluster.nodes.map(({ url }) => new URL(url).host),
    pids: cluster.nodes.flatMap(({ pid }) => pid ?? []),
    afterFill: () => Promise.resolve(),
    close: () => cluster.close(),
  };
}

/** Equal clusters differ by up to a sixth for as long as they run, so each call starts new ones. */
async function timeRequests(checkouts: readonly string[], load: BenchOptions): Promise<Timing[]> {
  const interrupted = Promise.withResolvers<null>();
  using _ = onStopSignal(() => interrupted.resolve(null));
  await using running = new AsyncDisposableStack();
  const systems: BenchedSystem[] = [];
  for (const checkout of checkouts) {
    systems.push(running.adopt(await start(checkout), (system) => system.close()));
  }
  const rows = await Promise.race([interrupted.promise, runRounds(systems, load, () => {})]);
  if (rows === null) throw new Error("Interrupted");
  return rows.map(({ system, operation, clients, cpuMsPerOperation, failure }) => {
    if (failure !== null) throw new Error(`A request failed in ${system}: ${failure}`);
    const name = `${operation}, ${clients} at a time`;
    return { name, checkout: system, ms: cpuMsPerOperation ?? NaN };
  });
}

async function timeSimulation(checkout: string, simulation: Simulation): Promise<Timing> {
  const { unit, v8Flags } = simulation;
  const flags = v8Flags.length === 0 ? [] : [`--v8-flags=${v8Flags.join(",")}`];
  const deno = [Deno.execPath(), "run", "-A", "--cached-only", ...flags];
  const startedMs = performance.now();
  const { units } = await runSimulation(simulation, checkout, "timed", deno);
  return { name: unit, checkout, ms: (performance.now() - startedMs) / units };
}

/** The medians of both checkouts, and the quartiles of the pairs' ratios. */
function rowOf(name: string, timings: readonly Timing[], checkouts: readonly string[]): string[] {
  const [ours = [], theirs = []] = checkouts.map((wanted) =>
    timings.filter(({ checkout }) => checkout === wanted).map(({ ms }) => ms)
  );
  const medians = [ours, theirs].map((ms) => `${Number(quartilesOf(ms)?.middle.toPrecision(3))}`);
  const ratios = ours.map((ms, pair) => ms / (theirs[pair] as number));
  return [name, ...medians, formatQuartiles(quartilesOf(ratios))];
}

function countOf(flag: string, text: string): number {
  const count = wholeNumberIn(text, 1, 10_000_000);
  if (count === undefined) {
    throw new Error(`--${flag} must be a whole number from 1: it is '${text}'`);
  }
  return count;
}

if (import.meta.main) {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      only: { type: "string" },
      pairs: { type: "string", default: "5" },
      rounds: { type: "string", default: "7" },
      "warm-up": { type: "string", default: "120000" },
      keys: { type: "string", default: "2000" },
    },
  });
  if (positionals.length !== 1) throw new Error("Name the directory of the other checkout");
  const checkouts = checkoutsOf(positionals);
  const only = chosen(values.only, [...SIMULATIONS.keys(), ...OPERATIONS]);
  const [pairs = 0, rounds = 0, warmUp = 0, keys = 0] = NUMBERS.map((name) =>
    countOf(name, values[name])
  );
  const operations = OPERATIONS.filter((operation) => only.includes(operation));
  const load = { ...LOAD, operations, rounds, warmUp, keys };
  const timings: Timing[] = [];
  for (let pair = 0; pair < pairs; pair++) {
    console.error(`Pair ${pair + 1} of ${pairs}`);
    // The one that begins changes, because the second may profit from the first.
    const order = pair % 2 === 0 ? checkouts : checkouts.toReversed();
    for (const [name, simulation] of SIMULATIONS) {
      if (!only.includes(name)) continue;
      for (const checkout of order) timings.push(await timeSimulation(checkout, simulation));
    }
    if (operations.length > 0) timings.push(...await timeRequests(order, load));
  }
  const rows = [...Map.groupBy(timings, ({ name }) => name)]
    .map(([name, ofName]) => rowOf(name, ofName, checkouts));
  const table = tableLines([["ms", "this", "other", "ratio"], ...rows], (column) => column > 0);
  console.log(table.join("\n"));
}
