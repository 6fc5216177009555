/**
 * `deno task mutate`: mutation testing, which shows whether the tests are able to fail. It injects
 * one small *mistake* (a mutation) at a time into the protocol core, at places drawn from a seed.
 * It then runs the core's tests and transcripts that reach that place, and then fuzz seeds.
 * Mistakes that nothing catches are listed. Each is in dead code, needs a test, or changes no
 * behaviour (`mutate/equivalents.ts`).
 *
 * StrykerJS is not used, because it has no seeded samples, removes no statements, and cannot run
 * fuzz seeds as its last check.
 */
import "../cli/refuse_old_runtime.ts";
import { Option } from "commander";
import { SeededRandom } from "../lib/random/seeded.ts";
import { isEquivalent } from "./mutate/equivalents.ts";
import { BrokenBaseline, Examination } from "./mutate/examination.ts";
import { mutated, type Mutation, mutationsOf, switched } from "./mutate/mutations.ts";
import { Sandbox, sourcesBelow, testsBelow } from "./mutate/sandbox.ts";
import {
  EXIT_REFUSED,
  fail,
  integer,
  items,
  newCommand,
  readArguments,
  writeAll,
} from "../cli/options.ts";

interface Flags {
  readonly sample: number;
  readonly seed: string;
  readonly below: string;
  readonly tests: string;
  readonly fuzzSeeds: number;
  readonly workers: number;
  readonly least: number;
  readonly json?: boolean;
}

interface Candidate {
  readonly file: string;
  readonly text: string;
  readonly mutation: Mutation;
}

interface Result {
  readonly place: string;
  readonly before: string;
  readonly after: string;
  /**
   * The test or fuzz seed that caught the mutation, or a note that the process hung or crashed.
   * Null if nothing caught it.
   */
  readonly caughtBy: string | null;
}

const EXIT_STOPPED = 130;
/**
 * Matches the source of a module with a module-level cache, which can hide a mutation behind
 * earlier results.
 */
const HAS_CACHE = /^const \w+ = new (Weak)?Map/m;
const FUZZ_SEEDS_MAX = 100_000;

function readFlags(): Flags {
  const command = newCommand(
    "mutate",
    "Breaks the protocol core in random places, one at a time, and lists what no test notices.",
  );
  const number = (flags: string, about: string, least: number, most: number, otherwise: number) =>
    new Option(flags, about).argParser(integer(least, most)).default(otherwise);
  command
    .addOption(number("--sample <count>", "number of mistakes", 1, 100_000, 100))
    .option("--seed <seed>", "which mistakes", "1")
    .option(
      "--below <paths>",
      "folders or files of the project, with commas between them",
      "lib/dynamo",
    )
    .option("--tests <paths>", "folders or files whose tests are to notice them", "lib/dynamo")
    .addOption(
      number("--fuzz-seeds <count>", "seeds for mistakes that tests miss", 0, FUZZ_SEEDS_MAX, 150),
    )
    .addOption(
      number("--workers <count>", "mistakes at a time", 1, 256, navigator.hardwareConcurrency),
    )
    .addOption(number("--least <percent>", "exit 1 when fewer are noticed", 0, 100, 92))
    .option("--json", "one JSON object on stdout");
  readArguments(command);
  return command.opts<Flags>();
}

async function candidatesBelow(paths: string): Promise<Candidate[]> {
  const found: Candidate[] = [];
  for (const [file, text] of await sourcesBelow(items(paths))) {
    const lines = text.split("\n");
    for (const mutation of mutationsOf(text)) {
      const { start, end } = mutation.host;
      if (isEquivalent(file, lines[mutation.line - 1] ?? "", text.slice(start, end))) continue;
      found.push({ file, text, mutation });
    }
  }
  return found;
}

/** Draws a sample without replacement. The same seed and the same sources give the same sample. */
function sampleOf(candidates: readonly Candidate[], count: number, seed: string): Candidate[] {
  const random = SeededRandom.from(seed);
  const rest = [...candidates];
  return Array.from({ length: Math.min(count, rest.length) }, () => {
    const at = Math.floor(random.float() * rest.length);
    return rest.splice(at, 1)[0] as Candidate;
  });
}

const oneLine = (code: string) => code.replace(/\s+/g, " ").slice(0, 100);

function describe({ place, before, after, caughtBy }: Result): string {
  const change = after === ";" ? `without ${oneLine(before)}` : `${oneLine(before)} → ${after}`;
  return `${caughtBy === null ? "MISSED" : "caught"} ${place}: ${oneLine(change)}` +
    (caughtBy === null ? "" : ` (${caughtBy})`);
}

/**
 * Writes all mutations into the sandbox's sources, each behind a switch whose id is its index in
 * the sample.
 */
async function writeSwitched(sandbox: Sandbox, sample: readonly Candidate[]): Promise<void> {
  const mistakes = sample.map((candidate, id) => ({ ...candidate, id }));
  for (const [file, inFile] of Map.groupBy(mistakes, ({ file }) => file)) {
    await sandbox.write(file, switched(inFile[0]?.text ?? "", inFile));
  }
}

async function mutate(flags: Flags, stop: AbortController): Promise<Result[]> {
  const sample = sampleOf(await candidatesBelow(flags.below), flags.sample, flags.seed);
  if (sample.length === 0) {
    fail(`--below must hold code to break: '${flags.below}' has none`, EXIT_REFUSED);
  }
  const tests = [...await testsBelow(items(flags.tests)), "tests/core/transcripts_test.ts"];
  const options = { tests, fuzzSeeds: flags.fuzzSeeds };
  const caughtBy = new Map<Candidate, string | null>();
  const sandbox = await Sandbox.create();
  const queue = [...sample.entries()];
  const work = async () => {
    const examination = new Examination(sandbox.root, options, stop.signal);
    try {
      for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
        const [id, candidate] = next;
        const check = await examination.caughtBy(id, HAS_CACHE.test(candidate.text));
        caughtBy.set(candidate, check);
        writeAll(Deno.stderr, `${describe(resultOf(candidate, check))}\n`);
      }
    } finally {
      await examination.end();
    }
  };
  try {
    await writeSwitched(sandbox, sample);
    await allOrAbort(Array.from({ length: flags.workers }, work), stop);
    for (const { file, text } of sample) await sandbox.write(file, text);
    for (const [candidate, check] of caughtBy) {
      if (check !== null || await hasRightTypes(sandbox, candidate, stop.signal)) continue;
      caughtBy.delete(candidate);
    }
    return [...caughtBy].map(([candidate, check]) => resultOf(candidate, check));
  } finally {
    await sandbox.remove();
  }
}

/**
 * True if the mutated file passes the type check. A mutation that only the type checker rejects,
 * such as one that leaves a variable unused, says nothing about the tests, and is left out of the
 * result.
 */
async function hasRightTypes(
  sandbox: Sandbox,
  { file, text, mutation }: Candidate,
  signal: AbortSignal,
): Promise<boolean> {
  if (signal.aborted) return true;
  await sandbox.write(file, mutated(text, mutation));
  const isRight = await sandbox.hasRightTypes(file, signal);
  await sandbox.write(file, text);
  return isRight;
}

function resultOf({ file, text, mutation }: Candidate, caughtBy: string | null): Result {
  return {
    place: `${file}:${mutation.line}`,
    before: text.slice(mutation.start, mutation.end),
    after: mutation.replacement,
    caughtBy,
  };
}

/**
 * Waits for all workers. The first error aborts the other workers, and is thrown at the end. Errors
 * after an abort are ignored.
 */
async function allOrAbort(works: readonly Promise<void>[], stop: AbortController): Promise<void> {
  let cause: unknown = null;
  await Promise.all(works.map((work) =>
    work.catch((error) => {
      if (!stop.signal.aborted) cause = error;
      stop.abort();
    })
  ));
  if (cause !== null) throw cause;
}

async function main(): Promise<void> {
  const flags = readFlags();
  const stop = new AbortController();
  Deno.addSignalListener("SIGINT", () => stop.abort());
  Deno.addSignalListener("SIGTERM", () => stop.abort());
  let results: Result[];
  try {
    results = await mutate(flags, stop);
  } catch (error) {
    if (error instanceof BrokenBaseline) fail(error.message, 1);
    if (!(error instanceof Deno.errors.NotFound)) throw error;
    const given = `'${flags.below}' or '${flags.tests}'`;
    fail(
      `--tests and --below must name folders or files of the project: ${given} does not`,
      EXIT_REFUSED,
    );
  }
  if (results.length === 0) fail("Stopped before any mistake was tried", EXIT_STOPPED);
  const missed = results.filter(({ caughtBy }) => caughtBy === null);
  const percent = 100 * (results.length - missed.length) / results.length;
  if (flags.json === true) {
    writeAll(Deno.stdout, `${JSON.stringify({ seed: flags.seed, percent, results })}\n`);
  } else {
    for (const result of missed) writeAll(Deno.stdout, `${describe(result)}\n`);
    writeAll(
      Deno.stdout,
      `${results.length - missed.length} of ${results.length} mistakes were noticed ` +
        `(${percent.toFixed(1)}%; seed ${flags.seed})\n`,
    );
  }
  Deno.exit(percent >= flags.least ? 0 : 1);
}

if (import.meta.main) await main();
