/** Runs a scenario on a point's engine: in the simulator, or on real processes. */
import { Run } from "../../simulation/run.ts";
import type { Scenario } from "../../simulation/scenario/scenario.ts";
import type { PointContext } from "../experiment.ts";
import type { ScenarioOutcome } from "./live_scenario.ts";

/** Steps of the simulator between two reports of progress. */
const STEPS = 50_000;

export async function outcomeOf(
  scenario: Scenario,
  context: PointContext,
): Promise<ScenarioOutcome> {
  if (context.engine === "live") {
    if (context.runScenario === undefined) throw new Error("the live engine needs real processes");
    return await context.runScenario(scenario, context);
  }
  const run = Run.start(scenario, { json: false });
  const { workload } = scenario;
  const total = workload.kind === "mix" ? workload.operations : workload.operations.length;
  while (!run.advance(STEPS)) {
    context.signal.throwIfAborted();
    context.onProgress(Math.min(1, run.operationsBegun / total));
  }
  return { history: run.driver.history, checks: run.result().checks };
}
