/**
 * The entry point of `dynamo-simulator/simulation`. Every export here is public API and must keep
 * working. Node.js and Deno get the same names from `nodes/client/simulation.ts`.
 */
export { runScenario } from "../simulation/mod.ts";
export type { Scenario, ScenarioResult } from "../simulation/mod.ts";
export type { Cluster, NodeStatus, Process, ProcessOptions } from "./cluster.ts";
export { fuzz } from "./fuzz.ts";
export type { FuzzError, FuzzOptions, FuzzResult } from "./fuzz.ts";
export { simulate } from "./simulate.ts";
export type { HistoryEntry, SimulateOptions, SimulateResult } from "./simulate.ts";
