/**
 * The tasks in a simulation's event queue. A scheduled task is never changed, so clones of a
 * simulation share their tasks.
 */
import type { ClientReply } from "../../dynamo/types/client_messages.ts";
import type { Event } from "../../dynamo/types/events.ts";
import type { PeerRequest } from "../../dynamo/types/peer_messages.ts";
import type { BackupFault, Fault } from "../../faults/faults.ts";
import type { DiskOperation } from "./disk_operations.ts";
import type { Arrival, Route } from "./machine.ts";
import type { ListReply } from "../../dynamo/types/listing.ts";

/** The boot number of a message that was sent while its receiver was down. */
export const ANY_BOOT = -1;

/**
 * A message on its way to a process. If the process has restarted since it was sent, the message is
 * lost.
 */
export interface Delivery {
  readonly kind: "delivery";
  readonly node: number;
  readonly boot: number;
  readonly event: Event;
  readonly route: Route | null;
  /**
   * The message's id for the tracer. It is 0 for a duplicate, and for the report that there is no
   * route.
   */
  readonly message: number;
  /**
   * The time after the arrival at which a duplicate of the message follows, in µs; -1 for no
   * duplicate.
   */
  readonly copyAfterUs: number;
  /** If the message is a reply, its sender and the request that it answers; otherwise null. */
  readonly answers: { readonly by: string; readonly request: PeerRequest } | null;
}

/** A node's answer on its way to a client. */
export interface ClientAnswer {
  readonly kind: "answer";
  readonly token: number;
  readonly outcome: ClientOutcome;
  readonly message: number;
}

/** A message in the network. */
export type Packet = Delivery | ClientAnswer;

/** An event that has reached a machine and waits for its process. */
interface Waiting extends Arrival {
  readonly kind: "arrival";
  readonly node: number;
  readonly boot: number;
  /**
   * True if the event has already waited in the queue of a slow process, and is to be handled now.
   */
  readonly ready: boolean;
}

export interface DiskWork {
  readonly kind: "disk";
  readonly node: number;
  readonly boot: number;
  readonly operation: DiskOperation;
}

export type Task =
  | Packet
  | Waiting
  | DiskWork
  | { readonly kind: "timer"; readonly node: number; readonly boot: number }
  | { readonly kind: "wake"; readonly token: number }
  /** Starts the operation that the scenario lists at this index. */
  | { readonly kind: "request"; readonly index: number }
  | { readonly kind: "fault"; readonly fault: Fault }
  /** Copies a node's disk or machine, so that a later `restore` or `revert` can put it in place. */
  | { readonly kind: "backup"; readonly fault: BackupFault }
  | { readonly kind: "lift"; readonly act: number }
  /**
   * Gives a node an empty disk, because the cluster has rejected its own disk as removed or
   * outdated.
   */
  | { readonly kind: "renew-disk"; readonly node: number; readonly boot: number }
  /** Starts a node again that has found out that its machine was reverted. */
  | { readonly kind: "reboot"; readonly node: number; readonly boot: number }
  /** Requests a membership change again, unless this attempt has been answered. */
  | { readonly kind: "order"; readonly order: number; readonly attempt: number };

/**
 * True if the task comes from the scenario's own lists: a fault, the backup for a fault, or an
 * operation.
 */
export function isAct({ kind }: Task): boolean {
  return kind === "fault" || kind === "backup" || kind === "request";
}

/**
 * True if the task is a message or a disk access in progress, rather than something planned for a
 * certain time.
 */
export function isInFlight(task: Task): boolean {
  const { kind } = task;
  return kind !== "timer" && kind !== "wake" && kind !== "lift" && kind !== "order" &&
    kind !== "renew-disk" && !isAct(task);
}

/** How a client's request to a node ended. */
export type ClientOutcome =
  | { readonly kind: "reply"; readonly reply: ClientReply | ListReply }
  /** The node was down or unreachable, so the request certainly did not arrive. */
  | { readonly kind: "refused" }
  /** The connection broke: the request may have arrived. */
  | { readonly kind: "reset" };
