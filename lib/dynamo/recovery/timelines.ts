/**
 * Keeps a restored cluster apart from disks of the run that the restore has abandoned. Version
 * numbers cannot do that:
 *
 * 1. All disks are backed up on Monday. On Tuesday n4 joins, and takes over some ranges.
 * 2. n1 to n3 are restored to Monday, while n4 keeps its disk.
 * 3. n4's registers have higher epochs, so gossip would spread Tuesday's owners as news.
 *
 * So each restore begins a *timeline*, named by its era (`restore.ts`); the timeline is 0 before
 * the first restore. `Outbox` adds the timeline to every request, and to the replies that begin an
 * exchange of views. A node learns nothing from an earlier timeline. A disk that hears of a later
 * one is outdated, unless it is empty: then it adopts the timeline from a boot check's answer.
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

  /** True if the request may be served as usual. Otherwise this method has already answered it. */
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

  /** The part of a peer's reply that this node may use; null if the reply must be ignored. */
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
    // Nothing may be learned from this peer. But dropping its answer could deadlock: this node
    // would wait for the peer's answer, and the peer for a settled owner before its disk is set
    // aside. So the answer is replaced with that of the empty disk which the peer is about to get.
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

  /** Abandons this disk if it is not empty and a peer's timeline began after the disk's era. */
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
