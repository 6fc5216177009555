/**
 * Runs the simulator's benchmark in a child process, to give V8 a larger young generation. With
 * V8's default size, half of the time goes to garbage collection.
 */
import { fileURLToPath } from "node:url";
import { CACHED_ONLY, childUrl } from "../../nodes/system/installation.ts";
import type { SimulationRow } from "./simulation.ts";

const PROGRAM = fileURLToPath(childUrl("cli/bench/simulation_program.ts"));
/**
 * The young generation of the tasks `simulate` and `fuzz`, plus access to the garbage collector.
 */
const V8_FLAGS = "--v8-flags=--max-semi-space-size=64,--expose-gc";

/**
 * Runs the simulator's benchmark, and returns its rows. `operations` is the length of a run with
 * five nodes.
 */
export async function runSimulationBench(operations: number): Promise<SimulationRow[]> {
  const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["run", "-A", ...CACHED_ONLY, V8_FLAGS, PROGRAM, String(operations)],
  }).output();
  const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
  if (code !== 0) throw new Error(`The simulator's benchmark failed: ${text(stderr)}`);
  return JSON.parse(text(stdout)) as SimulationRow[];
}
