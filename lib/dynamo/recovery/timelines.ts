/**
 * Keeps a restored cluster apart from disks that took no part in the restore. Such a disk may have
 * membership entries and registers with higher versions, which would win in gossip. See "Restoring
 * all disks" in docs/design.md.
 *
 * Each restore begins a *timeline*, named by the restore's era (`restore.ts`). Before the first
 * restore, the timeline is 0. `Outbox` adds the timeline to every request, and to the replies that
 * begin an exchange of views. Except in the restore's own calls, a node learns nothing from an
 * earlier timeline. A node that hears of a restore that it has missed abandons its disk, unless the
 * disk is empty or still waits for a restore. A node on an empty disk adopts the timeline from the
 * answer to a boot check.
 */
import { partOfId } from "../membership/membership_difference.ts";
import type { NodeContext } from "../node_context.ts";
import { refusal } from "../types/errors.ts";
import type { NodeId } from "../types/ids.ts";
import { namesTimeline, type PeerReply, type PeerRequest } from "../types/peer_messages.ts";
import type { BootChecks } from "./boot_checks.ts";
import type { TrustEvent } from "./trust.ts";

export class Timelines {
  constructor(
    private readonly node: NodeContext,
    private readonly checks: BootChecks,
    private readonly driver: { on(event: TrustEvent): void },
  ) {}

  /**
   * Checks that a peer and this node are on the same side of every restore, and returns true if the
   * peer's request may be served as usual. Otherwise this method has already answered the request.
   * A `restore.check` always passes, because the restore itself needs that call.
   */
  admit(id: number, from: NodeId, request: PeerRequest): boolean {
    const { membership, out, recovery, removal, self } = this.node;
    const { method, timeline = 0 } = request;
    if (method === "restore.check" || from === self) return true;
    if (timeline > membership.timeline) {
      this.judge(timeline);
      this.checks.ask([from]);
    }
    if (this.isOwn(timeline)) return true;
    if (method === "boot.check" && recovery.restoring === null) {
      this.checks.answerOutsider(id, from, request);
    } else if (removal.isOut) removal.refuse(id);
    else if (method === "gossip.counts") out.respond(id, { status: "counts", ahead: null });
    else out.refuse(id, refusal("recovering", whyApart(from, self)));
    return false;
  }

  /**
   * Filters a reply to gossip or to a check of this node's disk, if a restore from snapshots
   * separates the peer from this node. Returns null if the reply must be ignored.
   */
  screen(from: NodeId, reply: PeerReply): PeerReply | null {
    if (!namesTimeline(reply)) return reply;
    const { membership, recovery, self } = this.node;
    const { timeline = 0 } = reply;
    if (this.isOwn(timeline)) return reply;
    if (timeline > membership.timeline) {
      this.judge(timeline);
      this.checks.ask([from]);
    }
    if (reply.status !== "boot") return null;
    if (timeline > membership.timeline) return reply;
    // This node must learn nothing from a peer that has missed a restore. But dropping the peer's
    // answer could cause a deadlock: this node would wait for that answer, and the peer would wait
    // for an owner with a complete disk before it sets its disk aside. So the answer is replaced
    // with that of an empty disk, which the peer normally gets next.
    return {
      status: "boot",
      remembered: null,
      life: reply.life,
      lifeStatus: recovery.isApart ? "recovering" : "unconfirmed",
      blank: true,
      neverComplete: recovery.holdings.neverComplete,
      membership: { parts: [partOfId(self)], state: { members: [], tokens: [], registers: [] } },
    };
  }

  private isOwn(timeline: number): boolean {
    const { membership, out, recovery } = this.node;
    return !recovery.isApart && !out.guard("other-timeline", timeline !== membership.timeline);
  }

  /**
   * Abandons this disk if it is not empty and has missed the restore from snapshots that `timeline`
   * names. Has no effect while the node waits for a restore.
   */
  judge(timeline: number): void {
    const { hasEmptyDisk, membership, out, self } = this.node;
    if (!out.guard("disk-abandoned", timeline > membership.era && !hasEmptyDisk)) return;
    const reason =
      `The cluster was restored from snapshots, and went on without this disk of ${self}`;
    this.driver.on({ kind: "abandoned", reason });
  }
}

export function whyApart(peer: NodeId, self: NodeId): string {
  return `${peer} and ${self} are on different sides of a restore`;
}
