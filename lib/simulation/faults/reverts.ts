/**
 * Carries out the fault `revert`: a virtual machine is put back to a snapshot that includes its
 * memory. The process does not start anew. It continues from the snapshot, with the disk, the clock
 * and the unfinished disk accesses of that moment.
 *
 * All its connections break, as with TCP. So no old reply can meet a call id that the process uses
 * for a second time.
 */
import type { Event } from "../../dynamo/types/events.ts";
import { below, type Random } from "../../dynamo/types/random.ts";
import type { Machine } from "../world/machine.ts";
import type { Task } from "../world/tasks.ts";
import type { World } from "../world/world.ts";
import { type Backup, putBack, restartAround } from "./machine_changes.ts";

/** A copy of a whole machine. It has no `memory` if the process was not running. */
export interface MachineSnapshot extends Backup {
  readonly memory?: Memory;
}

interface Memory {
  readonly machine: Machine;
  readonly tasks: readonly LocalTask[];
  /** What was left of a disturbance, such as the late deadlines of a clock that was set back. */
  readonly disturbedUs: number;
}

/** A task of one process that involves no other machine. */
type LocalTask = Extract<Task, { kind: "disk" | "arrival" | "renew-disk" | "reboot" }>;

const LOCAL_EVENTS: ReadonlySet<Event["kind"]> = new Set<Event["kind"]>(
  ["start", "loaded", "stored", "scanned", "hints-scanned", "storage-failed"],
);

/** No real machine resumes at the very microsecond of its snapshot, but up to this much later. */
const RESUME_US_MAX = 999;

export function takeSnapshot(world: World, original: Machine): MachineSnapshot {
  const machine = original.clone();
  const { index: node, boot, backlog, disk } = machine;
  const waiting = backlog.map((each): Task => ({
    kind: "arrival",
    node,
    boot,
    ...each,
    ready: false,
  }));
  const tasks = [...world.waiting, ...world.faults.holds.taken.values(), ...waiting]
    .filter(isLocal)
    .filter((task) => task.node === node && task.boot === boot);
  const isStarting = tasks.some((task) => task.kind === "arrival" && task.event.kind === "start");
  const memory = { machine, tasks, disturbedUs: Math.max(0, world.disturbedUntil - world.now) };
  return { disk, at: world.now, ...machine.isUp && !isStarting && { memory } };
}

function isLocal(task: Task): task is LocalTask {
  if (task.kind === "arrival") return LOCAL_EVENTS.has(task.event.kind);
  return task.kind === "disk" || task.kind === "renew-disk" || task.kind === "reboot";
}

/**
 * Puts the machine back to the snapshot. If its process was not running then or is not running now,
 * only the disk goes back.
 */
export function revert(
  world: World,
  machine: Machine,
  snapshot: MachineSnapshot,
  random: Random,
): void {
  const { memory, at } = snapshot;
  if (memory === undefined || !machine.isUp) {
    return restartAround(world, machine, () => putBack(world, machine, snapshot));
  }
  const { now } = world;
  world.processes.stop(machine, 0);
  putBack(world, machine, snapshot);
  machine.resumeFrom(memory.machine);
  world.disturb(now + memory.disturbedUs);
  machine.clockOffsetUs = memory.machine.clockOffsetUs - (now - at) + 1 +
    below(random, RESUME_US_MAX);
  world.driver.witness?.faults?.onReverted(machine.id, now);

  const { index: node, boot } = machine;
  // A timer that had fired may still have waited for the process, so it fires again at once.
  const { timerDue } = memory.machine;
  machine.timerDue = timerDue === Infinity ? now : Math.max(now, timerDue + now - at);
  machine.timerScheduled = machine.timerDue;
  world.schedule(machine.timerDue, { kind: "timer", node, boot });
  for (const task of memory.tasks) {
    const delayUs = task.kind === "disk" ? machine.disk.delayUs(task.operation) : 0;
    world.schedule(now + delayUs, { ...task, boot });
  }
}
