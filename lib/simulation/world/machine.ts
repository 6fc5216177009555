/**
 * One simulated computer: a replica's process, its disk, its clock, and their faults. It is mostly
 * state; `processes.ts` and the fault driver act on it.
 */
import { Replica } from "../../dynamo/replica.ts";
import { type Boot, BOOT_NUMBERS } from "../../dynamo/types/boot.ts";
import type { TunableConfig } from "../../dynamo/types/config.ts";
import type { Event } from "../../dynamo/types/events.ts";
import type { InitialClusterConfig } from "../../dynamo/types/initial_config.ts";
import type { PeerRequest } from "../../dynamo/types/peer_messages.ts";
import { below } from "../../dynamo/types/random.ts";
import { deepClone } from "../../dynamo/util/clone.ts";
import { IdTable } from "../../dynamo/util/id_table.ts";
import type { Versioning } from "../../dynamo/versions/versions.ts";
import type { MessageLeg } from "../../random/latency.ts";
import type { SeededRandom } from "../../random/seeded.ts";
import type { SimulatedDisk } from "./disk.ts";
import type { DiskWatcher } from "./disk_operations.ts";
import { CALL_IDS_FROM, CountedRandom, type Dice } from "./dice.ts";
import { requireLoaded } from "./durability.ts";
import { copyFields } from "../../copy_fields.ts";

/** Where the answer to a request goes. */
export type Route =
  | { readonly kind: "client"; readonly token: number }
  | {
    readonly kind: "node";
    readonly node: number;
    readonly boot: number;
    readonly call: number;
    readonly leg: MessageLeg;
    readonly request: PeerRequest;
  }
  /** The answer goes to the simulated operator, who has ordered a membership change. */
  | { readonly kind: "order"; readonly order: number; readonly attempt: number }
  /** The answer goes to the simulated operator, who ordered a repair at the time `at`. */
  | { readonly kind: "repair"; readonly at: number }
  /** The answer is discarded, for example because the request was a duplicate. */
  | { readonly kind: "discarded" };

/** An event on its way into the process. */
export interface Arrival {
  readonly event: Event;
  readonly route: Route | null;
}

/**
 * The most events that can wait for a paused process. Further events are lost, as with a full
 * socket buffer.
 */
export const BACKLOG_MAX = 100_000;

/**
 * The time at which node clocks start, in µs. It is more than a scenario's faults may shift one
 * clock in total (`CLOCK_OFFSET_MS_MAX`), so they cannot set a clock back to before zero.
 */
export const CLOCK_START_US = 1_000_000_000;

export class Machine {
  replica: Replica | null = null;
  /** The replica that the last start has created. */
  private started: Replica | null = null;
  /** The number of times that the process has started, which also identifies its present boot. */
  boot = 0;
  /**
   * The last boot that has received its `start` event. A process refuses connections until then.
   */
  listeningBoot = 0;
  /** The number of times that the disk was wiped. It gives each new disk a data id of its own. */
  private wipes = 0;
  /**
   * The ids of the hinted-handoff requests that the node is storing. `handoffsPeak` is the most
   * that it has had at once.
   */
  readonly handoffs = new Set<number>();
  handoffsPeak = 0;
  /** The number of events, other than timers, that this machine's processes have handled. */
  work = 0;
  /**
   * True if the machine was destroyed with its disk. It then stays off, unless its node joins again
   * or its removal is given up.
   */
  isGone = false;
  /** The settings in which this machine's process differs from the cluster's configuration. */
  ownConfig: Partial<TunableConfig> | undefined = undefined;
  /** The name of the restore that the process is started with, as with the flag `--restored`. */
  restored: string | undefined = undefined;
  /** The number of active `pause` faults. The process is frozen while this is above 0. */
  pauses = 0;
  backlog: Arrival[] = [];
  /** The time that `slow-node` faults add to each event, in µs. */
  stepUs = 0;
  /** The time at which the process will have handled all events in its queue, in virtual µs. */
  freeAt = 0;
  /** The time that all events which have entered the queue take together, in µs. */
  busyUs = 0;
  /** The last time at which an event left the process's queue, in virtual µs. */
  dequeuedAt = -1;
  clockOffsetUs = CLOCK_START_US;
  /**
   * The id of the replica's only timer. `timerDue` is when it is due, and `timerScheduled` is the
   * time of its task in the event queue.
   */
  timerId = 0;
  timerDue = Infinity;
  timerScheduled = Infinity;
  /**
   * True while a timer event waits in the process's queue. As in a real event loop, at most one
   * waits there.
   */
  isTimerQueued = false;
  /**
   * The requests that have arrived and are not answered yet, each with the route for its answer.
   */
  inbound = new IdTable<Route>();

  constructor(
    readonly index: number,
    readonly id: string,
    readonly zone: string | undefined,
    public disk: SimulatedDisk,
    /** The generator from which the network delays of this machine's calls are drawn. */
    readonly networkRandom: SeededRandom,
    private readonly replicaRandom: SeededRandom,
    /** Counts the replica's random draws. Set only in an ordered run. */
    private readonly dice?: Dice,
  ) {}

  get isUp(): boolean {
    return this.replica !== null;
  }

  /** True if the running process is not the one that was started, but a snapshot's copy. */
  get isReverted(): boolean {
    return this.isUp && this.replica !== this.started;
  }

  get isPaused(): boolean {
    return this.pauses > 0;
  }

  /** Replaces the disk by an empty one. */
  wipe(watcher: DiskWatcher): void {
    this.wipes++;
    this.disk.wipe(`d${this.wipes + 1}`, watcher);
  }

  /** Starts the process on the machine's disk, with a new incarnation. */
  start(
    initialConfig: InitialClusterConfig,
    alter: (boot: Boot) => Boot,
    rules: Versioning | undefined,
  ): Replica {
    if (this.replica !== null) throw new Error(`Cannot start node ${this.id}: it is running`);
    this.boot++;
    const drawn = this.replicaRandom.child(`boot ${this.boot}`);
    const bootNumber = below(drawn.child("number"), BOOT_NUMBERS);
    const { dice, restored } = this;
    const random = dice === undefined ? drawn : new CountedRandom(drawn, dice);
    const ids = dice === undefined ? {} : { idsFrom: CALL_IDS_FROM };
    const flags = restored === undefined ? {} : { restored };
    const boot = alter({ self: this.id, ...ids, ...flags, ...this.disk.boot(bootNumber) });
    const config = { ...initialConfig.config, ...this.ownConfig };
    const own = this.ownConfig === undefined ? initialConfig : { ...initialConfig, config };
    this.replica = this.started = new Replica(own, random, boot, rules);
    requireLoaded(boot, this.replica);
    this.timerDue = Infinity;
    this.timerScheduled = Infinity;
    this.isTimerQueued = false;
    this.freeAt = 0;
    return this.replica;
  }

  /**
   * Continues the process of a snapshot of this machine, in place of one that has been stopped. The
   * process counts as another boot, because its connections are broken.
   */
  resumeFrom({ replica, inbound, handoffs, timerId }: Machine): void {
    this.replica = replica === null ? null : cloneReplica(replica);
    this.listeningBoot = ++this.boot;
    this.timerId = timerId;
    this.isTimerQueued = false;
    this.freeAt = 0;
    for (const [id] of inbound.entries()) this.inbound.set(id, { kind: "discarded" });
    for (const id of handoffs) this.handoffs.add(id);
  }

  /**
   * Returns the timer event to deliver when the queued timer `id` reaches the front of the queue. A
   * replica replaces an overdue timer, and ignores the old id. So the newest timer that is due is
   * delivered instead: otherwise no timer would ever fire while the queue is long.
   */
  takeQueuedTimer(id: number): Event {
    this.isTimerQueued = false;
    return { kind: "timer", id: this.timerDue === Infinity ? this.timerId : id };
  }

  /** Ends the process. Returns the routes of the requests that it leaves unanswered. */
  stop(): Route[] {
    const unanswered = [...this.inbound.entries()].sort(([a], [b]) => a - b);
    const left = [
      ...unanswered.map(([, route]) => route),
      ...this.backlog.flatMap(({ route }) => route ?? []),
    ];
    this.replica = this.started = null;
    this.handoffs.clear();
    this.inbound = new IdTable();
    this.backlog = [];
    return left;
  }

  clone(): Machine {
    const { index, id, zone, disk, networkRandom, replicaRandom, dice } = this;
    const copy = new Machine(index, id, zone, disk, networkRandom, replicaRandom, dice);
    copyFields<Machine>(this, copy, ["inbound", "dice"]);
    copy.replica = this.replica === null ? null : cloneReplica(this.replica);
    copy.started = this.isReverted ? null : copy.replica;
    for (const [id, route] of this.inbound.entries()) copy.inbound.set(id, route);
    return copy;
  }
}

/**
 * Clones a replica, but shares the objects that are never changed in place: its configurations and
 * its ring.
 */
function cloneReplica(replica: Replica): Replica {
  const shared: object[] = [replica.initialConfig, replica.config, replica.ring];
  return deepClone(replica, new Map(shared.map((each) => [each, each])));
}
