/**
 * Keeps a restored cluster apart from the run that was abandoned. A disk of that run has records, members,
 * registers and doubts that never came about here, and versions cannot tell them from news.
 *
 * A *timeline* is named by the era with which a restore began (`restore.ts`); it is 0 before the first.
 * `Outbox` adds it to every request, and to the replies with which an exchange of views begins. Nothing is
 * learned from an earlier timeline. A disk that hears of a later one is outdated, unless it is empty.
 * Then it gets the timeline with the answer to a boot check.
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

  /** Whether the peer's request may be served as usual. If not, it has its answer. */
  admit(id: number, from: NodeId, request: PeerRequest): boolean {
    const { membership, out, recovery, removal, self } = this.node;
    const { method, timeline = 0 } = request;
    if (method === "restore.check" || from === self) return true;
    if (timeline > membership.timeline) {
      this.judge(timeline);
      this.checks.ask([from]);
    }
    if (timeline === membership.timeline && !recovery.isApart) return true;
    if (method === "boot.check" && recovery.restoring === null) {
      this.checks.answerOutsider(id, from, request);
    } else if (removal.isOut) removal.refuse(id);
    else if (method === "gossip.counts") out.respond(id, { status: "counts", ahead: null });
    else out.refuse(id, refusal("recovering", whyApart(from, self)));
    return false;
  }

  /** What counts of the peer's reply; null if nothing does. */
  screen(from: NodeId, reply: PeerReply): PeerReply | null {
    if (!namesTimeline(reply)) return reply;
    const { membership, recovery, self } = this.node;
    const { timeline = 0 } = reply;
    if (timeline === membership.timeline && !recovery.isApart) return reply;
    if (timeline > membership.timeline) {
      this.judge(timeline);
      this.checks.ask([from]);
    }
    if (reply.status !== "boot") return null;
    if (timeline > membership.timeline) return reply;
    // The peer counts as the empty disk that it is about to get, or the two could wait for each other.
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

  /** A peer serves on this timeline. */
  judge(timeline: number): void {
    const { hasEmptyDisk, membership, self } = this.node;
    if (timeline <= membership.era || hasEmptyDisk) return;
    const reason =
      `The cluster was restored from snapshots, and went on without this disk of ${self}`;
    this.driver.on({ kind: "abandoned", reason });
  }
}

export function whyApart(peer: NodeId, self: NodeId): string {
  return `${peer} and ${self} are on different sides of a restore`;
}
