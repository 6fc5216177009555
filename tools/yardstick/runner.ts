/**
 * The process that runs simulations in a sandbox whose core has bugs behind switches. It reads one
 * `Order` per line, and answers each with an `Outcome`. The sandbox may hold an older commit, into
 * which this file is copied, so the file imports nothing else from `tools`.
 */
import process from "node:process";
import { createInterface } from "node:readline";

/** The input of one simulation: a seed of the fuzzer, or a scenario. */
export type Subject = { readonly seed: number } | { readonly scenario: unknown };

/** A request for one simulation. `bug` is the index of the bug to switch on, or -1 for none. */
export type Order = Subject & { readonly bug: number };

export interface Outcome {
  /**
   * The names of the checkers that reported a violation. An exception outside the run's steps is
   * listed too.
   */
  readonly checkers: readonly string[];
  readonly cpuSeconds: number;
}

let active = -1;
Object.assign(globalThis, { $mistake: (id: number): boolean => id === active });
// These imports are dynamic, because the core must not load before the switch function `$mistake`
// exists.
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
