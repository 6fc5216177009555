/** What a node's menu does to a run that is not the front page's own. Each act edits its scenario. */
import type { NodeActs } from "../../../components/stage/node_acts.ts";
import { withRoomFor } from "../../../lib/simulation/time_machine/room.ts";
import { FAULT_MS, nodeFault, TIMED_ACTS } from "../edits.ts";
import { LastingFaults } from "../lasting_faults.ts";
import type { RunView } from "../protocol.ts";
import type { TimeMachine } from "../time_machine.ts";

/** The next whole µs, in ms: the shown instant has happened. */
const nextMs = (machine: TimeMachine) => (Math.round(machine.at.peek()) + 1) / 1_000;

/** Faults that last until they are undone. */
export function lastingActs(machine: TimeMachine, { scenario, processes }: RunView): NodeActs {
  const now = () => new LastingFaults(scenario.faults, processes.slice(1), nextMs(machine));
  return {
    offered: (id) => now().offered(id, scenario.config.n),
    apply(act, id) {
      const faults = now().after(act, id);
      const added = faults.filter((fault) => !scenario.faults.includes(fault));
      machine.edit((edited) => added.reduce(withRoomFor, { ...edited, faults }));
      machine.goTo(nextMs(machine) * 1_000);
    },
  };
}

/** Does what `admin accept-loss` does, at the instant that is shown. */
export function acceptLoss(machine: TimeMachine): void {
  machine.addFault({ kind: "accept-loss", atMs: nextMs(machine) });
  machine.goTo(nextMs(machine) * 1_000);
}

/** Short faults, as a lesson's judge expects them. `isAllowed` is asked for each act and node. */
export function timedActs(
  machine: TimeMachine,
  { processes }: RunView,
  isAllowed: (act: string, id: string) => boolean,
  forMs: number = FAULT_MS,
): NodeActs {
  const hasPeers = processes.slice(1).length > 1;
  return {
    offered: (id) => TIMED_ACTS.filter((act) => isAllowed(act, id) && (act !== "cut" || hasPeers)),
    apply(chosen, id) {
      const act = TIMED_ACTS.find((each) => each === chosen);
      if (act === undefined) return;
      machine.addFault(nodeFault(act, id, processes.slice(1), nextMs(machine), forMs));
    },
  };
}
