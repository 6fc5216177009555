import { connect } from "../../../lib/worker_calls.ts";
import { TimelineServer } from "../../time_machine/server.ts";
import { TimeMachine } from "../../time_machine/time_machine.ts";
import { CartStage } from "../cart_stage.ts";
import { readPlot } from "../plot.ts";
import { workerOnThread } from "./worker_on_thread.ts";

/**
 * Returns a time machine whose worker runs in this thread, and a function that waits until it is
 * idle.
 */
export function timeMachine(server = new TimelineServer()) {
  const machine = new TimeMachine(connect<TimelineServer>(workerOnThread(server)).calls);
  const settled = async () => {
    do {
      await new Promise((resolve) => setTimeout(resolve, 1));
    } while (machine.progress.value !== null);
    await new Promise((resolve) => setTimeout(resolve, 1));
  };
  return { machine, settled };
}

/**
 * Opens the front page with this query, without a browser. `isStill` simulates a preference for
 * reduced motion.
 */
export async function staged(query = "", isStill = true) {
  const { machine, settled } = timeMachine();
  const stage = new CartStage(machine, isStill);
  stage.show(readPlot(query));
  await settled();
  return { stage, machine, settled };
}
