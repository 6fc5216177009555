/**
 * Handles a write that its coordinator's own disk fails to store. The other owners may still reach
 * W, so the write need not fail. But the write must not be made twice, or one put would leave two
 * versions. There are three cases:
 *
 * 1. The record was already sent to the replicas, in parallel with the local commit. The write
 *    continues, and this node counts as one failed replica.
 * 2. Nothing was sent, and the disk has certainly stored nothing. The request is passed on to
 *    another owner, as if it had never begun here.
 * 3. Nothing was sent, but the disk may have the write, or no other node is left to try. The client
 *    gets the error.
 *
 * A buffered write counts as stored here once it is applied in memory. Only a failure before that,
 * for example to load the record, leads to case 2 or 3.
 *
 * In case 1 the node replaces its actors, which makes clocks longer. So until a store succeeds, the
 * node stores each write before sending it, unless the write is buffered or no other node can
 * coordinate: see "When a disk fails" in docs/design.md.
 */
import type { NodeContext } from "../node_context.ts";
import { type DynamoError, refusal } from "../types/errors.ts";
import type { CausalContext } from "../versions/versions.ts";
import { isLastResort } from "./disk_limits.ts";
import { PutCoordinator } from "./put_coordinator.ts";
import type { Writes } from "./writes.ts";

export class FailedDisk {
  constructor(private readonly node: NodeContext, private readonly writes: Writes) {}

  /** Handles a write's failed load or store. The client gets `context` if W is still reached. */
  stepAside(id: number, error: DynamoError, context: CausalContext | null): void {
    const { node: { conversations, self }, writes } = this;
    const conversation = conversations.find(id, PutCoordinator);
    if (conversation === undefined) return;
    const { coordinator: put, origin } = conversation;
    if (put.siblings.length > 0) {
      put.replyContext = context;
      put.ownError = error;
      writes.onCallFailed(conversation, put, self, error.message);
    } else if (
      !isLastResort(origin) && this.node.peers.length > 0 &&
      !this.node.out.guard("store-unsure", !error.definite)
    ) {
      conversations.end(id);
      // A write that a peer has forwarded is refused with the code `overloaded`, on which a
      // forwarder tries the next owner.
      const why = refusal("overloaded", `The disk of ${self} is full or fails`);
      writes.passOn({ ...put.request, context: put.context }, put.startedAt, origin, why);
    } else writes.onChangeFailed(id, error);
  }
}
