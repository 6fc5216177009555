/** What the simulator did to nodes, and which calls it delivered. It notes nothing that a node has said. */
import { copyFields } from "../../copy_fields.ts";
import type { Effect, Event } from "../../dynamo/types/events.ts";
import type { NodeId } from "../../dynamo/types/ids.ts";
import { usOf } from "../../faults/link_rules.ts";

type Message = "ask" | "answer" | "round" | "notice" | "listing";

export interface Entry {
  /**
   * `swap`: the node got another disk. `removal`, `join`: `peer` was ordered to remove or admit it.
   * `ask`: it sent `peer` a boot check. `quiet`: it awaits no first answer any more. `answer`, `round`:
   * `peer` answered that check, or its gossip, in time. `notice`: `peer` sent it news of the membership.
   * `listing`: it asked `peer` for the keys of a range.
   */
  readonly kind: "start" | "swap" | "removal" | "join" | "quiet" | Message;
  readonly node: NodeId;
  readonly at: number;
  readonly peer?: NodeId;
  /** For a swap to an earlier disk, when that was copied. For a call, the caller's last start or store. */
  readonly diskAt?: number | undefined;
}

const KINDS: Partial<Record<string, Message>> = {
  "boot.check": "answer",
  "gossip": "round",
  "gossip.counts": "round",
  "membership": "notice",
};

export class FaultLog {
  readonly entries: Entry[] = [];
  /** When each disk last took a record, and when it last did so without reporting a failure. */
  readonly committedAt = new Map<NodeId, number>();
  private readonly changedAt = new Map<NodeId, number>();
  /** Each node's open calls. The time of these entries is that of the timeout. */
  private readonly calls = new Map<NodeId, readonly (Entry & { id: number })[]>();

  clone(): FaultLog {
    return copyFields<FaultLog>(this, new FaultLog());
  }

  onCall(node: NodeId, call: Effect & { kind: "call" }, now: number): void {
    const { id, to: peer, request: { method }, timeoutMs } = call;
    if (method === "range.keys") this.entries.push({ kind: "listing", node, peer, at: now });
    const kind = KINDS[method];
    if (kind === undefined) return;
    const open = this.calls.get(node)?.filter(({ at }) => at >= now) ?? [];
    if (kind === "answer") this.entries.push({ kind: "ask", node, peer, at: now });
    const diskAt = this.changedAt.get(node);
    this.calls.set(node, [...open, { kind, id, node, peer, diskAt, at: now + usOf(timeoutMs) }]);
  }

  onDelivered(node: NodeId, event: Event, at: number): void {
    if (event.kind === "start") {
      this.calls.delete(node);
      this.changedAt.set(node, at);
      this.entries.push({ kind: "start", node, at });
    } else if (event.kind === "stored" && this.committedAt.get(node) === at) {
      this.changedAt.set(node, at);
    } else if (event.kind === "peer" && event.request.method === "membership") {
      // A notice that was held up has only old news.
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

  /** Whether the call is a boot check of a peer that has answered none since the node's start. */
  private isAwaited({ kind, node, peer }: Entry): boolean {
    return kind === "answer" &&
      this.entries.findLast((each) =>
          each.node === node &&
          (each.kind === "start" || (each.kind === kind && each.peer === peer))
        )?.kind === "start";
  }
}
