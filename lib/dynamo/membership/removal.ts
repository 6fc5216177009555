/**
 * Keeps removed nodes out of requests.
 *
 * A removed node may still be running, and may hold values whose tombstones have since been reaped.
 * So a node that knows of its own removal refuses requests. A removed node that is cut off does not
 * know, so the members that do know also refuse its calls, except a few such as gossip, and
 * acknowledge none of its writes. That keeps the node from completing a write which its successor
 * would miss: see "Moving a range" in docs/design.md.
 *
 * A node also keeps itself out in four other cases:
 *
 * - The node has joined again after a removal, but was started on a directory with which it was
 *   removed. It stays out until it is started on another directory.
 * - The node's disk may be older than the last reaping (`recovery/disk_age.ts`).
 * - The node's machine was reverted with its memory (`recovery/disk_evidence.ts`).
 * - The node waits for a restore, or a restore has abandoned its disk (`recovery/restore.ts`).
 */
import type { Outbox } from "../outbox.ts";
import type { ClientReply } from "../types/client_messages.ts";
import { type DynamoError, refusal } from "../types/errors.ts";
import type { NodeId } from "../types/ids.ts";
import type { Dot } from "../versions/clock.ts";
import type { Membership } from "./membership.ts";

interface RemovalOwner {
  readonly self: NodeId;
  readonly boot: { readonly dataId: string };
  readonly membership: Membership;
  readonly recovery: { readonly suspicion: string | null };
  readonly out: Outbox;
}

export class Removal {
  /** The error message if this node or its data directory was removed; otherwise null. */
  private reason: string | null = null;
  private isReported = false;

  constructor(private readonly node: RemovalOwner) {
    this.judge();
  }

  get isRemoved(): boolean {
    return this.reason !== null;
  }

  /**
   * True if this node refuses requests: the node or its data directory was removed, the node awaits
   * a restore or was reverted, or its disk is suspect, abandoned or outdated.
   */
  get isOut(): boolean {
    return this.reason !== null || this.node.recovery.suspicion !== null;
  }

  private judge(): void {
    const { membership, self, boot: { dataId } } = this.node;
    const isOldDirectory = this.node.out.guard(
      "directory-removed",
      membership.entry(self)?.removedData?.includes(dataId) === true,
    );
    this.reason = isOldDirectory
      ? `The data directory of ${self} was removed from the cluster with an earlier ${self}: ` +
        "start it with an empty one"
      : membership.isGone(self)
      ? wasRemoved(self)
      : null;
  }

  onRing(): void {
    this.judge();
    this.report();
  }

  /** Emits `old-directory` once if this node is a member but runs on a removed data directory. */
  report(): void {
    const { membership, self, out } = this.node;
    const isOld = this.isRemoved && membership.isActive(self);
    if (isOld && !this.isReported) out.emit({ type: "old-directory" });
    this.isReported = isOld;
  }

  /** Refuses a request, saying why this node serves nothing. Call this only if `isOut` is true. */
  refuse(request: number): void {
    const error = this.whyRefused(null) as DynamoError;
    this.node.out.respond(request, { status: "error", error });
  }

  /**
   * Returns the refusal for a call if this node serves nothing (`isOut`) or the caller was removed,
   * and otherwise null. With `from` null, only this node is checked.
   */
  whyRefused(from: NodeId | null): DynamoError | null {
    const isGone = from !== null &&
      this.node.out.guard("call-of-removed", this.node.membership.isGone(from));
    const reason = this.reason ?? (isGone ? wasRemoved(from) : null);
    if (reason !== null) return refusal("removed", reason);
    const { suspicion } = this.node.recovery;
    return suspicion === null ? null : refusal("recovering", suspicion);
  }

  /**
   * Tells a peer that its record is stored, unless `whyRefused` gives an error. The peer's call was
   * checked on arrival, but news of a removal can arrive during the disk write.
   */
  acknowledge(request: number, twins: readonly Dot[]): void {
    const { out } = this.node;
    const error = this.whyRefused(out.askerOf(request));
    if (error !== null) return out.respond(request, { status: "error", error });
    out.respond(request, twins.length === 0 ? { status: "stored" } : { status: "stored", twins });
  }

  /**
   * Returns the reply to send to a client. If this node serves nothing (`isOut`), a success becomes
   * an error, because the node's copy does not count. The error is not definite: other owners may
   * have the write.
   */
  outcomeOf(reply: ClientReply): ClientReply {
    if (!this.isOut || reply.status === "error") return reply;
    return { status: "error", error: { ...this.whyRefused(null) as DynamoError, definite: false } };
  }
}

function wasRemoved(node: NodeId): string {
  return `Node ${node} was removed from the cluster`;
}
