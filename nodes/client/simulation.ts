/** `dynamo-simulator/simulation` in Node.js and Deno. Its types are those of `lib/own_code/mod.ts`. */
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fuzzAndSave, type FuzzOptions, type FuzzResult } from "../../lib/own_code/fuzz.ts";
import type { Cluster } from "../../lib/own_code/mod.ts";

export { runScenario, simulate } from "../../lib/own_code/mod.ts";

export function fuzz(
  options: FuzzOptions,
  run: (cluster: Cluster) => unknown,
): Promise<FuzzResult> {
  return fuzzAndSave(options, run, save);
}

function save(text: string, seed: number): string | undefined {
  try {
    const file = join(mkdtempSync(join(tmpdir(), "dynamo-fuzz-")), `seed-${seed}.json`);
    writeFileSync(file, text);
    return file;
  } catch {
    // Deno may lack the permission. The user's error matters more, and it has the text too.
    return undefined;
  }
}
