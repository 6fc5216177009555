/**
 * The process that examines mistakes. It runs in a copy of the project whose core contains all of
 * them, each behind a switch (`switched` in `mutations.ts`). So the tests are loaded once, and each
 * mistake meets only the tests that reach it, the quickest first.
 *
 * Those that pass meet fuzz seeds.
 *
 * What was computed before, such as a constant or what a cache holds, cannot be switched later. A
 * mistake there gets a process of its own, in which it is made from the start.
 *
 * It reads the ids of mistakes, and writes a `Readiness` and then an `Answer` to each, as lines.
 */
import process from "node:process";
import { createInterface } from "node:readline";

/** How an examiner is started: its only argument, as JSON. */
export interface Orders {
  /** Paths of the test files. */
  readonly tests: readonly string[];
  /** The mistake that is made from the start; the process ends when it is examined. */
  readonly always?: number;
  /** How many seeds are run with it. */
  readonly fuzzSeeds: number;
}

/** An examiner's first answer. */
export interface Readiness {
  /** The mistakes that loading the modules reached. */
  readonly atLoad: readonly number[];
  /** The check that fails without any mistake, or with the one that is always made. */
  readonly failing: string | null;
}

/** The examination of one mistake. */
export interface Answer {
  readonly caughtBy: string | null;
  /** Something that outlives a test is not as it was: no further answer would count. */
  readonly isSpoilt: boolean;
}

interface Test {
  readonly name: string;
  readonly run: () => unknown;
  readonly reached: Set<number>;
  /** How often it asks `$mistake` when no mistake is made. */
  asks: number;
  ms: number;
}

/** A test that asks so much more often than without a mistake is in an endless loop. */
const ASKS_GROWTH_MAX = 50;
const ASKS_MIN = 100_000;
/** Likewise where it is not known how often it should ask. */
const ASKS_MAX = 1_000_000_000;

/** The switches: which mistake is made, and which were asked for. */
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

/** Runs something with a mistake, or with none (-1); whether it succeeds. */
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

/** Runs all tests, which shows what each reaches and how long it takes; the first that fails. */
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
  // Nothing of the core may be loaded before there are switches.
  const { fuzzSeed } = await import("../../lib/simulation/scenario/fuzz.ts");
  const [violation] = fuzzSeed(seed).violations;
  if (violation !== undefined) throw new Error(violation.message);
}

/** The first seed that fails with a mistake. */
async function firstFailingSeed(mistake: number, seeds: number): Promise<string | null> {
  for (let seed = 1; seed <= seeds; seed++) {
    if (!await succeeds(() => fuzz(seed), mistake, ASKS_MAX)) return `fuzz seed ${seed}`;
  }
  return null;
}

async function examine(mistake: number, fuzzSeeds: number): Promise<Answer> {
  for (const { name, run, reached, asks } of tests) {
    if (!reached.has(mistake)) continue;
    if (await succeeds(run, mistake, ASKS_MIN + ASKS_GROWTH_MAX * asks)) continue;
    // Without the mistake it must pass again, or an earlier one may have left something behind.
    return { caughtBy: name, isSpoilt: !await succeeds(run, -1, Infinity) };
  }
  return { caughtBy: await firstFailingSeed(mistake, fuzzSeeds), isSpoilt: false };
}

async function main(): Promise<void> {
  const { always, tests: files, fuzzSeeds } = JSON.parse(Deno.args[0] ?? "") as Orders;
  const tell = (answer: Readiness | Answer) => console.log(JSON.stringify(answer));
  Object.assign(globalThis, { $mistake: isMade });
  Object.defineProperty(Deno, "test", { value: register });
  switches.active = always ?? -1;
  for (const file of files) await import(new URL(`../../${file}`, import.meta.url).href);
  const atLoad = [...switches.reached];
  const failing = await firstFailing(switches.active);
  if (always !== undefined) {
    tell({ atLoad, failing: failing ?? await firstFailingSeed(always, fuzzSeeds) });
    return;
  }
  tell({ atLoad, failing });
  for await (const line of createInterface({ input: process.stdin })) {
    tell(await examine(Number(line), fuzzSeeds));
  }
}

await main();
