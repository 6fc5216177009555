/**
 * Carries out the faults of the kind `hold`. Each one keeps a single message or disk access back,
 * and releases it when the fault ends. A hold takes the first match that *arrives*, even one that
 * was sent before the fault began. That lets the fuzzer hold a message that it has just seen leave.
 */
import { copyFields } from "../../copy_fields.ts";
import type { PeerRequest } from "../../dynamo/types/peer_messages.ts";
import type { Held, HoldFault } from "../../faults/faults.ts";
import type { DiskRequest } from "../world/disk_operations.ts";
import type { Task } from "../world/tasks.ts";

export class Holds {
  /** The active holds that have not caught anything yet, by fault number. */
  private readonly open = new Map<number, HoldFault>();
  /** The message or disk access that each hold is keeping back, by fault number. */
  readonly taken = new Map<number, Task>();
  /** The holds that have caught something, including holds that have ended. */
  readonly effective: HoldFault[] = [];

  clone(): Holds {
    return copyFields<Holds>(this, new Holds());
  }

  /**
   * True if a hold is waiting for something to catch. In most runs none is, which saves describing
   * each message.
   */
  get areOpen(): boolean {
    return this.open.size > 0;
  }

  begin(faultNumber: number, fault: HoldFault): void {
    this.open.set(faultNumber, fault);
  }

  /**
   * Offers an arriving task to the holds. Returns the number of the fault that keeps it back, or
   * null if none does.
   */
  take(task: Task, arrived: Held): number | null {
    for (const [faultNumber, fault] of this.open) {
      const { node, what, answer, peer = arrived.peer, key = arrived.key } = fault;
      const isKind = node === arrived.node && what === arrived.what && answer === arrived.answer;
      if (!isKind || peer !== arrived.peer || key !== arrived.key) continue;
      this.open.delete(faultNumber);
      this.taken.set(faultNumber, task);
      this.effective.push(fault);
      return faultNumber;
    }
    return null;
  }

  /** Ends the hold with this number, and returns the task that it kept back, if any. */
  end(faultNumber: number): Task | undefined {
    const task = this.taken.get(faultNumber);
    this.open.delete(faultNumber);
    this.taken.delete(faultNumber);
    return task;
  }
}

export function heldCall(node: string, peer: string, request: PeerRequest): Held {
  const about = request.method === "forward" ? request.request : request;
  return { node, what: request.method, peer, ..."key" in about && { key: about.key } };
}

export function heldAccess(node: string, request: DiskRequest): Held {
  const about = request.kind === "store" ? request.record : request;
  return { node, what: request.kind, ..."key" in about && { key: about.key } };
}
