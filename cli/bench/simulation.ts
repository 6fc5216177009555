/**
 * Measures the speed of the simulator in protocol events per second on one core, without faults or
 * checkers, and whether its memory stays constant.
 */
import process from "node:process";
import { parseScenario } from "../../lib/simulation/scenario/scenario.ts";
import { worldOf } from "../../lib/simulation/world/cluster.ts";
import { Simulation } from "../../lib/simulation/world/simulation.ts";
import { SimulationLoad } from "./simulation_load.ts";

export interface SimulationRow extends Setting {
  readonly failed: number;
  /** The number of events that all replicas together have handled. */
  readonly events: number;
  /** The wall-clock time taken to set up and run the simulated cluster. */
  readonly elapsedMs: number;
  readonly eventsPerSecond: number;
  /** Events per second of CPU time: the rate that an otherwise idle core would reach. */
  readonly eventsPerCpuSecond: number;
  readonly virtualMs: number;
  /** The growth of the heap during the last three quarters of the run, in bytes per operation. */
  readonly heapBytesPerOperation: number;
  readonly traceHash: string;
}

interface Setting {
  readonly name: string;
  readonly nodes: number;
  readonly operations: number;
  /**
   * True if each message and record is copied through JSON, as `simulate` does. That does not
   * change the trace hash.
   */
  readonly hasWireCheck: boolean;
}

/**
 * Each measured run follows a warm-up of up to this many operations, so that the code is compiled.
 */
const WARM_UP_OPERATIONS = 100_000;

/**
 * Returns the settings to measure. The cluster of 1,000 nodes gets a twentieth of the operations.
 */
function settingsFor(operations: number): Setting[] {
  const few = Math.ceil(operations / 20);
  return [
    { name: "5 nodes, N=3", nodes: 5, operations, hasWireCheck: false },
    { name: "1000 nodes, N=3", nodes: 1_000, operations: few, hasWireCheck: false },
    { name: "5 nodes, wire check", nodes: 5, operations, hasWireCheck: true },
  ];
}

/** The size of a value, the same as in the benchmarks of the store. */
const VALUE_BYTES = 100;
const CLIENTS = 16;
const KEYS = 1_000;

/**
 * Runs the settings in this process, one by one, each after a warm-up. Memory is measured
 * afterwards in separate runs, because a forced garbage collection makes V8 discard compiled code.
 */
export function benchSimulation(operations: number): SimulationRow[] {
  const rows = settingsFor(operations).map((setting) => {
    timed({ ...setting, operations: Math.min(setting.operations, WARM_UP_OPERATIONS) });
    return timed(setting);
  });
  return rows.map((row) => ({ ...row, heapBytesPerOperation: heapGrowth(row) }));
}

function start({ nodes, operations, hasWireCheck }: Setting) {
  const scenario = parseScenario({ nodes, seed: 42, network: { latency: "10" } });
  const value = btoa("v".repeat(VALUE_BYTES));
  const driver = new SimulationLoad({ seed: 42, clients: CLIENTS, operations, keys: KEYS, value });
  return {
    driver,
    simulation: new Simulation({ ...worldOf(scenario), json: hasWireCheck, driver }),
  };
}

export function timed(setting: Setting): Omit<SimulationRow, "heapBytesPerOperation"> {
  const begun = performance.now();
  const cpuBefore = process.cpuUsage();
  const { driver, simulation } = start(setting);
  while (!driver.isDone && simulation.step());
  const elapsedMs = performance.now() - begun;
  const { user, system } = process.cpuUsage(cpuBefore);
  return {
    ...setting,
    failed: driver.failedCount,
    events: simulation.steps,
    elapsedMs,
    eventsPerSecond: simulation.steps / elapsedMs * 1_000,
    eventsPerCpuSecond: simulation.steps / (user + system) * 1e6,
    virtualMs: simulation.now / 1_000,
    traceHash: simulation.traceHash,
  };
}

function heapGrowth(setting: Setting): number {
  const { driver, simulation } = start(setting);
  const heapAfter = (operations: number) => {
    while (driver.answeredCount < operations && simulation.step());
    return heapInUse();
  };
  const { operations } = setting;
  const atQuarter = heapAfter(operations / 4);
  return Math.round((heapAfter(operations) - atQuarter) / (operations * 3 / 4));
}

/**
 * Returns the bytes of heap in use, after a garbage collection if V8 was started with
 * `--expose-gc`.
 */
function heapInUse(): number {
  (globalThis as { readonly gc?: () => void }).gc?.();
  return Deno.memoryUsage().heapUsed;
}
