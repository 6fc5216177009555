/**
 * The tasks in a simulation's event queue. A scheduled task is never changed, so clones of a simulation
 * share their tasks.
 */
import type { ClientReply } from "../../dynamo/types/client_messages.ts";
import type { Event } from "../../dynamo/types/events.ts";
import type { PeerRequest } from "../../dynamo/types/peer_messages.ts";
import type { Fault, RestoreFault } from "../../faults/faults.ts";
import type { DiskOperation } from "./disk_operations.ts";
import type { Arrival, Route } from "./machine.ts";
import type { ListReply } from "../../dynamo/types/listing.ts";

/** The boot number of a message that was sent while its receiver was down. */
export const ANY_BOOT = -1;

/** A message to a process. Only the boot that it was sent to accepts it. */
export interface Delivery {
  readonly kind: "delivery";
  readonly node: number;
  readonly boot: number;
  readonly event: Event;
  readonly route: Route | null;
  /** The message's id for the tracer; 0 if there was no message. */
  readonly message: number;
  /** How long after the arrival a copy follows, µs; -1: no copy. */
  readonly copyAfterUs: number;
  /** For a reply: who sends it, and the request that it answers. */
  readonly answers: { readonly by: string; readonly request: PeerRequest } | null;
}

/** A node's answer on its way to a client. */
export interface Answer {
  readonly kind: "answer";
  readonly token: number;
  readonly outcome: ClientOutcome;
  readonly message: number;
}

/** A message in the network. */
export type Packet = Delivery | Answer;

/** An event that has reached a machine and waits for its process. */
interface Waiting extends Arrival {
  readonly kind: "arrival";
  readonly node: number;
  readonly boot: number;
  /** Whether it has had its turn in a slow process's queue. */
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
  /** An operation that the scenario lists, by its index there. */
  | { readonly kind: "request"; readonly index: number }
  | { readonly kind: "fault"; readonly fault: Fault }
  /** A node's disk is copied, so that a later fault can restore it. */
  | { readonly kind: "backup"; readonly fault: RestoreFault }
  | { readonly kind: "lift"; readonly act: number }
  /** An operator gives a node an empty disk, as its own was removed from the cluster. */
  | { readonly kind: "renew-disk"; readonly node: number; readonly boot: number }
  /** A membership change is requested again, unless the attempt was answered. */
  | { readonly kind: "order"; readonly order: number; readonly attempt: number };

/** Whether the scenario itself lists the task: a fault, what it prepares, or an operation. */
export function isAct({ kind }: Task): boolean {
  return kind === "fault" || kind === "backup" || kind === "request";
}

/** Whether the task is a message or a disk access in progress, rather than a scheduled time. */
export function isMoving(task: Task): boolean {
  const { kind } = task;
  return kind !== "timer" && kind !== "wake" && kind !== "lift" && kind !== "order" &&
    kind !== "renew-disk" && !isAct(task);
}

/** How a client's request to a node ended. */
export type ClientOutcome =
  | { readonly kind: "reply"; readonly reply: ClientReply | ListReply }
  /** The node was down: the request certainly did not arrive. */
  | { readonly kind: "refused" }
  /** The connection broke: the request may have arrived. */
  | { readonly kind: "reset" };
