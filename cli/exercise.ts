/**
 * `deno task exercise`: a student's own rule for merging versions, in place of the store's, under the
 * checks that the store itself must pass. For a failure it says which guarantee is broken, and writes
 * the smallest run that shows it.
 */
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { Option } from "commander";
import { compareDots } from "../lib/dynamo/versions/clock.ts";
import { type Siblings, type Versioning, versioning } from "../lib/dynamo/versions/versions.ts";
import { type RunOptions, runScenario } from "../lib/simulation/run.ts";
import { swarmScenario } from "../lib/simulation/scenario/swarm.ts";
import { stateless } from "../lib/simulation/world/fault_hook.ts";
import { userCommand } from "./dynamo/user_command.ts";
import { explain } from "./fuzz/explain.ts";
import { EXIT_REFUSED, fail, integer, readArguments, writeAll } from "./options.ts";

interface Flags {
  readonly seeds: number;
  readonly out: string;
}

/** Given the versions that two replicas hold, the ones to keep. */
type Merge = (a: Siblings, b: Siblings) => Siblings;

const SHRINK_TRIES_MAX = 300;

async function mergeFrom(path: string): Promise<Merge> {
  const refuse = (why: string) =>
    fail(`The exercise must be a file that exports 'merge(a, b)': '${path}' ${why}`, EXIT_REFUSED);
  try {
    const module = await import(pathToFileURL(resolve(path)).href) as { readonly merge?: unknown };
    return typeof module.merge === "function" ? module.merge as Merge : refuse("does not");
  } catch (error) {
    return refuse(`cannot be loaded: ${error instanceof Error ? error.message : error}`);
  }
}

/** The store's rules with another merge. What it returns is sorted, as the store expects. */
function rulesWith(merge: Merge): Versioning {
  const own = versioning("dvv");
  return {
    ...own,
    isExact: false,
    merge: (a, b) => [...merge(a, b)].sort((x, y) => compareDots(x.dot, y.dot)),
  };
}

async function main(): Promise<void> {
  const command = userCommand(
    "exercise",
    "Runs random clusters with your own merge function, and checks that nothing is lost.",
  )
    .argument("<file>", "a TypeScript file that exports merge(a, b)")
    .addOption(
      new Option("--seeds <count>", "random clusters to run").argParser(integer(1, 100_000))
        .default(200),
    )
    .option("--out <dir>", "directory for the failing run", "out/exercise");
  readArguments(command);
  const { seeds, out } = command.opts<Flags>();
  const rules = rulesWith(await mergeFrom(command.args[0] ?? ""));
  const run = (): RunOptions => ({ json: false, hook: stateless({ rules: () => rules }) });
  for (let seed = 1; seed <= seeds; seed++) {
    const scenario = swarmScenario(seed, { mode: "dvv" });
    const violation = runScenario(scenario, run()).violations[0];
    if (violation === undefined) continue;
    writeAll(
      Deno.stdout,
      `${seed - 1} of ${seeds} clusters passed. Then this happened:\n\n` +
        explain(scenario, { checker: violation.checker, out, triesMax: SHRINK_TRIES_MAX, run })
          .text +
        "\nIn the time machine, the same file shows what the store's own rule does.\n",
    );
    Deno.exit(1);
  }
  writeAll(Deno.stdout, `All ${seeds} clusters passed every check: your merge loses nothing.\n`);
}

if (import.meta.main) await main();
