/** The simulator's two workloads, as commands that run in any checkout from 0.3.0 on. */
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { onStopSignal } from "../../cli/bench/stop_signal.ts";

/** After a short run V8 has compiled most of the code. */
type Size = "short" | "long" | "timed";

export interface Simulation {
  /** What a figure is given for. */
  readonly unit: string;
  readonly sizes: Readonly<Record<Size, number>>;
  /** The flags of V8 with which users run it. */
  readonly v8Flags: readonly string[];
  /** The arguments after `deno run`, to be run in the checkout. Files go into `directory`. */
  argumentsOf(checkout: string, size: number, directory: string): string[];
  unitsIn(stdout: string, size: number): number;
}

const CART = new URL("../../examples/cart.mjs", import.meta.url);

export const SIMULATIONS: ReadonlyMap<string, Simulation> = new Map<string, Simulation>([
  ["simulate", {
    unit: "event of simulate",
    sizes: { short: 10_000, long: 30_000, timed: 100_000 },
    v8Flags: ["--max-semi-space-size=64", "--initial-old-space-size=256"],
    argumentsOf: (_, size) => ["cli/simulate.ts", "--nodes", "5", "--ops", `${size}`, "--json"],
    unitsIn: (stdout) => JSON.parse(stdout).events,
  }],
  ["fuzz", {
    unit: "seed of the cart example",
    sizes: { short: 200, long: 400, timed: 1_000 },
    v8Flags: [],
    // Both checkouts run this one's example, each on its own simulator.
    argumentsOf(checkout, size, directory) {
      const simulator = pathToFileURL(resolve(checkout, "nodes/client/simulation.ts")).href;
      const example = Deno.readTextFileSync(CART);
      const copy = join(directory, "cart.mjs");
      Deno.writeTextFileSync(copy, example.replace("dynamo-simulator/simulation", simulator));
      return ["--config", "deno.json", copy, `${size}`];
    },
    unitsIn: (_, size) => size,
  }],
]);

/** Runs a simulation in a checkout. `deno` is the command line up to the program. */
export async function runSimulation(
  { unit, sizes, argumentsOf, unitsIn }: Simulation,
  checkout: string,
  size: Size,
  [program = "", ...deno]: readonly string[],
): Promise<{ readonly units: number; readonly stderr: string }> {
  const directory = await Deno.makeTempDir({ prefix: "dynamo-bench-" });
  // The run ends with this process, which then cleans up.
  const stop = new AbortController();
  using _ = onStopSignal(() => stop.abort());
  try {
    const args = [...deno, ...argumentsOf(checkout, sizes[size], directory)];
    // The example saves the scenario of its wrong merge in a temporary directory.
    const options = { args, cwd: checkout, env: { TMPDIR: directory }, signal: stop.signal };
    const output = await new Deno.Command(program, options).output();
    const stderr = new TextDecoder().decode(output.stderr);
    if (!output.success) throw new Error(`The run for a ${unit} failed in ${checkout}:\n${stderr}`);
    return { units: unitsIn(new TextDecoder().decode(output.stdout), sizes[size]), stderr };
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}
