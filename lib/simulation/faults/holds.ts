/**
 * Carries out the faults of the kind `hold`. Each keeps one message or disk access back, and lets it
 * go on when the fault ends. It takes the first that *arrives*, so it can also take one that was
 * under way when the fault began: that is how the fuzzer picks one that it has seen leave.
 */
import { copyFields } from "../../copy_fields.ts";
import type { PeerRequest } from "../../dynamo/types/peer_messages.ts";
import type { Held, HoldFault } from "../../faults/faults.ts";
import type { DiskRequest } from "../world/disk_operations.ts";
import type { Task } from "../world/tasks.ts";

export class Holds {
  /** The active faults that have taken nothing yet, by their numbers. */
  private readonly open = new Map<number, HoldFault>();
  /** What the others have taken. */
  readonly taken = new Map<number, Task>();
  /** The faults that have kept something back, also those that have ended. */
  readonly felt: HoldFault[] = [];

  clone(): Holds {
    return copyFields<Holds>(this, new Holds());
  }

  /** False in most runs, which then need not describe their messages. */
  get areOpen(): boolean {
    return this.open.size > 0;
  }

  begin(act: number, fault: HoldFault): void {
    this.open.set(act, fault);
  }

  /** Returns the number of the fault that keeps the task back, or null if none does. */
  take(task: Task, arrived: Held): number | null {
    for (const [act, fault] of this.open) {
      const { node, what, answer, peer = arrived.peer, key = arrived.key } = fault;
      const isKind = node === arrived.node && what === arrived.what && answer === arrived.answer;
      if (!isKind || peer !== arrived.peer || key !== arrived.key) continue;
      this.open.delete(act);
      this.taken.set(act, task);
      this.felt.push(fault);
      return act;
    }
    return null;
  }

  /** Ends the fault, and returns what it has kept back. */
  end(act: number): Task | undefined {
    const task = this.taken.get(act);
    this.open.delete(act);
    this.taken.delete(act);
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
