/**
 * Begins and ends the faults of a simulated run. Faults of one kind may overlap on a node or link.
 * So each fault gets a number when it begins, and a node's state is computed from all active
 * faults.
 */
import type { MembershipAct } from "../../dynamo/types/membership_plan.ts";
import type { SeededRandom } from "../../random/seeded.ts";
import { acceptLoss, orderRepair } from "../cluster_view.ts";
import { disturbBy } from "../steady/calm.ts";
import { CLOCK_START_US, type Machine } from "../world/machine.ts";
import { isKnownAsRemoved, isKnownDirectory } from "../world/membership_orders.ts";
import type { MembershipOrder, World } from "../world/world.ts";
import type { Task } from "../world/tasks.ts";
import { Holds } from "./holds.ts";
import { applyFaults, type Backup, putBack, restartAround } from "./machine_changes.ts";
import { type MachineSnapshot, revert, takeSnapshot } from "./reverts.ts";
import { FaultTally } from "./fault_tally.ts";
import type { FaultWith } from "../../faults/fault_table.ts";
import { isInGroup, isLinkFault, isMembershipFault } from "../../faults/fault_traits.ts";
import type {
  BackupFault,
  Fault,
  Held,
  MachineFault,
  MembershipFault,
  RestoreFault,
} from "../../faults/faults.ts";
import { ruleOf, usOf } from "../../faults/link_rules.ts";
import { copyFields } from "../../copy_fields.ts";

/**
 * The interval at which a leaving node is polled, so that its machine can be switched off once it
 * has left.
 */
const LEFT_CHECK_MS = 20;

type Newcomer = Omit<Extract<MembershipAct, { kind: "join" }>, "kind">;
/** A fault that has an end. A `leave` with `ends` is active until its machine is switched off. */
type ActiveFault = Extract<Fault, { forMs: number } | { downMs: number } | { kind: "leave" }>;
/** A lasting fault whose end needs code of its own. */
type UndoneFault = Extract<FaultWith<{ group: "outage" | "clock" | "other" }>, { forMs: number }>;
type Leave = Extract<Fault, { kind: "leave" }>;

export class FaultDriver {
  /** Counts the rare situations that an operator's mistakes have led to, for `sometimes.ts`. */
  readonly reached = { diskReturned: 0, halfFilledReturned: 0, ownerReadmitted: 0 };
  readonly holds = new Holds();
  /** The active faults, by fault number. */
  private readonly faults = new Map<number, ActiveFault>();
  /** The disk backups that have been taken, by the fault that will put each in place. */
  private readonly backups = new Map<BackupFault, MachineSnapshot>();
  /** The disks that `unmount` faults have taken away for now, by fault number. */
  private readonly unmounted = new Map<number, Backup>();
  /** The disks of destroyed machines, by node index. A `return` fault can bring one back. */
  private readonly removedDisks = new Map<number, Backup>();
  /**
   * The indexes of removed nodes that have rejoined. Such a node is not removed again, because the
   * two changes could overlap.
   */
  private readonly rejoined = new Set<number>();
  /** True once healing has begun. From then on no fault begins. */
  private closed = false;

  constructor(private readonly random: SeededRandom, readonly tally = new FaultTally()) {}

  clone(): FaultDriver {
    const copy = copyFields<FaultDriver>(this, new FaultDriver(this.random), ["reached"]);
    Object.assign(copy.reached, this.reached);
    return copy;
  }

  /** True once all faults have been healed. */
  get isClosed(): boolean {
    return this.closed;
  }

  /** The faults that have begun and not ended, by fault number. */
  get active(): ReadonlyMap<number, Fault> {
    return this.faults;
  }

  begin(world: World, fault: Fault): void {
    if (this.closed) return;
    world.unshare();
    disturbBy(world, fault);
    const faultNumber = this.tally.begin(fault.kind);
    world.tracer?.acted?.(world.now, describeFault(fault), fault);
    if (isLinkFault(fault)) {
      this.faults.set(faultNumber, fault);
      world.router.network.addRule(
        faultNumber,
        ruleOf(fault, world.now, this.random.child(`act ${faultNumber}`)),
      );
    } else if (fault.kind === "hold") {
      this.faults.set(faultNumber, fault);
      this.holds.begin(faultNumber, fault);
      return world.releaseAt(world.now + usOf(fault.forMs), faultNumber);
    } else if (fault.kind === "repair") {
      if (orderRepair(world, fault.node)) this.tally.tookEffect(faultNumber);
    } else if (fault.kind === "accept-loss") {
      if (acceptLoss(world)) this.tally.tookEffect(faultNumber);
    } else if (isMembershipFault(fault)) this.changeMembership(world, faultNumber, fault);
    else if (this.beginOnMachine(world, faultNumber, fault)) this.tally.tookEffect(faultNumber);
    if ("forMs" in fault) liftAfter(world, fault.forMs, faultNumber);
    else if ("downMs" in fault) liftAfter(world, fault.downMs, faultNumber);
  }

  /** Takes the backup of the disk or the whole machine that this fault will put in place later. */
  backUp(world: World, fault: BackupFault): void {
    if (this.closed) return;
    const machine = world.machine(world.indexOf(fault.node));
    if (fault.kind === "revert") this.backups.set(fault, takeSnapshot(world, machine));
    else this.backups.set(fault, { disk: machine.disk.clone(), at: world.now });
  }

  /** Records that those of the machine's active faults that pass the test have taken effect. */
  markEffective({ id }: Machine, hasActed: (fault: Fault) => boolean): void {
    for (const [faultNumber, fault] of this.faults) {
      if ("node" in fault && fault.node === id && hasActed(fault)) {
        this.tally.tookEffect(faultNumber);
      }
    }
  }

  holdsBack(task: Task, arrived: Held): boolean {
    const faultNumber = this.holds.take(task, arrived);
    if (faultNumber !== null) this.tally.tookEffect(faultNumber);
    return faultNumber !== null;
  }

  /** Ends the fault with this number. Does nothing if healing has already ended it. */
  lift(world: World, faultNumber: number): void {
    const fault = this.faults.get(faultNumber);
    if (fault === undefined) return;
    this.faults.delete(faultNumber);
    disturbBy(world, fault);
    if (isLinkFault(fault)) {
      world.router.liftRule(faultNumber);
      world.tracer?.acted?.(world.now, `${fault.kind} ends`, fault);
      return;
    }
    world.unshare();
    const machine = world.machine(world.indexOf(fault.node));
    if ("downMs" in fault) {
      if (machine.isUp || this.isDown(machine)) return;
      if (machine.boot > 0 && !machine.isGone) this.tally.keptDown(faultNumber);
      return world.processes.start(machine);
    }
    if (fault.kind === "leave") return this.endIfLeft(world, faultNumber, fault, machine);
    if (isInGroup(fault, "health")) applyFaults(machine, this.faults.values());
    else this.undo(world, faultNumber, fault, machine);
    world.tracer?.acted?.(world.now, `${fault.kind} of ${machine.id} ends`, fault);
  }

  private undo(world: World, faultNumber: number, fault: UndoneFault, machine: Machine): void {
    switch (fault.kind) {
      case "unmount":
        this.mount(world, faultNumber, machine);
        break;
      case "hold": {
        const task = this.holds.end(faultNumber);
        if (task !== undefined) world.schedule(world.now, task);
        break;
      }
      case "pause":
        machine.pauses--;
        if (!machine.isPaused) world.processes.resume(machine);
        break;
      case "clock-skew":
        machine.clockOffsetUs -= usOf(fault.byMs);
        break;
      default:
        fault satisfies never;
    }
  }

  /**
   * Ends all faults and cancels those to come: links carry messages, processes run, disks work.
   * Records that were lost or damaged stay so.
   */
  heal(world: World): void {
    this.closed = true;
    world.unshare();
    for (const faultNumber of [...this.faults.keys()]) this.lift(world, faultNumber);
    for (const machine of world.machines) {
      if (!machine.isUp && machine.boot > 0) world.processes.start(machine);
    }
    world.orders.repeatLost(world);
  }

  /**
   * Begins a fault on one machine. Returns true if the fault has taken effect at once. Otherwise a
   * run does not report the fault, unless {@link markEffective} is called where it first acts.
   */
  private beginOnMachine(world: World, faultNumber: number, fault: MachineFault): boolean {
    const machine = world.machine(world.indexOf(fault.node));
    const { isUp, disk } = machine;
    // Replacing a disk that no process has used changes nothing, so such a fault has no effect.
    const isUsed = disk.lastBoot !== null;
    const watcher = world.processes.diskWatcher(machine);
    if ("forMs" in fault || "downMs" in fault) this.faults.set(faultNumber, fault);
    if ("downMs" in fault && isUp) {
      world.processes.stop(machine, "torn" in fault ? fault.torn : 0);
      this.tally.keptDown(faultNumber);
    }
    if (isInGroup(fault, "health")) {
      applyFaults(machine, this.faults.values());
      return false;
    }
    switch (fault.kind) {
      case "crash":
      case "kill":
        return isUp;
      case "wipe":
        machine.wipe(watcher);
        return isUsed;
      case "restore":
        return this.restore(world, machine, fault);
      case "revert": {
        const snapshot = this.backups.get(fault);
        this.backups.delete(fault);
        if (snapshot === undefined || machine.isGone) return false;
        revert(world, machine, snapshot, this.random.child(`act ${faultNumber}`));
        return isUsed;
      }
      case "unmount":
        restartAround(world, machine, () => {
          if (!isUsed) return;
          this.unmounted.set(faultNumber, { disk: disk.clone(), at: world.now });
          machine.wipe(watcher);
        });
        return isUsed;
      case "restart":
        restartAround(world, machine, () => {});
        return isUp;
      case "pause":
        machine.pauses++;
        return false;
      case "disk-corrupt":
        return disk.corrupt(fault, watcher);
      case "clock-skew":
        machine.clockOffsetUs += usOf(fault.byMs);
        return isUp;
      case "clock-jump": {
        const set = machine.clockOffsetUs + usOf(fault.byMs);
        machine.clockOffsetUs = Math.max(CLOCK_START_US / 10, set);
        return isUsed;
      }
    }
  }

  /**
   * Orders the membership change of this fault. The fault takes effect only when a member commits
   * the change.
   */
  private changeMembership(world: World, faultNumber: number, fault: MembershipFault): void {
    const { node } = fault;
    const machine = world.machine(world.indexOf(node));
    const request = (order: Omit<MembershipOrder, "fault">): void =>
      world.orders.request(world, { ...order, fault: faultNumber });
    switch (fault.kind) {
      case "return":
      case "join":
        if (fault.kind === "return" && !this.rejoin(world, machine, fault.rebuilt === true)) break;
        request({ act: { kind: "join", ...this.startForJoin(world, machine) } });
        break;
      case "leave":
        request({ act: { kind: "leave", node } });
        if (fault.ends === true && !world.orders.isJoining(node)) {
          this.endLater(world, faultNumber, fault);
        }
        break;
      case "remove": {
        if (this.rejoined.has(machine.index)) break;
        const force = fault.force === true ? { force: true } as const : {};
        const act = { kind: "remove", node, ...force } as const;
        if (fault.alive === true) request({ act, isAlive: true });
        else request({ act, removedDataId: this.destroy(world, machine, faultNumber) });
        break;
      }
      case "replace": {
        if (this.rejoined.has(machine.index)) break;
        const removedDataId = this.destroy(world, machine, faultNumber);
        const successor = this.startForJoin(world, world.machine(world.indexOf(fault.by)));
        request({ act: { kind: "replace", node, ...successor }, removedDataId });
        break;
      }
      default:
        fault satisfies never;
    }
  }

  private endLater(world: World, faultNumber: number, fault: Leave): void {
    this.faults.set(faultNumber, fault);
    liftAfter(world, LEFT_CHECK_MS, faultNumber);
  }

  /**
   * Switches a leaving node's machine off once at least two nodes run and all of them know that it
   * has left. Otherwise polls again later. A finished leave promises that no data is lost, so the
   * budget excuses nothing for this disk.
   */
  private endIfLeft(world: World, faultNumber: number, fault: Leave, machine: Machine): void {
    const running = world.machines.flatMap(({ replica }) => replica ?? []);
    const hasLeft = running.length > 1 &&
      running.every(({ membership }) => membership.memberStatus(machine.id) === "left");
    if (!hasLeft || !machine.isUp) {
      this.endLater(world, faultNumber, fault);
      return;
    }
    world.processes.stop(machine, 0);
    const watcher = world.processes.diskWatcher(machine);
    machine.wipe({ ...watcher, destroyed: watcher.removed });
    machine.isGone = true;
    world.orders.onSwitchedOff(machine.id, faultNumber);
    world.tracer?.acted?.(world.now, `${machine.id} is switched off`, fault);
  }

  /** Puts an unmounted disk back, in place of the directory that the node has used meanwhile. */
  private mount(world: World, faultNumber: number, machine: Machine): void {
    const backup = this.unmounted.get(faultNumber);
    this.unmounted.delete(faultNumber);
    if (backup === undefined || machine.isGone) return;
    const isHalfFilled = backup.disk.state?.condition === "recovering";
    this.reached[isHalfFilled ? "halfFilledReturned" : "diskReturned"]++;
    restartAround(world, machine, () => putBack(world, machine, backup));
  }

  /**
   * Puts the fault's backup in place of the machine's disk, unless the machine was destroyed.
   * Returns true if that has undone any change.
   */
  private restore(world: World, machine: Machine, fault: RestoreFault): boolean {
    const backup = this.backups.get(fault);
    this.backups.delete(fault);
    if (backup === undefined || machine.isGone) return false;
    for (const each of fault.name === undefined ? [machine] : world.machines) {
      each.restored = fault.name;
    }
    if (fault.name !== undefined) world.driver.witness?.snapshots?.push({ fault, ...backup });
    const { lastBoot, writes } = backup.disk;
    const { disk } = machine;
    if (disk.writes === writes && disk.lastBoot?.bootNumber === lastBoot?.bootNumber) return false;
    putBack(world, machine, backup);
    return true;
  }

  /** Destroys the machine with its disk. Returns the disk's data id if the members know it. */
  private destroy(world: World, machine: Machine, faultNumber: number): string | undefined {
    if (machine.disk.lastBoot !== null) this.tally.tookEffect(faultNumber, "wipe");
    const backup = { disk: machine.disk.clone(), at: world.now };
    if (!machine.isGone) this.removedDisks.set(machine.index, backup);
    const removed = this.removedDisks.get(machine.index)?.disk;
    const dataId = removed && isKnownDirectory(world.machines, machine.id, removed)
      ? removed.dataId
      : undefined;
    if (!machine.isGone && dataId !== undefined) {
      world.driver.witness?.removedWith?.(machine.id, dataId);
    }
    world.processes.destroy(machine);
    return dataId;
  }

  /**
   * Prepares a removed node to join again. A destroyed machine gets its old disk back or, with
   * `isRebuilt`, an empty disk that has only the membership. Returns false if the node is not known
   * as removed, if another change is still removing it, or if its old disk is needed and was not
   * kept.
   */
  private rejoin(world: World, machine: Machine, isRebuilt: boolean): boolean {
    const backup = this.removedDisks.get(machine.index);
    if (!isKnownAsRemoved(world, machine.id) || world.orders.isBeingRemoved(machine.id)) {
      return false;
    }
    if (machine.isGone && isRebuilt) {
      const member = world.machines.find(({ replica }) => replica?.membership.isGone(machine.id));
      const state = member?.replica?.durableMembership;
      if (state !== undefined) machine.disk.document = { state, marks: [] };
    } else if (machine.isGone) {
      if (backup === undefined) return false;
      this.removedDisks.delete(machine.index);
      world.driver.witness?.disowned?.(machine.index, world.now);
      machine.disk.restore(backup.disk, backup.at, world.processes.diskWatcher(machine));
    }
    this.rejoined.add(machine.index);
    if (world.ring.rangesOf(machine.id).length > 0) this.reached.ownerReadmitted++;
    return true;
  }

  /**
   * Starts a joining node. A destroyed machine starts with an empty disk. A machine that was to be
   * switched off stays on: otherwise the cluster could admit a node that never runs.
   */
  private startForJoin(world: World, machine: Machine): Newcomer {
    for (const [faultNumber, fault] of this.faults) {
      if (fault.kind === "leave" && fault.node === machine.id) this.faults.delete(faultNumber);
    }
    if (machine.isGone && !isKnownAsRemoved(world, machine.id)) {
      world.orders.onRebuilt(world, machine.id);
    }
    machine.isGone = false;
    if (!machine.isUp && !this.isDown(machine)) world.processes.start(machine);
    return { member: world.memberOf(machine.id), ...machine.disk.directory };
  }

  /** True if an active fault still keeps the machine down. */
  private isDown(machine: Machine): boolean {
    for (const fault of this.faults.values()) {
      if ("downMs" in fault && "node" in fault && fault.node === machine.id) return true;
    }
    return false;
  }
}

function liftAfter(world: World, ms: number, faultNumber: number): void {
  world.schedule(world.now + usOf(ms), { kind: "lift", act: faultNumber });
}

/** Describes the fault and its settings in one line of text. */
export function describeFault(fault: Fault): string {
  const { kind, atMs: _at, ...rest } = fault;
  const details = Object.entries(rest).map(([name, value]) =>
    `${name} ${typeof value === "string" ? value : JSON.stringify(value)}`
  );
  return [kind, ...details].join(", ");
}
