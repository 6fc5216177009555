/**
 * The process that tests mutations. It runs in a copy of the project whose core contains all
 * sampled mutations, each behind a switch (`switched` in `mutations.ts`). So the tests are loaded
 * only once, and each mutation runs only the tests that reach it, the quickest first. A mutation
 * that passes them all then runs the fuzz seeds.
 *
 * A value that was computed earlier, such as a constant or a cache's content, cannot be switched
 * later. A mutation in such code gets a process of its own, in which it is active from the start.
 *
 * The process writes a `Readiness`, and then a `MutationVerdict` for each mutation id that it
 * reads. Each message is one line of JSON.
 */
import process from "node:process";
import { createInterface } from "node:readline";

/** The options of an examiner process, passed as JSON in its only argument. */
export interface ExaminerOptions {
  /** The paths of the test files. */
  readonly tests: readonly string[];
  /**
   * The id of a mutation that is active from the start. If it is set, the process tests only that
   * mutation, and then ends.
   */
  readonly always?: number;
  /** The number of fuzz seeds to run for a mutation that the tests miss. */
  readonly fuzzSeeds: number;
}

/** The first message of an examiner process, sent when it has run all tests once. */
export interface Readiness {
  /** The ids of the mutations in code that ran while the modules were loading. */
  readonly atLoad: readonly number[];
  /** The check that fails without any mutation, or with the mutation `always`; null if all pass. */
  readonly failing: string | null;
}

/** The result of testing one mutation. */
export interface MutationVerdict {
  readonly caughtBy: string | null;
  /**
   * True if the failing test also fails without the mutation. Shared state is then corrupted, and
   * the process cannot be used again.
   */
  readonly isCorrupted: boolean;
}

interface Test {
  readonly name: string;
  readonly run: () => unknown;
  readonly reached: Set<number>;
  /** The number of times that the test calls `$mistake` when no mutation is active. */
  asks: number;
  ms: number;
}

/**
 * A test that calls `$mistake` this many times more often than without a mutation is assumed to be
 * in an endless loop.
 */
const ASKS_GROWTH_MAX = 50;
const ASKS_MIN = 100_000;
/** The limit of calls to `$mistake` for a run whose usual number of calls is not known. */
const ASKS_MAX = 1_000_000_000;

/**
 * The state of the switches: the active mutation (-1 for none), the count and limit of calls, and
 * the mutations reached.
 */
const switches = { active: -1, asks: 0, asksMax: Infinity, reached: new Set<number>() };

function isMade(id: number): boolean {
  if (++switches.asks > switches.asksMax) throw new Error("Stopped in an endless loop");
  switches.reached.add(id);
  return id === switches.active;
}

const tests: Test[] = [];

function register(name: string, run: () => unknown): void {
  tests.push({ name, run, reached: new Set(), asks: 0, ms: 0 });
}

/** Calls `run` with one mutation active, or with none (-1). Returns true if it does not throw. */
async function succeeds(run: () => unknown, mistake: number, asksMax: number): Promise<boolean> {
  Object.assign(switches, { active: mistake, asks: 0, asksMax, reached: new Set() });
  try {
    await run();
    return true;
  } catch {
    return false;
  } finally {
    Object.assign(switches, { active: -1, asksMax: Infinity });
  }
}

/**
 * Runs all tests, and records which mutations each reaches and how long it takes. Returns the name
 * of the first test that fails, or null.
 */
async function firstFailing(mistake: number): Promise<string | null> {
  for (const test of tests) {
    const begun = performance.now();
    if (!await succeeds(test.run, mistake, ASKS_MAX)) return test.name;
    test.ms = performance.now() - begun;
    test.asks = switches.asks;
    for (const id of switches.reached) test.reached.add(id);
  }
  tests.sort((a, b) => a.ms - b.ms);
  return null;
}

async function fuzz(seed: number): Promise<void> {
  // Import this late, because no code of the core may load before `$mistake` is defined.
  const { fuzzSeed } = await import("../../lib/simulation/scenario/fuzz.ts");
  const [violation] = fuzzSeed(seed).violations;
  if (violation !== undefined) throw new Error(violation.message);
}

/** Returns the name of the first fuzz seed that fails with the mutation; null if all pass. */
async function firstFailingSeed(mistake: number, seeds: number): Promise<string | null> {
  for (let seed = 1; seed <= seeds; seed++) {
    if (!await succeeds(() => fuzz(seed), mistake, ASKS_MAX)) return `fuzz seed ${seed}`;
  }
  return null;
}

async function examine(mistake: number, fuzzSeeds: number): Promise<MutationVerdict> {
  for (const { name, run, reached, asks } of tests) {
    if (!reached.has(mistake)) continue;
    if (await succeeds(run, mistake, ASKS_MIN + ASKS_GROWTH_MAX * asks)) continue;
    // Run the test again without the mutation. If it still fails, a mutation has corrupted shared
    // state.
    return { caughtBy: name, isCorrupted: !await succeeds(run, -1, Infinity) };
  }
  return { caughtBy: await firstFailingSeed(mistake, fuzzSeeds), isCorrupted: false };
}

async function main(): Promise<void> {
  const { always, tests: files, fuzzSeeds } = JSON.parse(Deno.args[0] ?? "") as ExaminerOptions;
  const send = (answer: Readiness | MutationVerdict) => console.log(JSON.stringify(answer));
  Object.assign(globalThis, { $mistake: isMade });
  Object.defineProperty(Deno, "test", { value: register });
  switches.active = always ?? -1;
  for (const file of files) await import(new URL(`../../${file}`, import.meta.url).href);
  const atLoad = [...switches.reached];
  const failing = await firstFailing(switches.active);
  if (always !== undefined) {
    send({ atLoad, failing: failing ?? await firstFailingSeed(always, fuzzSeeds) });
    return;
  }
  send({ atLoad, failing });
  for await (const line of createInterface({ input: process.stdin })) {
    send(await examine(Number(line), fuzzSeeds));
  }
}

await main();
