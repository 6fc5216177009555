/**
 * Applies faults to one machine: they change its speed, the health of its disk, or which disk it
 * has.
 */
import { isInGroup } from "../../faults/fault_traits.ts";
import type { Fault } from "../../faults/faults.ts";
import { usOf } from "../../faults/link_rules.ts";
import type { SimulatedDisk } from "../world/disk.ts";
import { type DiskOperation, HEALTHY, NO_SPACE } from "../world/disk_operations.ts";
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
    if (!isInGroup(fault, "health") || fault.node !== machine.id) continue;
    switch (fault.kind) {
      case "slow-node":
        stepUs += usOf(fault.stepMs);
        break;
      case "disk-slow":
        condition.slowness *= fault.factor;
        break;
      case "disk-full":
        condition.full = true;
        break;
      case "key-limit":
        condition.isAtKeyLimit = true;
        break;
      case "disk-failing": {
        const { operations, probability } = fault;
        if (operations !== "stores") {
          condition.loadFailures = Math.max(condition.loadFailures, probability);
        }
        if (operations !== "loads") {
          condition.storeFailures = Math.max(condition.storeFailures, probability);
        }
        break;
      }
      default:
        fault satisfies never;
    }
  }
  machine.stepUs = stepUs;
  machine.disk.condition = condition;
}

/**
 * True if this active fault of the machine has affected the disk operation. A run reports only the
 * faults that have affected something.
 */
export function hasAffected(fault: Fault, { failure }: DiskOperation, { disk }: Machine): boolean {
  if (!isInGroup(fault, "health")) return false;
  switch (fault.kind) {
    case "disk-slow":
      return true;
    case "disk-failing":
      return failure !== null && failure !== NO_SPACE;
    case "disk-full":
      return failure === NO_SPACE;
    case "key-limit":
      return failure === NO_SPACE && !disk.condition.full;
    case "slow-node":
      // This fault affects steps, and `Processes.enqueue` reports that.
      return false;
  }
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
