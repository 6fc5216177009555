/**
 * The process that simulates in a sandbox whose core has bugs behind switches. It answers each
 * `Order` with an `Outcome`, as lines. The sandbox may be of an older commit: this file is copied into
 * it, and so imports nothing else of `tools`.
 */
import process from "node:process";
import { createInterface } from "node:readline";

/** What is simulated: a seed of the fuzzer, or a scenario. */
export type Subject = { readonly seed: number } | { readonly scenario: unknown };

/** `bug`: the switch that is on, or -1. */
export type Order = Subject & { readonly bug: number };

export interface Outcome {
  /** Those that report a violation. An exception outside the run's steps counts as one. */
  readonly checkers: readonly string[];
  readonly cpuSeconds: number;
}

let active = -1;
Object.assign(globalThis, { $mistake: (id: number): boolean => id === active });
// Nothing of the core may be loaded before there are switches.
const { runScenario } = await import("../../lib/simulation/run.ts");
const { fuzzSeed } = await import("../../lib/simulation/scenario/fuzz.ts");
const { parseScenario } = await import("../../lib/simulation/scenario/scenario.ts");

function checkersOf(subject: Subject): string[] {
  try {
    const { violations } = "seed" in subject
      ? fuzzSeed(subject.seed)
      : runScenario(parseScenario(subject.scenario));
    return [...new Set(violations.map(({ checker }) => checker))];
  } catch (error) {
    return [`throws ${error}`];
  }
}

console.log(JSON.stringify("ready"));
for await (const line of createInterface({ input: process.stdin })) {
  const order = JSON.parse(line) as Order;
  active = order.bug;
  const before = process.cpuUsage();
  const checkers = checkersOf(order);
  const { user, system } = process.cpuUsage(before);
  console.log(JSON.stringify({ checkers, cpuSeconds: (user + system) / 1e6 } satisfies Outcome));
}
