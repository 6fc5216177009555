/**
 * Applies faults to one machine: they change its speed, the health of its disk, or which disk it
 * has.
 */
import type { Fault } from "../../faults/faults.ts";
import { usOf } from "../../faults/link_rules.ts";
import type { SimulatedDisk } from "../world/disk.ts";
import { HEALTHY } from "../world/disk_operations.ts";
import type { Machine } from "../world/machine.ts";
import type { World } from "../world/world.ts";

/** A copy of a disk, with the time at which the copy was made. */
export interface Backup {
  readonly disk: SimulatedDisk;
  readonly at: number;
}

/** Sets the machine's speed and the health of its disk from all active faults. */
export function applyFaults(machine: Machine, active: Iterable<Fault>): void {
  const condition = { ...HEALTHY };
  let stepUs = 0;
  for (const fault of active) {
    if (!("node" in fault) || fault.node !== machine.id) continue;
    if (fault.kind === "slow-node") stepUs += usOf(fault.stepMs);
    else if (fault.kind === "disk-slow") condition.slowness *= fault.factor;
    else if (fault.kind === "disk-full") condition.full = true;
    else if (fault.kind === "key-limit") condition.isAtKeyLimit = true;
    else if (fault.kind === "disk-failing") {
      const { operations, probability } = fault;
      if (operations !== "stores") {
        condition.loadFailures = Math.max(condition.loadFailures, probability);
      }
      if (operations !== "loads") {
        condition.storeFailures = Math.max(condition.storeFailures, probability);
      }
    }
  }
  machine.stepUs = stepUs;
  machine.disk.condition = condition;
}

/**
 * Gives the machine an older copy of its disk. A copy from before the node's first start is an
 * empty disk.
 */
export function putBack(world: World, machine: Machine, { disk, at }: Backup): void {
  const watcher = world.processes.diskWatcher(machine);
  if (disk.lastBoot === null) machine.wipe(watcher);
  else machine.disk.restore(disk, at, watcher);
}

/**
 * Stops the machine's process, calls `change`, and starts the process again. A machine that is down
 * stays down.
 */
export function restartAround(world: World, machine: Machine, change: () => void): void {
  const { isUp } = machine;
  if (isUp) world.processes.stop(machine, 0);
  change();
  if (isUp) world.processes.start(machine);
}
