/** Scenarios on real processes, behind the interface of `lib/experiments`. */
import type { ScenarioRunner } from "../../lib/experiments/engines/live_scenario.ts";
import type { History } from "../../lib/simulation/workload/history.ts";
import { runScenarioLive } from "../scenario/run.ts";

export const runLiveScenario: ScenarioRunner = async (scenario, { signal, onProgress }) => {
  const { workload } = scenario;
  const total = workload.kind === "mix" ? workload.operations : workload.operations.length;
  let history: History | null = null;
  const { checks } = await runScenarioLive(scenario, {
    signal,
    historyListener: {
      began: () => {},
      ended: (_, all) => {
        history = all;
        onProgress(Math.min(1, all.size / total));
      },
    },
  });
  signal.throwIfAborted();
  if (history === null) throw new Error("the clients of the scenario must send an operation");
  return { history, checks };
};
