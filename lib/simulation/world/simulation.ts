/**
 * A cluster in virtual time: replicas, and a host that executes their effects on simulated
 * networks, disks and clocks.
 *
 * One loop takes the next task from a queue ordered by (at, seq) and executes it. Nothing else
 * makes time pass, so a seed determines a run to the microsecond. The host makes no protocol
 * decisions. Unlike `nodes/` it can fail on demand. Messages, records and requests can be copied
 * through JSON, like on a wire or a disk, because shared references would hide bugs.
 *
 * The whole state can be cloned at any time, and the clone reaches the same trace hash.
 */
import { Ring } from "../../dynamo/ring/ring.ts";
import type { ClientRequest } from "../../dynamo/types/client_messages.ts";
import type { Member } from "../../dynamo/types/ids.ts";
import type { InitialClusterConfig } from "../../dynamo/types/initial_config.ts";
import { KNOBS, type Knobs } from "../../dynamo/types/knobs.ts";
import { EventQueue } from "../../dynamo/util/event_queue.ts";
import type { Distribution, Legs } from "../../random/latency.ts";
import { SeededRandom } from "../../random/seeded.ts";
import { FaultDriver } from "../faults/fault_driver.ts";
import { type Fault, FAULTS_MAX } from "../../faults/faults.ts";
import { usOf } from "../../faults/link_rules.ts";
import { delayMsMax } from "../../health/time_bounds.ts";
import type { NodeConfig } from "../scenario/node_config.ts";
import type { Capacity } from "./capacity.ts";
import { type Dice, MESSAGE_IDS_FROM } from "./dice.ts";
import { SimulatedDisk } from "./disk.ts";
import { type Deviation, EventOrder } from "./event_order.ts";
import type { FaultHook } from "./fault_hook.ts";
import { Machine } from "./machine.ts";
import { MembershipOrders } from "./membership_orders.ts";
import { MessageRouter } from "./message_router.ts";
import { Network, type NetworkCounters, type Regions } from "../../faults/network.ts";
import { OrderedQueue } from "./ordered_queue.ts";
import { Processes } from "./processes.ts";
import { type ClientAnswer, isAct, isInFlight, type Packet, type Task } from "./tasks.ts";
import { TraceHash } from "./trace_hash.ts";
import type { Tracer } from "./tracer.ts";
import { DIRECT_WIRE, JSON_WIRE, type Wire } from "./wire_copy.ts";
import type { Acts, Driver, World } from "./world.ts";
import type { ListRequest } from "../../dynamo/types/listing.ts";

export interface SimulationOptions {
  readonly initialConfig: InitialClusterConfig;
  /** The nodes that are not members at the start, but may join later. */
  readonly spares?: readonly Member[];
  readonly seed: number;
  readonly latency: Legs;
  readonly clientLatency: Distribution;
  readonly regions?: Regions | undefined;
  readonly disk: { readonly load: Distribution; readonly store: Distribution };
  /** The capacity of each node. Without it, steps take no time. */
  readonly capacity?: Capacity | undefined;
  readonly knobs?: Partial<Knobs> | undefined;
  readonly hasRandomPhases?: boolean | undefined;
  readonly nodeConfig?: NodeConfig | undefined;
  /**
   * True to copy every message, request and record as JSON would. This does not change the trace
   * hash.
   */
  readonly json: boolean;
  readonly driver: Driver;
  readonly hook?: FaultHook;
  /**
   * If set, the run is ordered (`ordered_queue.ts`), with these deviations from the default order.
   */
  readonly order?: readonly Deviation[];
}

const TASKS_MAX = 10_000_000;

interface OrderedEvents {
  readonly queue: OrderedQueue;
  readonly order: EventOrder;
}

export class Simulation implements World {
  /** Virtual time since the start, µs. */
  now = 0;
  disturbedUntil = 0;
  tracer: Tracer | null = null;
  readonly initialConfig: InitialClusterConfig;
  readonly capacity: Capacity | undefined;
  readonly knobs: Knobs;
  readonly hasRandomPhases: boolean;
  readonly orders: MembershipOrders;
  readonly driver: Driver;
  readonly machines: Machine[];
  readonly faults: FaultDriver;
  readonly router: MessageRouter;
  readonly processes: Processes;
  /**
   * The running hash of all events. Set this to null to save time if the trace hash is not needed.
   */
  hash: TraceHash | null;
  readonly wire: Wire;
  /** The queue and the deviations of an ordered run; null in a normal run. */
  readonly ordered: OrderedEvents | null;
  private readonly queue: EventQueue<Task> | OrderedQueue;
  private readonly indexes: ReadonlyMap<string, number>;
  /** A message or disk access that takes longer than this is a disturbance. */
  private readonly delayUsMax: number;
  /**
   * The indexes of the machines that this fork still shares with its original. Each is copied
   * before it changes.
   */
  private readonly shared = new Set<number>();

  /**
   * Starts a new simulation, or copies `original`. With `isFork` the copy shares its machines: see
   * {@link fork}.
   */
  constructor(
    private readonly options: SimulationOptions,
    original?: Simulation,
    isFork = false,
  ) {
    const { initialConfig, driver, seed, hook } = options;
    this.initialConfig = initialConfig;
    this.capacity = options.capacity;
    this.knobs = original?.knobs ?? { ...KNOBS, ...options.knobs };
    this.hasRandomPhases = options.hasRandomPhases ?? false;
    this.driver = driver;
    this.delayUsMax = usOf(delayMsMax(initialConfig.config));
    this.wire = options.json ? JSON_WIRE : DIRECT_WIRE;
    this.indexes = original?.indexes ??
      new Map(membersOf(options).map((member, i) => [member.id, i]));
    if (original !== undefined) {
      this.orders = original.orders.clone();
      this.machines = isFork
        ? [...original.machines]
        : original.machines.map((machine) => machine.clone());
      if (isFork) {
        for (const { index } of this.machines) this.shared.add(index);
      }
      this.faults = original.faults.clone();
      this.router = original.router.clone(this);
      this.processes = original.processes.clone(this);
      this.hash = original.hash?.clone() ?? null;
      this.ordered = original.ordered === null
        ? null
        : { queue: original.ordered.queue.clone(), order: original.ordered.order.clone() };
      this.queue = this.ordered?.queue ?? original.queue.clone();
      this.now = original.now;
      this.disturbedUntil = original.disturbedUntil;
      return;
    }
    this.ordered = options.order === undefined ? null : {
      queue: new OrderedQueue(),
      order: new EventOrder(
        options.order,
        (token) => driver.nameOfWake?.(token) ?? `wake ${token}`,
      ),
    };
    const root = SeededRandom.from(seed);
    this.orders = new MembershipOrders(root.child("membership"));
    this.machines = machinesOf(options, root, this.ordered?.order.dice);
    this.faults = new FaultDriver(root.child("faults"));
    const network = new Network<Packet>(options.latency, options.clientLatency, options.regions);
    const messageIds = this.ordered === null ? 0 : MESSAGE_IDS_FROM;
    this.router = new MessageRouter(this, network, root.child("client links"), messageIds);
    this.processes = new Processes(this, hook ?? null);
    this.hash = new TraceHash();
    this.queue = this.ordered?.queue ?? new EventQueue();
    for (const machine of this.machines.slice(0, initialConfig.members.length)) {
      this.processes.start(machine);
    }
    driver.begin(this);
  }

  /**
   * Returns an independent copy of the simulation, without the tracer. The copy reaches the same
   * trace hash.
   */
  clone(driver = this.driver.clone()): Simulation {
    return new Simulation({ ...this.options, driver }, this);
  }

  /**
   * Returns a cheap copy of the simulation, which copies a machine only when that machine takes a
   * step. The original must not continue while the copy is in use.
   */
  fork(): Simulation {
    return new Simulation({ ...this.options, driver: this.driver.clone() }, this, true);
  }

  // Running ---------------------------------------------------------------------------------------

  /** The ring as the first running member knows it; the initial ring if none is running. */
  get ring(): Ring {
    for (const { id, replica } of this.machines) {
      if (replica?.membership.isActive(id) === true) return replica.ring;
    }
    return Ring.over(this.initialConfig.ring, this.initialConfig.config.n);
  }

  /** Returns the member entry of a founder or spare. Throws for any other node. */
  memberOf(node: string): Member {
    return membersOf(this.options)[this.indexOf(node)] as Member;
  }

  /** The time of the next task; undefined if there is none. */
  get nextAt(): number | undefined {
    return this.queue.nextAt;
  }

  /**
   * True if no message and no disk access is in progress or held back, so that only timers and
   * other tasks planned for a certain time are left.
   */
  get isQuiet(): boolean {
    return this.router.network.heldCount + this.faults.holds.taken.size === 0 &&
      !this.queue.waiting().some(isInFlight);
  }

  /** The number of steps that replicas have taken, also called protocol events. */
  get steps(): number {
    return this.processes.steps;
  }

  get traceHash(): string {
    if (this.hash === null) throw new Error("This simulation keeps no trace hash");
    return this.hash.hex;
  }

  get messageCounters(): Readonly<NetworkCounters> {
    return this.router.network.counters;
  }

  /** All scheduled tasks, in no particular order. */
  get waiting(): readonly Task[] {
    return this.queue.waiting();
  }

  get isOrdered(): boolean {
    return this.ordered !== null;
  }

  get clock(): number {
    return this.ordered === null ? this.now : this.ordered.queue.moment;
  }

  /** Executes the next task. Returns false if there is none. */
  step(): boolean {
    if (this.ordered !== null) this.arrange(this.ordered);
    const at = this.queue.nextAt;
    if (at === undefined) return false;
    const task = this.queue.pop() as Task;
    this.now = at;
    if (this.shared.size > 0 && "node" in task && this.shared.has(task.node)) {
      this.unshareOne(task.node);
    }
    switch (task.kind) {
      case "delivery":
        this.router.deliver(task);
        break;
      case "arrival":
        this.processes.arrive(
          this.machine(task.node),
          task.boot,
          task.event,
          task.route,
          task.ready,
        );
        break;
      case "disk":
        this.processes.finishDisk(task);
        break;
      case "timer":
        this.processes.onTimer(this.machine(task.node), task.boot);
        break;
      case "answer":
        this.answer(task);
        break;
      case "wake":
        this.driver.woken(this, task.token);
        break;
      case "request":
        this.driver.requested?.(this, task.index);
        break;
      case "fault":
        this.inject(task.fault);
        break;
      case "backup":
        this.faults.backUp(this, task.fault);
        break;
      case "renew-disk":
        this.processes.renewDisk(this.machine(task.node), task.boot);
        break;
      case "reboot":
        this.processes.reboot(this.machine(task.node), task.boot);
        break;
      case "lift":
        this.faults.lift(this, task.act);
        break;
      case "order":
        this.orders.retry(this, task.order, task.attempt);
        break;
    }
    return true;
  }

  /** Applies the deviations that are due before the next task of an ordered run. */
  private arrange({ order, queue }: OrderedEvents): void {
    if (this.faults.isClosed) order.releaseAll(queue);
    order.arrange(this, queue);
  }

  unshare(): void {
    for (const index of this.shared) this.unshareOne(index);
  }

  private unshareOne(index: number): void {
    this.shared.delete(index);
    this.machines[index] = this.machine(index).clone();
  }

  /** Runs all tasks up to and including `at` (virtual µs). */
  runUntil(at: number): void {
    while ((this.queue.nextAt ?? Infinity) <= at) this.step();
    this.now = Math.max(this.now, at);
  }

  schedule(at: number, task: Task): void {
    if (this.queue.size >= TASKS_MAX) {
      throw new Error(`Cannot schedule more than ${TASKS_MAX} tasks at once`);
    }
    if (at - this.now > this.delayUsMax && isInFlight(task)) this.disturb(at);
    this.queue.push(at, task);
  }

  disturb(until = this.now): void {
    this.disturbedUntil = Math.max(this.disturbedUntil, until);
  }

  // For drivers -----------------------------------------------------------------------------------

  /**
   * Returns the node's index in `machines`. Throws if the node is neither a founder nor a spare.
   */
  indexOf(node: string): number {
    const index = this.indexes.get(node);
    if (index === undefined) throw new Error(`There is no node '${node}' in the simulation`);
    return index;
  }

  machine(index: number): Machine {
    return this.machines[index] as Machine;
  }

  /**
   * Sends a client's request to a node. The driver's `answered` gets the outcome with the token.
   */
  ask(node: number, token: number, request: ClientRequest | ListRequest): void {
    this.router.ask(this.machine(node), token, request);
  }

  /** Calls the driver's `woken` with the token at that time. */
  wakeAt(at: number, token: number): void {
    this.schedule(Math.max(at, this.now), { kind: "wake", token });
  }

  /**
   * Schedules the scenario's faults and operations that lie after the time `after`. They come
   * before all other tasks of their moment except the ends of holds. So a run is the same whether
   * the scenario listed them from the beginning or they were added later.
   */
  scheduleActs({ faults = [], operations = [] }: Acts, after = -1): void {
    for (const [i, fault] of faults.entries()) this.scheduleFault(fault, i, after);
    for (const [index, { atUs }] of operations.entries()) {
      if (atUs > after) this.scheduleRequest(atUs, index);
    }
  }

  /**
   * Schedules a fault, and its backup if it needs one. `index` is the fault's index in the
   * scenario, which orders faults of the same moment.
   */
  scheduleFault(fault: Fault, index: number, after = -1): void {
    const add = (ms: number, order: number, task: Task) => {
      const at = Math.round(ms * 1_000);
      if (at > after) this.queue.pushEarly(at, order, task);
    };
    if ("agoMs" in fault) {
      add(fault.atMs - fault.agoMs, 2 * index, { kind: "backup", fault });
    }
    add(fault.atMs, 2 * index + 1, { kind: "fault", fault });
  }

  scheduleRequest(atUs: number, index: number): void {
    this.queue.pushEarly(atUs, 2 * FAULTS_MAX + index, { kind: "request", index });
  }

  /**
   * Sets or moves the end of the `hold` with this number. The end comes first in its moment, so the
   * run is the same whether that time was known from the beginning, or was decided while the hold
   * lasted.
   */
  releaseAt(at: number, act: number): void {
    this.queue.keep((task) => task.kind !== "lift" || task.act !== act);
    this.queue.pushEarly(at, -act, { kind: "lift", act });
  }

  /** Drops every fault, backup and operation of the scenario that has not begun. */
  dropActs(): void {
    this.queue.keep((task) => !isAct(task));
  }

  /** Begins the fault now. A fault with a duration ends by itself. */
  inject(fault: Fault): void {
    // The fault's duration is not hashed, because a user's program decides only later when its
    // fault ends.
    this.hash?.fault(this.now, JSON.stringify({ ...fault, forMs: undefined, downMs: undefined }));
    this.faults.begin(this, fault);
  }

  private answer({ token, outcome, message }: ClientAnswer): void {
    this.tracer?.arrived?.(message, this.now);
    this.hash?.answer(this.now, token, outcome);
    this.driver.answered(this, token, outcome);
  }
}

function membersOf({ initialConfig, spares = [] }: SimulationOptions): readonly Member[] {
  return [...initialConfig.members, ...spares];
}

function machinesOf(
  options: SimulationOptions,
  root: SeededRandom,
  dice: Dice | undefined,
): Machine[] {
  const { disk } = options;
  return membersOf(options).map(({ id, zone }, i) => {
    const own = root.child(`node ${id}`);
    const drive = new SimulatedDisk(disk.load, disk.store, own.child("disk"));
    const network = own.child("network");
    const machine = new Machine(i, id, zone, drive, network, own.child("replica"), dice);
    machine.ownConfig = options.nodeConfig?.[id];
    return machine;
  });
}
