/**
 * `deno task yardstick`: how good is the fuzzer? It plants each bug of `yardstick/bugs.ts` in a copy
 * of a checkout, and measures the CPU time until plain seeds find it, in three ranges of seeds.
 */
import { Option } from "commander";
import {
  EXIT_REFUSED,
  fail,
  integer,
  items,
  newCommand,
  readArguments,
  writeAll,
} from "../cli/options.ts";
import { tableLines } from "../lib/text/table.ts";
import { PROJECT } from "./set_up.ts";
import { PLANTED } from "./yardstick/bugs.ts";
import { Planting, UnfitCheckout } from "./yardstick/planting.ts";
import type { Bug } from "./yardstick/proofs.ts";
import { type Search, search } from "./yardstick/search.ts";

interface Flags {
  readonly bugs?: readonly string[];
  readonly budget: number;
  readonly checkout?: string;
  readonly json?: boolean;
}

interface Result {
  readonly bug: string;
  /** One for each range of seeds. */
  readonly searches: readonly Search[];
}

const FIRST_SEEDS = [1, 1_000_001, 2_000_001];
const EXIT_STOPPED = 130;

function readFlags(): Flags {
  const about = "Plants known bugs, and measures the CPU time until the fuzzer finds each.";
  const budget = new Option("--budget <seconds>", "CPU time for one bug in one range of seeds");
  const command = newCommand("yardstick", about)
    .option("--bugs <names>", "with commas between them (default: all)", items)
    .addOption(budget.argParser(integer(1, 86_400)).default(60))
    .option("--checkout <folder>", "whose core and fuzzer are measured (default: this one)")
    .option("--json", "one JSON object on stdout");
  readArguments(command);
  return command.opts<Flags>();
}

function bugCalled(name: string): Bug {
  const names = PLANTED.map((bug) => bug.name).join(", ");
  return PLANTED.find((bug) => bug.name === name) ??
    fail(`--bugs must be among ${names}: '${name}' is not`, EXIT_REFUSED);
}

async function measure(flags: Flags, signal: AbortSignal): Promise<Result[]> {
  const bugs = [...new Set(flags.bugs?.map(bugCalled) ?? PLANTED)];
  const planting = await Planting.create(flags.checkout ?? PROJECT, bugs);
  try {
    const results: Result[] = [];
    for (const bug of bugs) {
      const searches: Search[] = [];
      for (const first of FIRST_SEEDS) {
        const done = await planting.inProcess(
          signal,
          (run) => search(run, bug, first, flags.budget),
        );
        writeAll(Deno.stderr, `${bug.name}, seeds ${first} to ${done.seed}: ${cellOf(done)}\n`);
        searches.push(done);
      }
      results.push({ bug: bug.name, searches });
    }
    return results;
  } finally {
    await planting.remove();
  }
}

function cellOf({ checker, cpuSeconds, hangs }: Search): string {
  if (checker !== null) return `${cpuSeconds.toFixed(1)} s`;
  return hangs ? "missed (hangs)" : "missed";
}

function report(results: readonly Result[], { budget, json }: Flags): string {
  const found = FIRST_SEEDS.map((_, range) =>
    results.filter(({ searches }) => searches[range]?.checker !== null).length
  );
  if (json) {
    return JSON.stringify({ budgetSeconds: budget, firstSeeds: FIRST_SEEDS, found, results });
  }
  const rows = results.map(({ bug, searches }) => {
    const checkers = new Set(searches.flatMap(({ checker }) => checker ?? []));
    return [bug, ...searches.map(cellOf), [...checkers].join(", ")];
  });
  return tableLines([
    ["bug", ...FIRST_SEEDS.map((seed) => `from seed ${seed}`), "checker"],
    ...rows,
    [`found within ${budget} s`, ...found.map((count) => `${count} of ${results.length}`)],
  ], (column) => column >= 1 && column <= FIRST_SEEDS.length).join("\n");
}

async function main(): Promise<void> {
  const flags = readFlags();
  const stop = new AbortController();
  Deno.addSignalListener("SIGINT", () => stop.abort());
  Deno.addSignalListener("SIGTERM", () => stop.abort());
  try {
    writeAll(Deno.stdout, `${report(await measure(flags, stop.signal), flags)}\n`);
  } catch (error) {
    if (stop.signal.aborted) fail("Stopped before all bugs were measured", EXIT_STOPPED);
    if (error instanceof UnfitCheckout) fail(error.message, EXIT_REFUSED);
    throw error;
  }
}

if (import.meta.main) await main();
