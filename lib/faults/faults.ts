/**
 * The fields of every kind of fault that a scenario may have. `fault_table.ts` has their traits.
 *
 * The names follow turmoil (`hold`, `partition`, `partitionOneway`, `crash`, `bounce`) and
 * TigerBeetle's simulator (clogging, pauses, faulty sectors). Every number has a bound. Some fields
 * mean the same in every fault of a node, and code acts on them whatever the kind: the fault lasts
 * for `forMs`, keeps its node down for `downMs`, and needs a backup from `agoMs` earlier.
 */
import type { PeerMethod } from "../dynamo/types/peer_messages.ts";
import type { MessageLeg } from "../random/latency.ts";

/** What happens to a message that meets a partition. */
export type CutMode =
  /** The message is lost without notice, as at a firewall. */
  | "drop"
  /** The sender learns at once that the message cannot be delivered, as from a router. */
  | "refuse"
  /**
   * The message waits, and arrives when the partition heals, as with TCP during a short partition.
   */
  | "hold";
export const CUT_MODES: readonly CutMode[] = ["drop", "refuse", "hold"];

/** The name that stands in place of a node id when the clients are one end of a link. */
export const CLIENTS = "clients";
/** The value of `node` that makes a fault, or each of its occurrences, hit a random node. */
export const ANY_NODE = "*";

/**
 * Selects the directed links from any node of `from` to any node of `to`. Each list defaults to all
 * nodes, without the clients.
 */
export interface Links {
  readonly from?: readonly string[];
  readonly to?: readonly string[];
  /** The kinds of messages that the fault affects. Defaults to all messages. */
  readonly legs?: readonly MessageLeg[];
}

interface TimedFault {
  /** The time at which the fault begins, in virtual ms since the start of the run. */
  readonly atMs: number;
  /**
   * If set, the fault recurs at random times from `atMs` on. This is the mean time between two
   * beginnings, in ms.
   */
  readonly everyMs?: number;
}

interface LastingFault extends TimedFault {
  readonly forMs: number;
}

export type LinkFault =
  | LastingFault & Links & { readonly kind: "loss"; readonly probability: number }
  /**
   * Some messages arrive twice. The duplicate follows within `withinMs` of the original's arrival.
   */
  | LastingFault & Links & {
    readonly kind: "duplicate";
    readonly probability: number;
    readonly withinMs: number;
  }
  /** Some messages are delayed by up to `byMs`, so that later ones overtake them. */
  | LastingFault & Links & {
    readonly kind: "reorder";
    readonly probability: number;
    readonly byMs: number;
  }
  | LastingFault & Links & { readonly kind: "delay"; readonly latency: string }
  /**
   * Gives each link a random priority. Messages on links of lower priority wait for multiples of
   * `stepMs`, so those of higher priority overtake them. At `changes` random times, a link falls to
   * the lowest priority.
   */
  | LastingFault & Links & {
    readonly kind: "priorities";
    readonly stepMs: number;
    readonly changes: number;
  }
  | LastingFault & Links & { readonly kind: "bandwidth"; readonly bytesPerSecond: number }
  /**
   * The links deliver nothing while the fault lasts, and deliver all held messages when it ends.
   */
  | LastingFault & Links & { readonly kind: "clog" }
  | LastingFault & {
    readonly kind: "partition";
    readonly groups: readonly (readonly string[])[];
    readonly how: CutMode;
  }
  | LastingFault & {
    readonly kind: "partition-oneway";
    readonly from: readonly string[];
    readonly to: readonly string[];
    readonly how: CutMode;
  }
  /** The link is down for the first `downMs` of every `periodMs`. */
  | LastingFault & Links & {
    readonly kind: "flapping";
    readonly periodMs: number;
    readonly downMs: number;
    readonly how: CutMode;
  };

export type MachineFault =
  /**
   * The process ends, and starts again after `downMs`. Each write in progress may or may not be
   * stored.
   */
  | TimedFault & { readonly kind: "crash"; readonly node: string; readonly downMs: number }
  /** Power loss. Writes in progress may be lost, or with probability `torn` leave an unreadable record. */
  | TimedFault & {
    readonly kind: "kill";
    readonly node: string;
    readonly downMs: number;
    readonly torn: number;
  }
  /** The process is stopped, and started again at once. */
  | TimedFault & { readonly kind: "restart"; readonly node: string }
  /**
   * The process freezes, as with SIGSTOP, a long garbage collection, or a suspended virtual
   * machine.
   */
  | LastingFault & { readonly kind: "pause"; readonly node: string }
  /** The node needs `stepMs` longer to handle each event. */
  | LastingFault & { readonly kind: "slow-node"; readonly node: string; readonly stepMs: number }
  /** The node is killed and comes back with an empty disk. */
  | TimedFault & { readonly kind: "wipe"; readonly node: string; readonly downMs: number }
  /**
   * The node is killed, and comes back with its disk as it was `agoMs` earlier. Without a `name`,
   * this one node is rolled back. With a `name`, the disk is a snapshot in a restore of all nodes:
   * from then on every node starts with `--restored` and that name. A later `restore` without a
   * name starts its node without the flag.
   */
  | TimedFault & {
    readonly kind: "restore";
    readonly node: string;
    readonly agoMs: number;
    readonly name?: string;
    readonly downMs: number;
  }
  /**
   * The node's virtual machine is put back to a snapshot from `agoMs` earlier, with its memory and
   * its clock. The process does not start anew, but continues from the snapshot.
   */
  | TimedFault & { readonly kind: "revert"; readonly node: string; readonly agoMs: number }
  /**
   * The node is restarted on an empty directory. When the fault ends, it is restarted on its own
   * disk again.
   */
  | LastingFault & { readonly kind: "unmount"; readonly node: string }
  /** The node's disk accepts changes to the keys that it has, but refuses new keys. */
  | LastingFault & { readonly kind: "key-limit"; readonly node: string }
  | LastingFault & { readonly kind: "disk-slow"; readonly node: string; readonly factor: number }
  /**
   * The disk's operations fail with this probability. A store that is reported as failed may have
   * been stored anyway.
   */
  | LastingFault & {
    readonly kind: "disk-failing";
    readonly node: string;
    readonly probability: number;
    readonly operations: "loads" | "stores" | "both";
  }
  | LastingFault & { readonly kind: "disk-full"; readonly node: string }
  /**
   * Makes `records` randomly chosen records unreadable. With `cached`, the node can still read them
   * from a cache until it restarts.
   */
  | TimedFault & {
    readonly kind: "disk-corrupt";
    readonly node: string;
    readonly records: number;
    readonly cached?: true;
  }
  | LastingFault & { readonly kind: "clock-skew"; readonly node: string; readonly byMs: number }
  | TimedFault & { readonly kind: "clock-jump"; readonly node: string; readonly byMs: number };

/**
 * A membership change that a simulated operator orders. The order is repeated until it is committed
 * or becomes impossible.
 */
export type MembershipFault =
  /** A spare node is started and joins. */
  | TimedFault & { readonly kind: "join"; readonly node: string }
  /**
   * The node hands its data over and leaves. With `ends`, its machine and disk are then switched
   * off for good.
   */
  | TimedFault & { readonly kind: "leave"; readonly node: string; readonly ends?: true }
  /**
   * The node dies for good with its disk, and is removed. With `alive`, it keeps running instead,
   * and is removed only if another fault hides it from some member. With `force`, it is removed
   * even if it is the last owner of some ranges, which are then lost.
   */
  | TimedFault & {
    readonly kind: "remove";
    readonly node: string;
    readonly alive?: true;
    readonly force?: true;
  }
  /** The node dies for good with its disk, and a spare takes its place. */
  | TimedFault & { readonly kind: "replace"; readonly node: string; readonly by: string }
  /**
   * A removed node joins again with its old disk, or with an empty one if the old one is refused.
   * With `rebuilt`, it uses an empty disk at once, on which it has stored a member's view of the
   * cluster, as a node started with `--peers` does.
   */
  | TimedFault & { readonly kind: "return"; readonly node: string; readonly rebuilt?: true };

/** An operator accepts the loss of the ranges that are lost or in doubt at this time. */
type AcceptLoss = TimedFault & { readonly kind: "accept-loss" };

/**
 * An operator makes the node compare its Merkle trees with the other owners, as `admin repair`
 * does.
 */
type Repair = TimedFault & { readonly kind: "repair"; readonly node: string };

export const DISK_ACCESSES = [
  "load",
  "store",
  "remove",
  "scan",
  "scan-hints",
  "save",
  "save-disk-state",
] as const;

/**
 * Selects what a `hold` fault keeps back: a call that `node` makes, or an access to its disk. If
 * `peer` or `key` is absent, any peer or key matches.
 */
export interface Held {
  readonly node: string;
  readonly what: PeerMethod | typeof DISK_ACCESSES[number];
  /** If true, the call or disk access is carried out in time, and only its answer is held. */
  readonly answer?: true;
  readonly peer?: string;
  readonly key?: string;
}

/**
 * Holds the first matching message or disk access that arrives from `atMs` on, until the fault
 * ends.
 */
export type HoldFault = LastingFault & Held & { readonly kind: "hold" };

export type Fault = LinkFault | MachineFault | MembershipFault | AcceptLoss | HoldFault | Repair;
export type FaultKind = Fault["kind"];
/** A fault that takes a node back to its state of `agoMs` earlier, and so needs a backup. */
export type BackupFault = Extract<Fault, { agoMs: number }>;
export type RestoreFault = Extract<Fault, { kind: "restore" }>;

export const FAULTS_MAX = 10_000;
export const BYTES_PER_SECOND_MAX = 1e12;
/** The longest duration in a scenario: a virtual day. */
export const DURATION_MS_MAX = 86_400_000;
/**
 * The most that a fault can set a node's clock forward or back, in ms. Clocks start at a later time
 * than this, so they stay positive.
 */
export const CLOCK_OFFSET_MS_MAX = 900_000;
/** The largest value of `changes` in a `priorities` fault. */
export const PRIORITY_CHANGES_MAX = 100;

/**
 * Returns the time at which the fault ends or its node is started again, in virtual ms. For a fault
 * without a duration, that is the time at which it begins.
 */
export function endOf(fault: Fault): number {
  if ("forMs" in fault) return fault.atMs + fault.forMs;
  return "downMs" in fault ? fault.atMs + fault.downMs : fault.atMs;
}
