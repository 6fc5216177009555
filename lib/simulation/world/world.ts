/**
 * The interface of the simulated cluster for its parts and its driver: the clock, the machines, and the
 * services that the parts offer each other. `simulation.ts` implements it.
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
import type { FaultLog } from "../record/fault_log.ts";
import type { Fence, Served } from "../record/register_log.ts";
import type { StoredRecord } from "../../dynamo/types/records.ts";
import type { Holds } from "../faults/holds.ts";
import type { FaultTally } from "../faults/fault_tally.ts";
import type { Fault, FaultKind, Held, RestoreFault } from "../../faults/faults.ts";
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
  /** The same as the nodes' clocks show it: in an ordered run it stands still for a while. */
  readonly clock: number;
  /** Whether this is an ordered run (`ordered_queue.ts`). */
  readonly isOrdered: boolean;
  readonly tracer: Tracer | null;
  readonly hash: TraceHash | null;
  /** Carries messages, and data to and from the disks. */
  readonly wire: Wire;
  readonly initialConfig: InitialClusterConfig;
  /** The capacity of each node; undefined if steps take no time. */
  readonly capacity: Capacity | undefined;
  readonly knobs: Knobs;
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
  /** No message and no disk access is in progress: only timers and wake-ups are left. */
  readonly isQuiet: boolean;
  schedule(at: number, task: Task): void;
  /** Sets or moves the end of the `hold` with this number. */
  releaseAt(at: number, act: number): void;
  /**
   * Must come before any change of a machine that does not take a step itself: another copy of this
   * world may share it.
   */
  unshare(): void;
  /** The index of a node among `machines`. Throws if there is no such node. */
  indexOf(node: string): number;
  machine(index: number): Machine;
  /** The member entry of a member or spare. */
  memberOf(node: string): Member;
  /** Sends a client's request to a node. The driver's `answered` gets the outcome with the token. */
  ask(node: number, token: number, request: ClientRequest | ListRequest): void;
  /** Calls the driver's `woken` with the token at that time. */
  wakeAt(at: number, token: number): void;
  /**
   * Schedules the acts that a scenario lists and that come after `after` (virtual µs). An act comes
   * before everything else of its moment.
   */
  scheduleActs(acts: Acts, after?: number): void;
  /** Begins the fault now. */
  inject(fault: Fault): void;
}

/** What a scenario lists with its time. */
export interface Acts {
  readonly faults?: readonly Fault[];
  /** The driver's `requested` gets the index of each. */
  readonly operations?: readonly { readonly atUs: number }[];
}

/** Sends requests to the cluster and gets the outcomes. It is cloned with the simulation. */
export interface Driver {
  begin(world: World): void;
  /** A time that was requested with `wakeAt` has come. */
  woken(world: World, token: number): void;
  answered(world: World, token: number, outcome: ClientOutcome): void;
  /** The time of an operation that the scenario lists has come. */
  requested?(world: World, index: number): void;
  /** Is told what happens on the nodes. */
  readonly witness?: Witness | undefined;
  /** What a wake-up is for, for the names of events. */
  nameOfWake?(token: number): string;
  clone(): Driver;
}

/** A node began to believe that a peer is down. */
export interface Suspicion {
  readonly node: number;
  readonly peer: string;
  readonly cause: DownCause;
  readonly at: number;
}

/** A node has sent a request to another one, which is to coordinate it. */
export interface Forwarding {
  readonly node: string;
  readonly key: string;
  readonly to: string;
  readonly at: number;
  /** The receiver was paused, and the sender believed it down. */
  readonly isKnownFrozen: boolean;
}

/** A disk that a restore with a name has put in place, and when it was copied. */
export interface Snapshot {
  readonly fault: RestoreFault;
  readonly disk: SimulatedDisk;
  readonly at: number;
}

/** What a node has reported of one co-owner, with the times of the operator's order and the answer. */
export interface OrderedRepair {
  readonly node: NodeId;
  readonly from: number;
  readonly to: number;
  readonly report: ExchangeReport;
}

/** Gets what checkers need to know about nodes and their disks. `node`: its id or index. */
export interface Witness {
  readonly faults?: FaultLog;
  readonly snapshots?: Snapshot[];
  readonly repairs?: OrderedRepair[];
  /** A node begins to store a record. It may send it at the same time. */
  storing?(node: number, record: StoredRecord): void;
  /** A record became durable on a node. */
  committed?(node: number, key: string, record: StoredRecord, at: number): void;
  /** A node's copy is gone or unreadable. */
  destroyed?(node: number, key: string, how: Destroyed, at: number): void;
  /** A node has dropped its copy. */
  removed?(node: number, key: string, at: number): void;
  /** A node's disk has this membership document from now on. */
  saved?(node: NodeId, document: MembershipDocument, at: number): void;
  /** A node's disk was replaced: by an empty one, or by one that was copied at `diskAt`. */
  diskReplaced?(node: NodeId, diskAt: number | undefined, at: number): void;
  /** A node has found its disk outdated, and goes on with an empty one. */
  setAside?(node: number, at: number): void;
  suspected?(suspicion: Suspicion): void;
  forwarded?(forwarding: Forwarding): void;
  /** A node told another one that it serves the range no more. */
  fenced?(node: NodeId, fence: Fence, told: NodeId, at: number): void;
  /** A node has served a peer's write or listing as an owner. `ring`: as it knows it. */
  served?(node: NodeId, served: Served, ring: Ring, at: number): void;
  /**
   * A node sent membership state, its life or a fence. `notDurable` names the part that was not yet on
   * its disk; null if all of it was.
   */
  stateSent?(node: number, notDurable: string | null, at: number): void;
  /** A node was removed with this data directory, or its machine was destroyed to that end. */
  removedWith?(node: NodeId, dataId: string): void;
  /** A running node was removed: until it joins again, what its disk holds counts for nobody. */
  disowned?(node: number, at: number): void;
  joined?(node: number, admittedBy: number, at: number): void;
  /** An operator accepts the loss of all ranges that are lost. */
  lossAccepted?(at: number): void;
  /** The node could not be removed. It is still a member, with this data directory. */
  removalFailed?(node: NodeId, dataId: string): void;
}

/** `message_router.ts` */
interface MessageRouting {
  readonly network: Network<Packet>;
  nextId(): number;
  call(caller: Machine, effect: Effect & { kind: "call" }): void;
  respond(machine: Machine, effect: Effect & { kind: "respond" }): void;
  failCaller(callee: Machine, route: Route, undelivered: boolean, reason: string): void;
  liftRule(id: number): void;
}

/** `processes.ts` */
interface ProcessControl {
  /** The number of replicas' observations, by type. */
  readonly observations: ReadonlyMap<Observation["type"], number>;
  start(machine: Machine): void;
  stop(machine: Machine, torn: number): void;
  destroy(machine: Machine): void;
  resume(machine: Machine): void;
  diskWatcher(machine: Machine): DiskWatcher;
  arrive(machine: Machine, boot: number, event: Event, route: Route | null, ready: boolean): void;
}

/** A change of the membership that a fault asks for. */
export interface Requested {
  readonly act: MembershipAct;
  /** The number of the fault. */
  readonly fault: number;
  /**
   * The directory that the node is removed with: the one that was destroyed with its machine, or that a
   * running node had when the commit was sent. By the time of the answer it may have returned with another.
   */
  readonly removedDataId?: string | undefined;
  /** The node to be removed is running, and its machine is not destroyed. */
  readonly isAlive?: boolean;
}

/** `membership_orders.ts` */
interface MembershipOrdering {
  readonly isIdle: boolean;
  request(world: World, order: Requested): void;
  isBeingRemoved(node: string): boolean;
  onRebuilt(world: World, node: NodeId): void;
  isJoining(node: string): boolean;
  onSwitchedOff(node: NodeId, fault: number): void;
  repeatLost(world: World): void;
  answered(world: World, id: number, attempt: number, reply: AdminReply | null): void;
}

/** `fault_driver.ts` */
interface FaultControl {
  readonly isClosed: boolean;
  readonly tally: FaultTally;
  readonly holds: Holds;
  /** True if a `hold` has taken the task, which brings this message or access. */
  holdsBack(task: Task, arrived: Held): boolean;
  /** The machine's active faults of these kinds have taken effect. */
  onFelt(machine: Machine, kinds: readonly FaultKind[]): void;
  heal(world: World): void;
}
