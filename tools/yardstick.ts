/**
 * `deno task yardstick`: how good is the fuzzer? It plants each bug of `yardstick/bugs.ts` in a copy
 * of a checkout, and measures the CPU time until plain seeds find it, in three ranges of seeds.
 * With `--guards`, the bugs are the removals of the core's guards.
 */
import "../cli/refuse_old_runtime.ts";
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
import { WITHOUT_GUARDS } from "./yardstick/guards.ts";
import { Planting, UnfitCheckout } from "./yardstick/planting.ts";
import type { Mistake } from "./yardstick/proofs.ts";
import { type Search, search } from "./yardstick/search.ts";

interface Flags {
  readonly bugs?: readonly string[];
  readonly budget: number;
  readonly checkout?: string;
  readonly from?: number;
  readonly guards?: boolean;
  readonly json?: boolean;
}

interface Result {
  readonly bug: string;
  /** One for each range of seeds. */
  readonly searches: readonly Search[];
}

const FIRST_SEEDS = [1, 1_000_001, 2_000_001];
const SEED_MAX = 4_000_000_000;
const EXIT_STOPPED = 130;

function readFlags(): Flags {
  const about = "Plants known bugs, and measures the CPU time until the fuzzer finds each.";
  const budget = new Option("--budget <seconds>", "CPU time for one bug in one range of seeds");
  const command = newCommand("yardstick", about)
    .option("--bugs <names>", "with commas between them (default: all)", items)
    .option("--guards", "switch off each guard of the core, in place of the known bugs")
    .option("--from <seed>", "search only one range, from this seed on", integer(0, SEED_MAX))
    .addOption(budget.argParser(integer(1, 86_400)).default(60))
    .option("--checkout <folder>", "whose core and fuzzer are measured (default: this one)")
    .option("--json", "one JSON object on stdout");
  readArguments(command);
  return command.opts<Flags>();
}

function firstSeedsOf({ from }: Flags): readonly number[] {
  return from === undefined ? FIRST_SEEDS : [from];
}

function bugCalled(name: string, all: readonly Mistake[]): Mistake {
  if (all === PLANTED && WITHOUT_GUARDS.some((guard) => guard.name === name)) {
    fail(`'${name}' is a guard: add --guards`, EXIT_REFUSED);
  }
  const names = all.map((bug) => bug.name).join(", ");
  return all.find((bug) => bug.name === name) ??
    fail(`--bugs must be among ${names}: '${name}' is not`, EXIT_REFUSED);
}

async function measure(flags: Flags, signal: AbortSignal): Promise<Result[]> {
  const all = flags.guards ? WITHOUT_GUARDS : PLANTED;
  const bugs = [...new Set(flags.bugs?.map((name) => bugCalled(name, all)) ?? all)];
  const baselines = bugs.flatMap(({ baseline }) => baseline ?? []);
  const planting = await Planting.create(flags.checkout ?? PROJECT, [...bugs, ...baselines]);
  try {
    const results: Result[] = [];
    for (const bug of bugs) {
      const searches: Search[] = [];
      for (const first of firstSeedsOf(flags)) {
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

function report(results: readonly Result[], flags: Flags): string {
  const { budget, json } = flags;
  const firstSeeds = firstSeedsOf(flags);
  const found = firstSeeds.map((_, range) =>
    results.filter(({ searches }) => searches[range]?.checker !== null).length
  );
  if (json) {
    return JSON.stringify({ budgetSeconds: budget, firstSeeds, found, results });
  }
  const rows = results.map(({ bug, searches }) => {
    const checkers = new Set(searches.flatMap(({ checker }) => checker ?? []));
    return [bug, ...searches.map(cellOf), [...checkers].join(", ")];
  });
  return tableLines([
    ["bug", ...firstSeeds.map((seed) => `from seed ${seed}`), "checker"],
    ...rows,
    [`found within ${budget} s`, ...found.map((count) => `${count} of ${results.length}`)],
  ], (column) => column >= 1 && column <= firstSeeds.length).join("\n");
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
