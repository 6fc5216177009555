/**
 * The processes of a simulated cluster: starts and stops them, schedules the events that arrive,
 * and executes their replicas' effects.
 */
import type { Replica } from "../../dynamo/replica.ts";
import type { Effect, EffectSink, Event } from "../../dynamo/types/events.ts";
import { isInGroup } from "../../faults/fault_traits.ts";
import type { Guard } from "../../dynamo/types/guards.ts";
import type { Observation } from "../../dynamo/types/observations.ts";
import type { Versioning } from "../../dynamo/versions/versions.ts";
import { heldAccess } from "../faults/holds.ts";
import { hasAffected } from "../faults/machine_changes.ts";
import type { NodeMoment } from "../record/expiry_log.ts";
import { calmBetween } from "../steady/calm.ts";
import { stepUsOf, whyQueueFull } from "./capacity.ts";
import { type DiskOperation, type DiskWatcher, HEALTHY } from "./disk_operations.ts";
import { fencePromised, notYetDurable, servedAsOwner } from "./durability.ts";
import type { FaultHook } from "./fault_hook.ts";
import { BACKLOG_MAX, type Machine, type Route } from "./machine.ts";
import type { DiskWork } from "./tasks.ts";
import type { World } from "./world.ts";

/** How long an operator takes to replace a disk, µs. */
const OPERATOR_US = 500_000;

export class Processes {
  /** The number of steps that replicas have taken, also called protocol events. */
  steps = 0;
  /** The number of observations that replicas have emitted, by type. */
  readonly observations = new Map<Observation["type"], number>();
  /** The core's guards that have refused something at least once in this run. */
  readonly guards = new Set<Guard>();
  private readonly rules: Versioning | undefined;
  private readonly executors: readonly EffectSink[];
  private readonly diskWatchers: readonly DiskWatcher[];

  constructor(private readonly world: World, private readonly hook: FaultHook | null) {
    this.rules = hook?.rules?.(world.initialConfig);
    this.executors = world.machines.map(({ index }) => new EffectExecutor(this, world, index));
    this.diskWatchers = world.machines.map(({ id, index: node }) => ({
      committed: (key, record) => world.driver.witness?.committed?.(node, key, record, world.now),
      destroyed: (key, how) => world.driver.witness?.destroyed?.(node, key, how, world.now),
      removed: (key) => world.driver.witness?.removed?.(node, key, world.now),
      saved: (document) => world.driver.witness?.saved?.(id, document, world.now),
      replaced: (copiedAt) => world.driver.witness?.diskReplaced?.(id, copiedAt, world.now),
    }));
  }

  clone(world: World): Processes {
    const copy = new Processes(world, this.hook?.clone() ?? null);
    copy.steps = this.steps;
    for (const [type, count] of this.observations) copy.observations.set(type, count);
    for (const name of this.guards) copy.guards.add(name);
    return copy;
  }

  start(machine: Machine): void {
    if (machine.isGone) return;
    const { world, hook } = this;
    world.disturb();
    // A node that starts later begins its rounds at that start, as a real one does.
    const phases = world.hasRandomPhases && world.now === 0 && { hasRandomPhases: true };
    const replica = machine.start(
      world.initialConfig,
      (boot) => ({ ...hook?.boot?.(boot) ?? boot, ...phases, knobs: world.knobs }),
      this.rules,
    );
    hook?.replica?.(replica);
    world.tracer?.acted?.(world.now, `${machine.id} starts, boot ${machine.boot}`, null);
    world.faults.markEffective(machine, (fault) => isInGroup(fault, "clock"));
    this.stepLater(machine, { kind: "start" });
  }

  /** Ends a process at once. Callers that wait for its answers see their connections break. */
  stop(machine: Machine, torn: number): void {
    const { tracer, clock, now } = this.world;
    this.world.disturb();
    if (tracer?.concluded !== undefined) {
      const open = machine.replica?.requestsUnderWay(clock + machine.clockOffsetUs) ?? [];
      for (const request of open) tracer.concluded(machine.id, request, now);
    }
    for (const route of machine.stop()) {
      this.world.router.failCaller(machine, route, false, "connection reset");
    }
    machine.disk.interrupt(this.diskWorkOf(machine), torn, this.diskWatcher(machine));
  }

  /** Ends a process for good and removes its disk. */
  destroy(machine: Machine): void {
    if (machine.isUp) this.stop(machine, 0);
    machine.wipe(this.diskWatcher(machine));
    machine.isGone = true;
  }

  /**
   * Restarts the node on an empty disk, as an operator does when the node reports that its disk is
   * outdated.
   */
  renewDisk(machine: Machine, boot: number): void {
    if (!machine.isUp || machine.boot !== boot) return;
    this.stopOnReport(machine);
    const era = machine.disk.document?.state.era ?? 0;
    this.world.driver.witness?.setAside?.(machine.index, era, this.world.now);
    machine.wipe(this.diskWatcher(machine));
    this.start(machine);
  }

  /**
   * Restarts a node that reports a revert. Throws if the report is false, because a needless boot
   * refills a good disk, and can put ranges in doubt.
   */
  reboot(machine: Machine, boot: number): void {
    if (!machine.isUp || machine.boot !== boot) return;
    if (!machine.isReverted) throw new Error(`Node ${machine.id} reports a revert, but had none`);
    this.stopOnReport(machine);
    this.start(machine);
  }

  /** Ends a process that has reported that it must not go on with its disk as it is. */
  private stopOnReport(machine: Machine): void {
    const { driver: { witness }, now: at } = this.world;
    if (machine.isReverted) witness?.faults?.entries.push({ kind: "reboot", node: machine.id, at });
    this.stop(machine, 0);
  }

  /** Returns the disk operations that the process has in progress, in the order of their starts. */
  private diskWorkOf({ index, boot }: Machine): DiskOperation[] {
    return [...this.world.waiting, ...this.world.faults.holds.taken.values()].flatMap((task) =>
      task.kind === "disk" && task.node === index && task.boot === boot ? [task.operation] : []
    ).sort((a, b) => a.request.id - b.request.id);
  }

  /** Continues a paused process with the events that arrived meanwhile. */
  resume(machine: Machine): void {
    const { backlog, boot, index: node } = machine;
    machine.backlog = [];
    for (const { event, route } of backlog) {
      const { now } = this.world;
      this.world.schedule(now, { kind: "arrival", node, boot, event, route, ready: false });
    }
  }

  diskWatcher(machine: Machine): DiskWatcher {
    return this.diskWatchers[machine.index] as DiskWatcher;
  }

  /**
   * Hands an event from the network or the disk to the process. A paused or slow process handles it
   * later. `ready` is true if the event has already waited in the process's queue.
   */
  arrive(
    machine: Machine,
    boot: number,
    arrived: Event,
    route: Route | null,
    ready: boolean,
  ): void {
    const { world } = this;
    if (!machine.isUp || machine.boot !== boot) {
      if (route !== null) world.router.failCaller(machine, route, false, "connection reset");
      return;
    }
    const event = ready && arrived.kind === "timer" ? machine.takeQueuedTimer(arrived.id) : arrived;
    if (event.kind === "start") machine.listeningBoot = boot;
    if (machine.isPaused) {
      world.faults.markEffective(machine, ({ kind }) => kind === "pause");
      if (machine.backlog.length < BACKLOG_MAX) machine.backlog.push({ event, route });
      return;
    }
    if (!ready && (machine.stepUs > 0 || world.capacity !== undefined)) {
      this.enqueue(machine, event, route);
      return;
    }
    if (ready) machine.dequeuedAt = world.now;
    if (route !== null && event.kind !== "start") machine.inbound.set(event.id, route);
    const isHandoff = event.kind === "peer" && event.request.method === "replica.put" &&
      event.request.purpose === "handoff";
    if (isHandoff) machine.handoffs.add(event.id);
    world.driver.witness?.faults?.onDelivered(machine.id, event, world.now);
    if (event.kind === "scanned") {
      const { pastMax } = world.knobs;
      world.driver.witness?.expiries?.onScanned(this.momentOf(machine), event.records, pastMax);
    }
    // A scenario's stored keys are put on the disks after the starts have been scheduled.
    const hasRecords = event.kind === "start" && machine.disk.size > 0;
    this.step(machine, hasRecords ? { kind: "start", hasRecords } : event);
    // The peak is measured after the step, so that a hint that was refused at once is not counted.
    if (isHandoff) machine.handoffsPeak = Math.max(machine.handoffsPeak, machine.handoffs.size);
  }

  /**
   * Queues the event behind the process's other work. If the queue is full, a client's request is
   * refused at once, which takes no time.
   */
  private enqueue(machine: Machine, event: Event, route: Route | null): void {
    const { world } = this;
    const stepUs = machine.stepUs + stepUsOf(world.capacity);
    if (machine.stepUs > 0) world.faults.markEffective(machine, ({ kind }) => kind === "slow-node");
    const turn = Math.max(world.now, machine.freeAt);
    if (event.kind === "client" && route !== null) {
      // An event that left the queue in this very microsecond is not counted as waiting.
      const aheadUs = turn - world.now - (machine.dequeuedAt === world.now ? 1 : 0);
      const error = whyQueueFull(world.capacity, aheadUs / stepUs);
      if (error !== null) {
        machine.inbound.set(event.id, route);
        const reply = { status: "error", error } as const;
        world.router.respond(machine, { kind: "respond", id: event.id, reply });
        return;
      }
    }
    if (event.kind === "timer") {
      if (machine.isTimerQueued) return;
      machine.isTimerQueued = true;
    }
    machine.freeAt = turn + stepUs;
    machine.busyUs += stepUs;
    const { index: node, boot } = machine;
    world.schedule(Math.ceil(turn), { kind: "arrival", node, boot, event, route, ready: true });
  }

  finishDisk(work: DiskWork): void {
    const { node, boot, operation } = work;
    const { faults, wire } = this.world;
    const machine = this.world.machine(node);
    if (machine.boot !== boot || !machine.isUp) return;
    const access = faults.holds.areOpen ? heldAccess(machine.id, operation.request) : null;
    if (access !== null && faults.holdsBack(work, access)) return;
    const event = wire.diskAnswer(machine.disk.finish(operation, this.diskWatcher(machine)));
    if (access !== null) {
      const answer = { kind: "arrival", node, boot, event, route: null, ready: false } as const;
      if (faults.holdsBack(answer, { ...access, answer: true })) return;
    }
    this.arrive(machine, boot, event, null, false);
  }

  /**
   * Handles a timer task. The queue holds only the earliest time that a node's timer was set to, so
   * a timer that has since been postponed is scheduled again here.
   */
  onTimer(machine: Machine, boot: number): void {
    const { world } = this;
    if (machine.boot !== boot) return;
    if (machine.timerScheduled !== world.now && !world.isOrdered) return;
    machine.timerScheduled = Infinity;
    if (machine.timerDue > world.now) {
      if (machine.timerDue === Infinity) return;
      machine.timerScheduled = machine.timerDue;
      world.schedule(machine.timerDue, { kind: "timer", node: machine.index, boot });
      return;
    }
    machine.timerDue = Infinity;
    const event: Event = { kind: "timer", id: machine.timerId };
    this.arrive(machine, boot, event, null, false);
  }

  /** Lets the replica handle one event, and executes its effects. */
  private step(machine: Machine, event: Event): void {
    const { world, hook } = this;
    const given = hook?.event === undefined ? event : hook.event(world, machine, event);
    if (given === null || machine.replica === null) return;
    world.hash?.event(world.now, machine.index, given);
    this.steps++;
    if (given.kind !== "timer") machine.work++;
    const now = world.clock + machine.clockOffsetUs;
    if (hook?.effects === undefined && world.tracer?.stepped === undefined) {
      machine.replica.step(now, given, this.executors[machine.index] as EffectSink);
      return;
    }
    const effects: Effect[] = [];
    machine.replica.step(now, given, {
      push: (effect) => effects.push(effect),
      guarded: (name) => this.guards.add(name),
      concluded: (request) => world.tracer?.concluded?.(machine.id, request, world.now),
    });
    const more = hook?.effects?.(machine, effects) ?? [];
    world.tracer?.stepped?.(machine.id, given, effects, world.now);
    for (const effect of effects) this.execute(machine, effect);
    for (const next of more) this.stepLater(machine, next);
  }

  private stepLater(machine: Machine, event: Event): void {
    const { index: node, boot } = machine;
    const { now } = this.world;
    this.world.schedule(now, { kind: "arrival", node, boot, event, route: null, ready: true });
  }

  execute(machine: Machine, effect: Effect): void {
    const { world } = this;
    switch (effect.kind) {
      case "call":
        this.reportDurability(machine, effect);
        world.driver.witness?.faults?.onCall(machine.id, effect, world.now);
        if (effect.request.method === "reap.drop") {
          world.driver.witness?.expiries?.onDropOrdered(machine.id, effect.request.keys);
        }
        world.router.call(machine, effect);
        break;
      case "respond":
        this.reportDurability(machine, effect);
        world.router.respond(machine, effect);
        break;
      case "load":
      case "store":
      case "remove":
      case "save":
      case "save-disk-state":
      case "scan":
      case "scan-hints": {
        const operation = machine.disk.begin(world.wire.diskRequest(effect));
        const { index: node, boot } = machine;
        if (effect.kind === "store" || effect.kind === "remove") this.reportChange(machine, effect);
        if (machine.disk.condition !== HEALTHY) {
          world.faults.markEffective(machine, (fault) => hasAffected(fault, operation, machine));
        }
        const at = world.now + machine.disk.delayUs(operation);
        world.schedule(at, { kind: "disk", node, boot, operation });
        break;
      }
      case "timer":
        this.setTimer(machine, effect.id, effect.at);
        break;
      case "emit":
        this.observe(machine, effect.observation);
        break;
    }
  }

  private reportChange(machine: Machine, change: Effect & { kind: "store" | "remove" }): void {
    const { driver: { witness }, now } = this.world;
    if (change.kind === "store") {
      witness?.storing?.(machine.index, change.record);
      witness?.expiries?.onStoring(this.momentOf(machine), change.record, now);
    } else {
      const isOwner = machine.replica?.ring.primariesOfKey(change.key).includes(machine.id);
      witness?.expiries?.onRemoving(machine.id, change.key, isOwner === true);
    }
  }

  /** Returns the clock and the settings of a machine whose process is running. */
  private momentOf({ id: node, clockOffsetUs, replica }: Machine): NodeMoment {
    return { node, clockUs: this.world.clock + clockOffsetUs, config: (replica as Replica).config };
  }

  private reportDurability(
    machine: Machine,
    message: Effect & { kind: "call" | "respond" },
  ): void {
    const { driver: { witness }, now } = this.world;
    if (witness === undefined) return;
    const { id, index, disk } = machine;
    const route = message.kind === "respond" ? machine.inbound.get(message.id) : undefined;
    const asked = route?.kind === "node" ? route.request : null;
    const what = notYetDurable(id, message, asked, disk);
    if (what !== undefined) witness.stateSent?.(index, what, now);
    const fence = fencePromised(id, message, asked);
    const peer = route?.kind === "node" ? this.world.machine(route.node).id : id;
    if (fence !== null) witness.fenced?.(id, fence, peer, now);
    const served = servedAsOwner(id, message, asked);
    if (served !== null && machine.replica !== null) {
      witness.served?.(id, served, machine.replica.ring, now);
    }
  }

  /**
   * Sets the node's timer. A timer runs for a duration, as with `setTimeout`, so setting the node's
   * clock later does not move it.
   */
  private setTimer(machine: Machine, id: number, at: number): void {
    const { world } = this;
    const due = Math.max(world.clock, at - machine.clockOffsetUs);
    machine.timerId = id;
    machine.timerDue = due;
    // An ordered queue keeps only the last timer of each node, so there every new timer must be
    // scheduled.
    if (due < machine.timerScheduled || world.isOrdered) {
      machine.timerScheduled = due;
      world.schedule(due, { kind: "timer", node: machine.index, boot: machine.boot });
    }
  }

  private reportForward(
    { id, replica }: Machine,
    { key, to }: Observation & { type: "forward" },
  ): void {
    const { world } = this;
    const { witness } = world.driver;
    if (witness?.forwarded === undefined) return;
    const isKnownFrozen = world.machine(world.indexOf(to)).isPaused &&
      replica?.suspects(to) === true;
    witness.forwarded({ node: id, key, to, at: world.now, isKnownFrozen });
  }

  private observe(machine: Machine, observation: Observation): void {
    const { world } = this;
    this.observations.set(observation.type, (this.observations.get(observation.type) ?? 0) + 1);
    if (observation.type === "node-down") {
      const { peer, cause } = observation;
      const calmSince = calmBetween(world, machine.id, peer);
      const suspicion = { node: machine.index, peer, cause, at: world.now, calmSince };
      world.driver.witness?.suspected?.(suspicion);
    }
    if (observation.type === "forward") this.reportForward(machine, observation);
    world.tracer?.observed?.(machine.id, observation, world.now);
    if (observation.type === "reverted") {
      world.schedule(world.now, { kind: "reboot", node: machine.index, boot: machine.boot });
    }
    if (observation.type === "old-directory" || observation.type === "disk-outdated") {
      const { index: node, boot } = machine;
      // If peers can refill the disk, the node sets it aside by itself, without waiting for an
      // operator.
      const waitUs = "refillable" in observation && observation.refillable ? 0 : OPERATOR_US;
      world.schedule(world.now + waitUs, { kind: "renew-disk", node, boot });
    }
  }
}

/**
 * Executes each effect of a replica at once. That is faster than collecting a list, which is needed
 * only if a hook or tracer reads the effects.
 */
class EffectExecutor implements EffectSink {
  constructor(
    private readonly processes: Processes,
    private readonly world: World,
    private readonly node: number,
  ) {}

  get isWatched(): boolean {
    return this.world.tracer?.observed !== undefined;
  }

  guarded(name: Guard): void {
    this.processes.guards.add(name);
  }

  push(effect: Effect): void {
    this.processes.execute(this.world.machine(this.node), effect);
  }
}
