/**
 * Measures the simulator in its own process and prints the rows as JSON. The process has a young
 * generation that is large enough for a run; with V8's default, half of the time is garbage
 * collection.
 */
import { fileURLToPath } from "node:url";
import { writeAll } from "../options.ts";
import { benchSimulation, type SimulationRow } from "./simulation.ts";

/** The same as for the tasks `simulate` and `fuzz`, plus access to the garbage collector. */
const V8_FLAGS = "--v8-flags=--max-semi-space-size=64,--expose-gc";

/** The rows for `deno task bench`. `operations`: of a run with five nodes. */
export async function runSimulationBench(operations: number): Promise<SimulationRow[]> {
  const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["run", "-A", V8_FLAGS, fileURLToPath(import.meta.url), String(operations)],
  }).output();
  const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
  if (code !== 0) throw new Error(`The simulator's benchmark failed: ${text(stderr)}`);
  return JSON.parse(text(stdout)) as SimulationRow[];
}

if (import.meta.main) {
  writeAll(Deno.stdout, `${JSON.stringify(benchSimulation(Number(Deno.args[0])))}\n`);
}
