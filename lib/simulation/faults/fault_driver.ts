/**
 * Begins and ends faults. Faults of one kind may overlap on a node or link. So each active fault has a
 * number, and a node's state is computed from all of them.
 */
import type { MembershipAct } from "../../dynamo/types/membership_plan.ts";
import type { SeededRandom } from "../../random/seeded.ts";
import { acceptLoss, orderRepair } from "../cluster_view.ts";
import { CLOCK_START_US, type Machine } from "../world/machine.ts";
import { isKnownAsRemoved, isKnownDirectory } from "../world/membership_orders.ts";
import type { Requested, World } from "../world/world.ts";
import type { Task } from "../world/tasks.ts";
import { Holds } from "./holds.ts";
import { applyFaults, type Backup, putBack, restartAround } from "./machine_changes.ts";
import { FaultTally } from "./fault_tally.ts";
import {
  type Fault,
  type FaultKind,
  type Held,
  isLinkFault,
  isMembershipFault,
  type MachineFault,
  type MembershipFault,
  type RestoreFault,
} from "../../faults/faults.ts";
import { ruleOf, usOf } from "../../faults/link_rules.ts";
import { copyFields } from "../../copy_fields.ts";

/** How often a machine is looked at that is to be switched off when its node has left. */
const LEFT_CHECK_MS = 20;

type Newcomer = Omit<Extract<MembershipAct, { kind: "join" }>, "kind">;

export class FaultDriver {
  /** How often the operator's slips have led to each situation: see `sometimes.ts`. */
  readonly reached = { diskReturned: 0, halfFilledReturned: 0, ownerReadmitted: 0 };
  readonly holds = new Holds();
  /** Active faults by number. */
  private readonly faults = new Map<number, Fault>();
  /** Copies of disks that faults will restore. */
  private readonly backups = new Map<RestoreFault, Backup>();
  /** The disks that are not mounted, by the number of the fault. */
  private readonly unmounted = new Map<number, Backup>();
  /** The disks of destroyed machines, by node. */
  private readonly removedDisks = new Map<number, Backup>();
  /** Nodes that joined again. They are not removed again, as the two changes could overlap. */
  private readonly rejoined = new Set<number>();
  /** After healing, no fault begins any more. */
  private closed = false;

  constructor(private readonly random: SeededRandom, readonly tally = new FaultTally()) {}

  clone(): FaultDriver {
    const copy = copyFields<FaultDriver>(this, new FaultDriver(this.random), ["reached"]);
    Object.assign(copy.reached, this.reached);
    return copy;
  }

  /** Whether everything has been healed. */
  get isClosed(): boolean {
    return this.closed;
  }

  /** Faults that have begun and not ended, by number. */
  get active(): ReadonlyMap<number, Fault> {
    return this.faults;
  }

  begin(world: World, fault: Fault): void {
    if (this.closed) return;
    world.unshare();
    const act = this.tally.begin(fault.kind);
    world.tracer?.acted?.(world.now, describeFault(fault), fault);
    if (isLinkFault(fault)) {
      this.faults.set(act, fault);
      world.router.network.addRule(act, ruleOf(fault, world.now, this.random.child(`act ${act}`)));
    } else if (fault.kind === "hold") {
      this.faults.set(act, fault);
      this.holds.begin(act, fault);
      return world.releaseAt(world.now + usOf(fault.forMs), act);
    } else if (fault.kind === "repair") {
      if (orderRepair(world, fault.node)) this.tally.tookEffect(act);
    } else if (fault.kind === "accept-loss") {
      if (acceptLoss(world)) this.tally.tookEffect(act);
    } else if (isMembershipFault(fault)) this.changeMembership(world, act, fault);
    else if (this.beginOnMachine(world, act, fault)) this.tally.tookEffect(act);
    if ("forMs" in fault) liftAfter(world, fault.forMs, act);
    else if ("downMs" in fault) liftAfter(world, fault.downMs, act);
  }

  /** Copies the disk that the fault will restore. */
  backUp(world: World, fault: RestoreFault): void {
    const { disk } = world.machine(world.indexOf(fault.node));
    if (!this.closed) this.backups.set(fault, { disk: disk.clone(), at: world.now });
  }

  onFelt({ id }: Machine, kinds: readonly FaultKind[]): void {
    for (const [act, fault] of this.faults) {
      if (kinds.includes(fault.kind) && "node" in fault && fault.node === id) {
        this.tally.tookEffect(act);
      }
    }
  }

  holdsBack(task: Task, arrived: Held): boolean {
    const act = this.holds.take(task, arrived);
    if (act !== null) this.tally.tookEffect(act);
    return act !== null;
  }

  /** Ends a fault. Does nothing if healing has ended it before. */
  lift(world: World, act: number): void {
    const fault = this.faults.get(act);
    if (fault === undefined || fault.kind === "accept-loss") return;
    this.faults.delete(act);
    if (isLinkFault(fault)) {
      world.router.liftRule(act);
      world.tracer?.acted?.(world.now, `${fault.kind} ends`, fault);
      return;
    }
    world.unshare();
    const machine = world.machine(world.indexOf(fault.node));
    switch (fault.kind) {
      case "crash":
      case "kill":
      case "wipe":
      case "restore":
        if (machine.isUp || this.isDown(machine)) return;
        if (machine.boot > 0 && !machine.isGone) this.tally.keptDown(act);
        world.processes.start(machine);
        return;
      case "leave":
        this.endIfLeft(world, act, fault, machine);
        return;
      case "unmount":
        this.mount(world, act, machine);
        break;
      case "hold": {
        const task = this.holds.end(act);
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
        applyFaults(machine, this.faults.values());
    }
    world.tracer?.acted?.(world.now, `${fault.kind} of ${machine.id} ends`, fault);
  }

  /**
   * Ends all faults and cancels those to come: links carry messages, processes run, disks work. Records
   * that were lost or damaged stay so.
   */
  heal(world: World): void {
    this.closed = true;
    world.unshare();
    for (const act of [...this.faults.keys()]) this.lift(world, act);
    for (const machine of world.machines) {
      if (!machine.isUp && machine.boot > 0) world.processes.start(machine);
    }
    world.orders.repeatLost(world);
  }

  /** Whether the fault has taken effect at once. A lasting one may do so later: see {@link onFelt}. */
  private beginOnMachine(world: World, act: number, fault: MachineFault): boolean {
    const machine = world.machine(world.indexOf(fault.node));
    const { isUp, disk } = machine;
    // A disk that no process has used is as good as any empty one.
    const isUsed = disk.lastBoot !== null;
    const watcher = world.processes.diskWatcher(machine);
    if ("forMs" in fault || "downMs" in fault) this.faults.set(act, fault);
    if ("downMs" in fault && isUp) {
      world.processes.stop(machine, "torn" in fault ? fault.torn : 0);
      this.tally.keptDown(act);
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
      case "unmount":
        restartAround(world, machine, () => {
          if (!isUsed) return;
          this.unmounted.set(act, { disk: disk.clone(), at: world.now });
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
      case "slow-node":
      case "disk-slow":
      case "disk-failing":
      case "disk-full":
      case "key-limit":
        applyFaults(machine, this.faults.values());
        return false;
    }
  }

  /** A change takes effect when a member commits it. */
  private changeMembership(world: World, number: number, fault: MembershipFault): void {
    const { node } = fault;
    const machine = world.machine(world.indexOf(node));
    const request = (order: Omit<Requested, "fault">): void =>
      world.orders.request(world, { ...order, fault: number });
    switch (fault.kind) {
      case "return":
      case "join":
        if (fault.kind === "return" && !this.rejoin(world, machine, fault.rebuilt === true)) break;
        request({ act: { kind: "join", ...this.startForJoin(world, machine) } });
        break;
      case "leave":
        request({ act: { kind: "leave", node } });
        if (fault.ends === true && !world.orders.isJoining(node)) {
          this.endLater(world, number, fault);
        }
        break;
      case "remove": {
        if (this.rejoined.has(machine.index)) break;
        const force = fault.force === true ? { force: true } as const : {};
        const act = { kind: "remove", node, ...force } as const;
        if (fault.alive === true) request({ act, isAlive: true });
        else request({ act, removedDataId: this.destroy(world, machine, number) });
        break;
      }
      case "replace": {
        if (this.rejoined.has(machine.index)) break;
        const removedDataId = this.destroy(world, machine, number);
        const successor = this.startForJoin(world, world.machine(world.indexOf(fault.by)));
        request({ act: { kind: "replace", node, ...successor }, removedDataId });
        break;
      }
    }
  }

  private endLater(world: World, act: number, fault: MembershipFault): void {
    this.faults.set(act, fault);
    liftAfter(world, LEFT_CHECK_MS, act);
  }

  /**
   * Switches the machine off when every running node knows that its node has left, and there is
   * another one. That promises that nothing is lost, so nothing is excused.
   */
  private endIfLeft(world: World, act: number, fault: MembershipFault, machine: Machine): void {
    const running = world.machines.flatMap(({ replica }) => replica ?? []);
    const hasLeft = running.length > 1 &&
      running.every(({ membership }) => membership.memberStatus(machine.id) === "left");
    if (!hasLeft || !machine.isUp) {
      this.endLater(world, act, fault);
      return;
    }
    world.processes.stop(machine, 0);
    const watcher = world.processes.diskWatcher(machine);
    machine.wipe({ ...watcher, destroyed: watcher.removed });
    machine.isGone = true;
    world.orders.onSwitchedOff(machine.id, act);
    world.tracer?.acted?.(world.now, `${machine.id} is switched off`, fault);
  }

  /** Puts the disk back in place of the directory that the node has used meanwhile. */
  private mount(world: World, act: number, machine: Machine): void {
    const backup = this.unmounted.get(act);
    this.unmounted.delete(act);
    if (backup === undefined || machine.isGone) return;
    const isHalfFilled = backup.disk.state?.condition === "recovering";
    this.reached[isHalfFilled ? "halfFilledReturned" : "diskReturned"]++;
    restartAround(world, machine, () => putBack(world, machine, backup));
  }

  /** Restores the backup, unless the machine was destroyed. Returns whether that has undone anything. */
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

  /** Destroys the machine with its disk. Returns the disk's data id, if a member knows it. */
  private destroy(world: World, machine: Machine, act: number): string | undefined {
    if (machine.disk.lastBoot !== null) this.tally.tookEffect(act, "wipe");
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
   * Gives a removed node its old disk, to join with. Returns false before a member knows that the node was
   * removed, or while another change still removes it.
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
    for (const [act, fault] of this.faults) {
      if (fault.kind === "leave" && fault.node === machine.id) this.faults.delete(act);
    }
    if (machine.isGone && !isKnownAsRemoved(world, machine.id)) {
      world.orders.onRebuilt(world, machine.id);
    }
    machine.isGone = false;
    if (!machine.isUp && !this.isDown(machine)) world.processes.start(machine);
    return { member: world.memberOf(machine.id), ...machine.disk.directory };
  }

  /** Whether a fault still keeps the machine down. */
  private isDown(machine: Machine): boolean {
    for (const fault of this.faults.values()) {
      if ("downMs" in fault && "node" in fault && fault.node === machine.id) return true;
    }
    return false;
  }
}

function liftAfter(world: World, ms: number, act: number): void {
  world.schedule(world.now + usOf(ms), { kind: "lift", act });
}

/** The fault with its details, in one line. */
export function describeFault(fault: Fault): string {
  const { kind, atMs: _at, ...rest } = fault;
  const details = Object.entries(rest).map(([name, value]) =>
    `${name} ${typeof value === "string" ? value : JSON.stringify(value)}`
  );
  return [kind, ...details].join(", ");
}
