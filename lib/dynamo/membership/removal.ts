/**
 * What a removal means for requests.
 *
 * A removed node takes part in nothing any more: it may hold what was deleted and forgotten since. It
 * can be alive and cut off, so others must keep it out as well. Its successor copies each range from
 * the other owners, and those give out what they have, or are storing, only once they know of the
 * removal. From then on they count no answer of the removed node and acknowledge nothing to it. So
 * whatever is acknowledged later is on enough owners that the successor copies from, or that read with
 * it.
 *
 * A node can also run on a directory with which it was removed, while its peers know it as a member
 * with another one: an old copy was put in place. It keeps itself out until it gets an empty one.
 *
 * A node whose disk may be older than the last reaping keeps itself out in the same way (`disk_age.ts`),
 * and so does one that waits for a restore (`restore.ts`).
 */
import type { Outbox } from "../outbox.ts";
import type { ClientReply } from "../types/client_messages.ts";
import { type DynamoError, refusal } from "../types/errors.ts";
import type { NodeId } from "../types/ids.ts";
import type { Membership } from "./membership.ts";

/** What it needs of the node that it is a part of. */
interface RemovalOwner {
  readonly self: NodeId;
  readonly boot: { readonly dataId: string };
  readonly membership: Membership;
  readonly recovery: { readonly suspicion: string | null };
  readonly out: Outbox;
}

export class Removal {
  /** Why this node takes part in nothing, for people; null while it does. */
  private reason: string | null = null;
  private isReported = false;

  constructor(private readonly node: RemovalOwner) {
    this.judge();
  }

  get isRemoved(): boolean {
    return this.reason !== null;
  }

  /** Whether this node takes part in nothing. */
  get isOut(): boolean {
    return this.reason !== null || this.node.recovery.suspicion !== null;
  }

  /** Looks at what the membership says of this node and its directory. */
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

  /** Tells people, once, of a member's directory that has to be replaced. */
  report(): void {
    const { membership, self, out } = this.node;
    const isOld = this.isRemoved && membership.isActive(self);
    if (isOld && !this.isReported) out.emit({ type: "old-directory" });
    this.isReported = isOld;
  }

  refuse(request: number): void {
    const error = this.whyRefused(null) as DynamoError;
    this.node.out.respond(request, { status: "error", error });
  }

  /** Why a peer's call is refused: this node is out, or the peer was removed. Null if neither. */
  whyRefused(from: NodeId | null): DynamoError | null {
    const isGone = from !== null &&
      this.node.out.guard("call-of-removed", this.node.membership.isGone(from));
    const reason = this.reason ?? (isGone ? wasRemoved(from) : null);
    if (reason !== null) return refusal("removed", reason);
    const { suspicion } = this.node.recovery;
    return suspicion === null ? null : refusal("recovering", suspicion);
  }

  /** Tells a peer that its record is stored, unless that must not count. */
  acknowledge(request: number): void {
    const { out } = this.node;
    const error = this.whyRefused(out.askerOf(request));
    out.respond(request, error === null ? { status: "stored" } : { status: "error", error });
  }

  /** The answer to a client: what a removed node has stored or read counts for nothing. */
  outcomeOf(reply: ClientReply): ClientReply {
    if (!this.isOut || reply.status === "error") return reply;
    return { status: "error", error: { ...this.whyRefused(null) as DynamoError, definite: false } };
  }
}

function wasRemoved(node: NodeId): string {
  return `Node ${node} was removed from the cluster`;
}
