/**
 * A node whose disk is full, gone or failing steps aside. A write that has certainly left nothing behind
 * is passed on to another owner, as if it had never begun here. One that was sent while it was stored must
 * not be made again, so it goes on without this node's copy. That costs an actor, so `LocalRecords` sends
 * nothing ahead from then on unless no other node can coordinate. Every write tries the disk first, so the
 * node is back at work as soon as its disk is.
 */
import type { NodeContext } from "../node_context.ts";
import { type DynamoError, refusal } from "../types/errors.ts";
import type { CausalContext } from "../versions/versions.ts";
import { isLastResort } from "./disk_limits.ts";
import { PutCoordinator } from "./put_coordinator.ts";
import type { Writes } from "./writes.ts";

export class FailedDisk {
  constructor(private readonly node: NodeContext, private readonly writes: Writes) {}

  /** The coordinator's disk has not taken the write. `context` is the client's, should the write succeed. */
  stepAside(id: number, error: DynamoError, context: CausalContext | null): void {
    const { node: { conversations, self }, writes } = this;
    const conversation = conversations.find(id, PutCoordinator);
    if (conversation === undefined) return;
    const { coordinator: put, origin } = conversation;
    if (put.siblings.length > 0) {
      put.replyContext = context;
      put.ownError = error;
      writes.onCallFailed(conversation, put, self, error.message);
    } else if (error.definite && !isLastResort(origin) && this.node.peers.length > 0) {
      conversations.end(id);
      // After `overloaded`, nodes of every release ask the next owner.
      const why = refusal("overloaded", `The disk of ${self} is full or fails`);
      writes.passOn({ ...put.request, context: put.context }, put.startedAt, origin, why);
    } else writes.onChangeFailed(id, error);
  }
}
