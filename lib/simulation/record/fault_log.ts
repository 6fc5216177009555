/**
 * Logs what the simulator did to nodes, and which calls it delivered. The log ignores the news
 * in messages, so a node with a bug cannot influence it. `budget/news.ts` reads the log.
 */
import { copyFields } from "../../copy_fields.ts";
import type { Interval } from "../../dynamo/ring/ownership.ts";
import type { Effect, Event } from "../../dynamo/types/events.ts";
import type { NodeId } from "../../dynamo/types/ids.ts";
import { usOf } from "../../faults/link_rules.ts";

type Message = "ask" | "answer" | "round" | "notice" | "listing";

export interface LogEntry {
  /**
   * What happened to `node`:
   *
   * - `start`: its process started.
   * - `swap`: it got another disk.
   * - `revert`: in the swap of the same moment, its process went back with the disk, and runs on.
   * - `reboot`: it runs a reverted process, has noticed that its disk is old, and starts again.
   * - `removal`, `join`: `peer` was ordered to remove it, or has admitted it.
   * - `ask`: it sent `peer` a boot check.
   * - `answer`: `peer` answered its boot check in time.
   * - `quiet`: it has stopped waiting for first answers to its boot checks.
   * - `round`: `peer` answered its gossip in time.
   * - `notice`: `peer` sent it news of the membership.
   * - `listing`: it asked `peer` for the keys of a range.
   */
  readonly kind: "start" | "swap" | "revert" | "reboot" | "removal" | "join" | "quiet" | Message;
  readonly node: NodeId;
  readonly at: number;
  readonly peer?: NodeId;
  /**
   * For a swap to an older copy of the disk, the time at which that copy was made. For a call, the
   * time of the caller's last start or store before it.
   */
  readonly diskAt?: number | undefined;
  /** For a listing, the range whose keys were asked for. */
  readonly range?: Interval;
}

const KINDS: Partial<Record<string, Message>> = {
  "boot.check": "answer",
  "gossip": "round",
  "gossip.counts": "round",
  "membership": "notice",
};

export class FaultLog {
  readonly entries: LogEntry[] = [];
  /** For each node, the time at which its disk last committed a record. */
  readonly committedAt = new Map<NodeId, number>();
  /**
   * For each node, the time of its last start, or of its last commit that was reported as
   * successful.
   */
  private readonly changedAt = new Map<NodeId, number>();
  /**
   * For each node, what `changedAt` was at its start or when it last began a round of gossip.
   * Further calls of that round, however late, tell the count of writes of that moment.
   */
  private readonly gossipedAt = new Map<NodeId, number | undefined>();
  /**
   * Each node's unanswered boot checks, gossip calls and membership notices. In these entries, `at`
   * is the time at which the call times out.
   */
  private readonly calls = new Map<NodeId, readonly (LogEntry & { id: number })[]>();

  clone(): FaultLog {
    return copyFields<FaultLog>(this, new FaultLog());
  }

  onCall(node: NodeId, call: Effect & { kind: "call" }, now: number): void {
    const { id, to: peer, request, timeoutMs } = call;
    if (request.method === "range.keys") {
      const range = { start: request.start, end: request.end };
      this.entries.push({ kind: "listing", node, peer, range, at: now });
    }
    const kind = KINDS[request.method];
    if (kind === undefined) return;
    const open = this.calls.get(node)?.filter(({ at }) => at >= now) ?? [];
    if (kind === "answer") this.entries.push({ kind: "ask", node, peer, at: now });
    if (request.method === "gossip.counts") this.gossipedAt.set(node, this.changedAt.get(node));
    const diskAt = (kind === "round" ? this.gossipedAt : this.changedAt).get(node);
    this.calls.set(node, [...open, { kind, id, node, peer, diskAt, at: now + usOf(timeoutMs) }]);
  }

  onReverted(node: NodeId, at: number): void {
    this.calls.delete(node);
    this.entries.push({ kind: "revert", node, at });
  }

  onDelivered(node: NodeId, event: Event, at: number): void {
    if (event.kind === "start") {
      this.calls.delete(node);
      this.changedAt.set(node, at);
      this.gossipedAt.set(node, at);
      this.entries.push({ kind: "start", node, at });
    } else if (event.kind === "stored" && this.committedAt.get(node) === at) {
      this.changedAt.set(node, at);
    } else if (event.kind === "peer" && event.request.method === "membership") {
      // A notice that arrives after its timeout is not logged, because its news may be out of date.
      const sent = this.calls.get(event.from)?.findLast(({ kind, peer }) =>
        kind === "notice" && peer === node
      );
      if (sent && at <= sent.at) this.entries.push({ kind: "notice", node, peer: event.from, at });
    } else if (event.kind === "reply" || event.kind === "call-failed") {
      const call = this.calls.get(node)?.find(({ id }) => id === event.id);
      if (call === undefined || call.kind === "notice") return;
      const open = this.calls.get(node)?.filter((each) => each !== call) ?? [];
      this.calls.set(node, open);
      const isAnswered = event.kind === "reply" && event.reply.status !== "error" && at <= call.at;
      if (isAnswered) this.entries.push({ ...call, at });
      const isQuiet = call.kind === "answer" && open.every((each) => !this.isAwaited(each));
      if (isQuiet) this.entries.push({ kind: "quiet", node, at });
    }
  }

  /**
   * True if the call is a boot check to a peer that has answered no boot check since the node's
   * start.
   */
  private isAwaited({ kind, node, peer }: LogEntry): boolean {
    if (kind !== "answer") return false;
    const startOrAnswer = this.entries.findLast((each) =>
      each.node === node &&
      (each.kind === "start" || (each.kind === "answer" && each.peer === peer))
    );
    return startOrAnswer?.kind === "start";
  }
}
