/**
 * The interface of the simulated cluster for its parts and its driver: the clock, the machines, and
 * the services that the parts offer each other. `simulation.ts` implements it.
 */
import type { DownCause } from "../../dynamo/gossip/down_cause.ts";
import type { MembershipDocument } from "../../dynamo/membership/membership_state.ts";
import type { Ring } from "../../dynamo/ring/ring.ts";
import type { AdminReply, ExchangeReport } from "../../dynamo/types/admin.ts";
import type { ClientRequest } from "../../dynamo/types/client_messages.ts";
import type { Effect, Event } from "../../dynamo/types/events.ts";
import type { Member, NodeId } from "../../dynamo/types/ids.ts";
import type { InitialClusterConfig } from "../../dynamo/types/initial_config.ts";
import type { Knobs } from "../../dynamo/types/knobs.ts";
import type { MembershipAct } from "../../dynamo/types/membership_plan.ts";
import type { Observation } from "../../dynamo/types/observations.ts";
import type { ExpiryLog } from "../record/expiry_log.ts";
import type { FaultLog } from "../record/fault_log.ts";
import type { Fence, Served } from "../record/register_log.ts";
import type { StoredRecord } from "../../dynamo/types/records.ts";
import type { Holds } from "../faults/holds.ts";
import type { FaultTally } from "../faults/fault_tally.ts";
import type { Fault, Held, RestoreFault } from "../../faults/faults.ts";
import type { Capacity } from "./capacity.ts";
import type { SimulatedDisk } from "./disk.ts";
import type { Destroyed, DiskWatcher } from "./disk_operations.ts";
import type { Machine, Route } from "./machine.ts";
import type { Network } from "../../faults/network.ts";
import type { ClientOutcome, Packet, Task } from "./tasks.ts";
import type { TraceHash } from "./trace_hash.ts";
import type { Tracer } from "./tracer.ts";
import type { Wire } from "./wire_copy.ts";
import type { ListRequest } from "../../dynamo/types/listing.ts";

export interface World {
  /** Virtual time since the start, µs. */
  readonly now: number;
  /**
   * The virtual time as the nodes' clocks see it, in µs. It equals `now`, except in an ordered run,
   * where it stands still while messages are in flight.
   */
  readonly clock: number;
  /**
   * The end of the last disturbance (`steady/calm.ts`), which may lie ahead; 0 if there was none.
   */
  readonly disturbedUntil: number;
  /** True if this is an ordered run (`ordered_queue.ts`). */
  readonly isOrdered: boolean;
  readonly tracer: Tracer | null;
  readonly hash: TraceHash | null;
  /** Copies the messages, and the data that goes to and from the disks. */
  readonly wire: Wire;
  readonly initialConfig: InitialClusterConfig;
  /** The capacity of each node; undefined if steps take no time. */
  readonly capacity: Capacity | undefined;
  readonly knobs: Knobs;
  readonly hasRandomPhases: boolean;
  readonly machines: readonly Machine[];
  /** The ring as the first running member knows it. */
  readonly ring: Ring;
  readonly driver: Driver;
  readonly router: MessageRouting;
  readonly processes: ProcessControl;
  readonly orders: MembershipOrdering;
  readonly faults: FaultControl;
  /** All scheduled tasks, in no particular order. */
  readonly waiting: readonly Task[];
  /**
   * True if no message and no disk access is in progress or held back, so that only timers and
   * other tasks planned for a certain time are left.
   */
  readonly isQuiet: boolean;
  schedule(at: number, task: Task): void;
  /** Notes a disturbance that lasts until the given time, or has just ended. */
  disturb(until?: number): void;
  /** Sets or moves the end of the `hold` with this number. */
  releaseAt(at: number, act: number): void;
  /**
   * Gives this world its own copy of every machine. Call it before changing a machine outside that
   * machine's own step, because a fork shares machines with its original.
   */
  unshare(): void;
  /** Returns the node's index in `machines`. Throws if there is no such node. */
  indexOf(node: string): number;
  machine(index: number): Machine;
  /** Returns the member entry of a founder or spare. */
  memberOf(node: string): Member;
  /**
   * Sends a client's request to a node. The driver's `answered` gets the outcome with the token.
   */
  ask(node: number, token: number, request: ClientRequest | ListRequest): void;
  /** Calls the driver's `woken` with the token at that time. */
  wakeAt(at: number, token: number): void;
  /**
   * Schedules the scenario's faults and operations that lie after the time `after` (virtual µs).
   * They come before all other tasks of their moment except the ends of holds.
   */
  scheduleActs(acts: Acts, after?: number): void;
  /** Begins the fault now. */
  inject(fault: Fault): void;
}

/** The faults and operations that a scenario lists, each with its time. */
export interface Acts {
  readonly faults?: readonly Fault[];
  /**
   * The scripted operations. When the time of one comes, the driver's `requested` is called with
   * its index.
   */
  readonly operations?: readonly { readonly atUs: number }[];
}

/**
 * The clients' side of a simulation: sends requests to the cluster, and gets their outcomes. A
 * driver is cloned with its simulation.
 */
export interface Driver {
  begin(world: World): void;
  /** Called when a time that the driver requested with `wakeAt` has come. */
  woken(world: World, token: number): void;
  answered(world: World, token: number, outcome: ClientOutcome): void;
  /** Called when the time of the scenario's operation with this index has come. */
  requested?(world: World, index: number): void;
  /** Receives reports of what happens on the nodes and their disks, for the checkers. */
  readonly witness?: Witness | undefined;
  /** Returns a name for the wake-up with this token, for the event names of an ordered run. */
  nameOfWake?(token: number): string;
  clone(): Driver;
}

/** Records that a node began to believe that a peer is down. */
export interface Suspicion {
  readonly node: number;
  readonly peer: string;
  readonly cause: DownCause;
  readonly at: number;
  /** The beginning of the calm in which one member has suspected another; absent otherwise. */
  readonly calmSince?: number | undefined;
}

/** Records that a node has forwarded a request to another node, which is to coordinate it. */
export interface Forwarding {
  readonly node: string;
  readonly key: string;
  readonly to: string;
  readonly at: number;
  /** True if the receiver was paused, and the sender already believed it down. */
  readonly isKnownFrozen: boolean;
}

/**
 * A copy of a disk that a named `restore` fault has put in place. `at` is the time at which the
 * copy was made.
 */
export interface Snapshot {
  readonly fault: RestoreFault;
  readonly disk: SimulatedDisk;
  readonly at: number;
}

/**
 * A node's report on its repair with one other owner. `from` is the time of the operator's order,
 * and `to` the time of the answer.
 */
export interface OrderedRepair {
  readonly node: NodeId;
  readonly from: number;
  readonly to: number;
  readonly report: ExchangeReport;
}

/**
 * Receives the reports about nodes and their disks that the checkers need. A `node` is given by its
 * id or by its index, as its type shows.
 */
export interface Witness {
  readonly faults?: FaultLog;
  readonly expiries?: ExpiryLog;
  readonly snapshots?: Snapshot[];
  readonly repairs?: OrderedRepair[];
  /**
   * Called when a node begins to store a record. The node may send the record to peers at the same
   * time.
   */
  storing?(node: number, record: StoredRecord): void;
  /** Called when a record becomes durable on a node. */
  committed?(node: number, key: string, record: StoredRecord, at: number): void;
  /** Called when a fault destroys a node's copy of a key, or makes it unreadable. */
  destroyed?(node: number, key: string, how: Destroyed, at: number): void;
  /** Called when a node itself drops its copy of a key. */
  removed?(node: number, key: string, at: number): void;
  /** Called when a node's disk has saved this membership document. */
  saved?(node: NodeId, document: MembershipDocument, at: number): void;
  /**
   * Called when a node's disk is replaced: by a copy that was made at `diskAt`, or else by an empty
   * disk.
   */
  diskReplaced?(node: NodeId, diskAt: number | undefined, at: number): void;
  /**
   * Called when a node has found its disk outdated or removed from the cluster, and continues with
   * an empty one. `era` is the era that the old disk has saved.
   */
  setAside?(node: number, era: number, at: number): void;
  suspected?(suspicion: Suspicion): void;
  forwarded?(forwarding: Forwarding): void;
  /** Called when a node promises `peer` that it has stopped serving a range. */
  fenced?(node: NodeId, fence: Fence, peer: NodeId, at: number): void;
  /**
   * Called when a node has served a peer's write or listing as an owner. `ring` is the ring as that
   * node knows it.
   */
  served?(node: NodeId, served: Served, ring: Ring, at: number): void;
  /**
   * Called when a node sends membership state, its life or a fence. `notDurable` names the part
   * that was not yet on its disk; null if all of it was.
   */
  stateSent?(node: number, notDurable: string | null, at: number): void;
  /**
   * Called when a node is removed with this data directory, or its machine is destroyed so that it
   * can be removed.
   */
  removedWith?(node: NodeId, dataId: string): void;
  /**
   * Called when a running node is removed. Until it joins again, its copies are treated as
   * destroyed.
   */
  disowned?(node: number, at: number): void;
  joined?(node: number, admittedBy: number, at: number): void;
  /** Called when the operator accepts the loss of all lost ranges. */
  lossAccepted?(at: number): void;
  /**
   * Called when a removal has failed, or will not name this data directory. Takes back
   * `removedWith`.
   */
  removalFailed?(node: NodeId, dataId: string): void;
}

/** The part of `message_router.ts` that the other parts of the simulation use. */
interface MessageRouting {
  readonly network: Network<Packet>;
  nextId(): number;
  call(caller: Machine, effect: Effect & { kind: "call" }): void;
  respond(machine: Machine, effect: Effect & { kind: "respond" }): void;
  failCaller(callee: Machine, route: Route, undelivered: boolean, reason: string): void;
  liftRule(id: number): void;
}

/** The part of `processes.ts` that the other parts of the simulation use. */
interface ProcessControl {
  /** The number of observations that replicas have emitted, by type. */
  readonly observations: ReadonlyMap<Observation["type"], number>;
  start(machine: Machine): void;
  stop(machine: Machine, torn: number): void;
  destroy(machine: Machine): void;
  resume(machine: Machine): void;
  diskWatcher(machine: Machine): DiskWatcher;
  arrive(machine: Machine, boot: number, event: Event, route: Route | null, ready: boolean): void;
}

/** A change of the membership that a fault asks for. */
export interface MembershipOrder {
  readonly act: MembershipAct;
  /** The number of the fault that asks for the change. */
  readonly fault: number;
  /**
   * The data directory that the node is removed with. That is the one destroyed with its machine,
   * or the one that a running node had when the commit was sent. By the time of the answer, the
   * node may have returned with another.
   */
  readonly removedDataId?: string | undefined;
  /** True if the node to be removed keeps running, instead of having its machine destroyed. */
  readonly isAlive?: boolean;
}

/** The part of `membership_orders.ts` that the other parts of the simulation use. */
interface MembershipOrdering {
  readonly isIdle: boolean;
  request(world: World, order: MembershipOrder): void;
  isBeingRemoved(node: string): boolean;
  onRebuilt(world: World, node: NodeId): void;
  isJoining(node: string): boolean;
  onSwitchedOff(node: NodeId, fault: number): void;
  repeatLost(world: World): void;
  answered(world: World, id: number, attempt: number, reply: AdminReply | null): void;
}

/** The part of `fault_driver.ts` that the other parts of the simulation use. */
interface FaultControl {
  readonly isClosed: boolean;
  /** The faults that have begun and not ended, by fault number. */
  readonly active: ReadonlyMap<number, Fault>;
  readonly tally: FaultTally;
  readonly holds: Holds;
  /**
   * Offers a task to the `hold` faults, and returns true if one keeps it back. `arrived` describes
   * the task's message or disk access.
   */
  holdsBack(task: Task, arrived: Held): boolean;
  /** Records that those of the machine's active faults that pass the test have taken effect. */
  markEffective(machine: Machine, hasActed: (fault: Fault) => boolean): void;
  heal(world: World): void;
}
