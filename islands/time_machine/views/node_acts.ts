/**
 * The actions on a node that edit the scenario directly. They serve the "Change" tab, and a node's
 * menu in any run other than the front page's own.
 */
import type { NodeActs } from "../../../components/stage/node_acts.ts";
import { withRoomFor } from "../../../lib/simulation/time_machine/room.ts";
import { FAULT_MS, nodeFault, TIMED_ACTS } from "../edits.ts";
import { LastingFaults } from "../lasting_faults.ts";
import type { RunView } from "../protocol.ts";
import type { TimeMachine } from "../time_machine.ts";

/**
 * Returns the time for an edit, in milliseconds: 1 µs after the current time, whose events have
 * already happened.
 */
const nextMs = (machine: TimeMachine) => (Math.round(machine.at.peek()) + 1) / 1_000;

/**
 * Returns the menu actions whose faults last until another action ends them, as "restart" ends a
 * crash.
 */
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

/** Adds the equivalent of `admin accept-loss` to the run at the current time. */
export function acceptLoss(machine: TimeMachine): void {
  machine.addFault({ kind: "accept-loss", atMs: nextMs(machine) });
  machine.goTo(nextMs(machine) * 1_000);
}

/**
 * Returns menu actions whose faults last `forMs`, as lessons' tasks expect. `isAllowed` filters
 * them for each node.
 */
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
