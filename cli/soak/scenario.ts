/**
 * `deno task soak --scenario FILE`: runs a scenario file on real processes and describes the
 * result.
 */
import { ConfigError } from "../../lib/dynamo/types/config.ts";
import { describeFault } from "../../lib/simulation/faults/fault_driver.ts";
import { FAULTS } from "../../lib/faults/fault_table.ts";
import type { Fault } from "../../lib/faults/faults.ts";
import type { Scenario } from "../../lib/simulation/scenario/scenario.ts";
import {
  type LiveRunOptions,
  type LiveRunResult,
  runScenarioLive,
  UnsupportedFaultsError,
} from "../../cluster/scenario/run.ts";
import { formatSeconds, plural } from "../../lib/text/format.ts";
import { EXIT_REFUSED, fail } from "../options.ts";
import { describeChecks, describeUnproven } from "../simulation_report.ts";
import { acceptedOf } from "./report.ts";

/**
 * Runs the scenario on real processes. Exits with 2 if they do not support its faults or settings.
 */
export async function runScenarioFile(
  scenario: Scenario,
  options: LiveRunOptions,
): Promise<LiveRunResult> {
  try {
    return await runScenarioLive(scenario, options);
  } catch (error) {
    if (error instanceof UnsupportedFaultsError) {
      fail(`${error.message}\nUse --skip-unsupported to run it without them`, EXIT_REFUSED);
    }
    if (error instanceof ConfigError) fail(error.message, EXIT_REFUSED);
    throw error;
  }
}

/** Returns the log line for the beginning or the end of a fault. */
export function describeFaultMoment(fault: Fault, begins: boolean): string {
  const { kind } = fault;
  if (!begins) return `${kind}${"node" in fault ? ` of ${fault.node}` : ""} ends`;
  return describeFault(fault).replace(kind, `${kind} (${FAULTS[kind].about})`);
}

export function describeLiveRun(scenario: Scenario, result: LiveRunResult): string {
  const { n, r, w, mode } = scenario.config;
  const { total, ok, failed, indeterminate } = result.operations;
  const { convergence: { converged, tookMs, hintsLeft, keysDiffering } } = result;
  const happened = Object.entries(result.faults).map(([kind, count]) => `${kind} ${count}`);
  const acts = Object.entries(result.committed).map(([kind, count]) => `${kind} ${count}`);
  return [
    `${scenario.nodes.length} real nodes, N=${n} R=${r} W=${w}, ${mode}, seed ${result.seed}`,
    `${total} operations in ${formatSeconds(result.loadMs)}: ${ok} ok, ${failed} failed, ` +
    `${indeterminate} indeterminate`,
    `faults: ${happened.join(", ") || "none"}`,
    ...(acts.length === 0 ? [] : [`accepted: ${acts.join(", ")}`]),
    ...acceptedOf(result).map((text) => `given up: ${text}`),
    ...result.skipped.map(({ index, kind, why }) => `skipped: faults[${index}] (${kind}): ${why}`),
    ...(result.listingsSkipped === 0
      ? []
      : [`skipped: ${plural(result.listingsSkipped, "listing")}: only the simulator checks them`]),
    converged
      ? `converged ${formatSeconds(tookMs)} after healing`
      : `NOT converged: ${hintsLeft} hints left, ${keysDiffering.length} keys differ`,
    "",
    ...describeChecks(result.checks),
    ...describeUnproven(result),
  ].join("\n");
}
