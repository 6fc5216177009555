/** The process that `simulation_process.ts` starts. It prints the simulator's rows as JSON. */
import { writeAll } from "../options.ts";
import { benchSimulation } from "./simulation.ts";

writeAll(Deno.stdout, `${JSON.stringify(benchSimulation(Number(Deno.args[0])))}\n`);
