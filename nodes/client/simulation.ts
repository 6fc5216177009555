/**
 * `dynamo-simulator/simulation` in Node.js and Deno. Its types are those of `lib/own_code/mod.ts`.
 */
import "../system/require_runtime.ts";
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { scheduler } from "node:timers/promises";
import { fuzzOn } from "../../lib/own_code/fuzz.ts";
import type * as portable from "../../lib/own_code/mod.ts";
import type { Platform } from "../../lib/own_code/platform.ts";
import { simulateOn } from "../../lib/own_code/simulate.ts";
import { watchingForExit } from "./early_exit.ts";
import { watch } from "./watchdog.ts";

export { runScenario } from "../../lib/own_code/mod.ts";

/**
 * The platform of Node.js and Deno. It uses only `scheduler.yield` and `process.uptime`, which fake
 * timers never replace, because those may be installed before this module loads.
 */
const NODE: Platform = {
  nextTurn: () => scheduler.yield(),
  async pause(ms, isOver) {
    const endS = process.uptime() + ms / 1_000;
    while (!isOver() && process.uptime() < endS) await scheduler.yield();
  },
  nowMs: () => process.uptime() * 1_000,
  save,
  watch,
};

export const simulate: typeof portable.simulate = (options, run) =>
  watchingForExit("simulate", options, () => simulateOn(NODE, options, run));
export const fuzz: typeof portable.fuzz = (options, run) =>
  watchingForExit("fuzz", options, () => fuzzOn(NODE, options, run));

function save(text: string, seed: number): string | undefined {
  try {
    const file = join(mkdtempSync(join(tmpdir(), "dynamo-fuzz-")), `seed-${seed}.json`);
    writeFileSync(file, text);
    return file;
  } catch {
    // Deno may lack write permission. Ignore that: the user's error also holds the scenario.
    return undefined;
  }
}
