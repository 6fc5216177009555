/**
 * The state of the live feed, which lists protocol events as sentences, newest first. It is bounded
 * and updates the page in batches, because a loaded cluster emits thousands of events a second and
 * a page shows dozens.
 */
import { signal } from "@preact/signals";
import { describeQuorum, describeShortfall } from "../../../components/plots/request_timing.ts";
import { describeDownCause } from "../../../lib/dynamo/gossip/down_cause.ts";
import type { ProtocolEvent } from "../../../contract/api.ts";
import { formatMs, plural } from "../../../lib/text/format.ts";

/**
 * The most entries in the feed. A join in a small cluster emits 100 to 200 events, and its start
 * should still show.
 */
export const FEED_MAX = 300;

export const FEED_KINDS = [
  {
    kind: "request",
    label: "requests",
    why: "a get, put or delete was answered, and by which nodes",
  },
  {
    kind: "routing",
    label: "forwards",
    why: "a node forwarded a request to an owner of the key",
  },
  {
    kind: "hint",
    label: "hints",
    why: "a node keeps a write for one that is down, and delivers it later",
  },
  {
    kind: "repair",
    label: "repairs",
    why: "read repair, and comparisons of Merkle trees that find a difference",
  },
  { kind: "conflict", label: "siblings", why: "a key has several concurrent versions" },
  {
    kind: "node",
    label: "nodes",
    why: "a node believes another one is down or up, or finds that its own disk was replaced",
  },
  {
    kind: "membership",
    label: "membership",
    why: "a node joins, leaves or is removed, and ranges of keys change owners",
  },
  {
    kind: "trouble",
    label: "trouble",
    why: "nodes that do not answer, failed calls, failed requests, disk errors",
  },
] as const;

type FeedKind = typeof FEED_KINDS[number]["kind"];

export interface FeedEntry {
  /** A number that increases with each entry, and serves as its key in rendering. */
  readonly serial: number;
  readonly at: number;
  readonly node: string;
  readonly kind: FeedKind;
  readonly text: string;
  readonly event: ProtocolEvent;
  /**
   * The other nodes that reported the same peer as down or up soon afterwards, and share this
   * entry.
   */
  readonly others: readonly string[];
}

/**
 * The kinds of events that are rate-limited, because a loaded cluster emits more than anybody can
 * read. The feed accepts a burst of `BURST_MAX` of each kind, then `SAMPLE_MAX` for each flush, so
 * that rare events stay visible.
 */
const SAMPLED = FEED_KINDS.map(({ kind }) => kind).filter((kind) => kind !== "node");
export const BURST_MAX = 12;
export const SAMPLE_MAX = 3;
/**
 * The feed lists a repeated failure only once in this period. A dead node is called several times a
 * second.
 */
const SAME_FAILURE_MS = 10_000;

export class FeedModel {
  readonly entries = signal<readonly FeedEntry[]>([]);
  /**
   * The number of events that were never shown, because there were too many, or because they
   * repeated a failure.
   */
  readonly dropped = signal(0);
  /**
   * The number of Merkle tree comparisons that found no difference. They are only counted, or they
   * would flood the feed.
   */
  readonly idle = signal(0);
  /** The total time for which the page had no stream, and so missed all events. */
  readonly missedMs = signal(0);
  readonly paused = signal(false);
  readonly hidden = signal<ReadonlySet<FeedKind>>(new Set());
  #pending: FeedEntry[] = [];
  #pendingDropped = 0;
  #pendingIdle = 0;
  #serial = 0;
  /** For each rate-limited kind, how many more events the feed accepts before the next flush. */
  readonly #room = new Map<FeedKind, number>(SAMPLED.map((kind) => [kind, BURST_MAX]));
  /**
   * When the feed last listed a failure, by `[caller, peer, reason]`. The key `[caller, peer]`
   * holds when the caller declared the peer down.
   */
  readonly #failures = new Map<string, number>();

  add(event: ProtocolEvent): void {
    if (event.type === "anti-entropy" && event.rangesDiffering === 0) {
      this.#pendingIdle++;
      return;
    }
    if (event.type === "node-down") {
      this.#failures.set(JSON.stringify([event.node, event.peer]), event.at);
    }
    if (event.type === "call-failed" && this.#hasFailure(event)) {
      this.#pendingDropped++;
      return;
    }
    const { kind, text } = describe(event);
    const room = this.#room.get(kind);
    // A change of a member's status is exempt from the rate limit, so that it shows among the
    // hundreds of events about its ranges.
    if (room !== undefined && event.type !== "member") {
      if (room === 0) {
        this.#pendingDropped++;
        return;
      }
      this.#room.set(kind, room - 1);
    }
    this.#pending.push({
      serial: ++this.#serial,
      at: event.at,
      node: event.node,
      kind,
      text,
      event,
      others: [],
    });
    if (this.#pending.length > FEED_MAX) {
      this.#pending.shift();
      this.#pendingDropped++;
    }
  }

  #hasFailure({ node, at, to, reason }: Extract<ProtocolEvent, { type: "call-failed" }>): boolean {
    const failure = JSON.stringify([node, to, reason]);
    const isRecent = (key: string) => at < (this.#failures.get(key) ?? -Infinity) + SAME_FAILURE_MS;
    if (isRecent(failure) || isRecent(JSON.stringify([node, to]))) return true;
    if (this.#failures.size >= FEED_MAX) this.#failures.clear();
    this.#failures.set(failure, at);
    return false;
  }

  addDropped(count: number): void {
    this.#pendingDropped += count;
  }

  /**
   * Shows the events that arrived since the last flush, unless the feed is paused, and refills the
   * rate limits.
   */
  flush(): void {
    for (const [kind, room] of this.#room) {
      this.#room.set(kind, Math.min(BURST_MAX, room + SAMPLE_MAX));
    }
    if (this.paused.value) return;
    if (this.#pending.length > 0) {
      this.entries.value = this.#pending.reduce(withEntry, this.entries.value).slice(0, FEED_MAX);
      this.#pending = [];
    }
    this.idle.value += this.#pendingIdle;
    this.#pendingIdle = 0;
    this.dropped.value += this.#pendingDropped;
    this.#pendingDropped = 0;
  }

  togglePause(): void {
    this.paused.value = !this.paused.value;
    this.flush();
  }

  toggleKind(kind: FeedKind): void {
    const hidden = new Set(this.hidden.value);
    if (!hidden.delete(kind)) hidden.add(kind);
    this.hidden.value = hidden;
  }

  clear(): void {
    this.#failures.clear();
    this.entries.value = [];
    this.dropped.value = 0;
    this.idle.value = 0;
    this.missedMs.value = 0;
    this.#pendingIdle = 0;
    this.#pending = [];
    this.#pendingDropped = 0;
  }
}

/**
 * Adds an entry to the feed. Every node reports that a peer is down or up, so such reports merge
 * into one entry.
 */
function withEntry(entries: readonly FeedEntry[], entry: FeedEntry): readonly FeedEntry[] {
  const peer = peerJudged(entry);
  const last = peer === null ? undefined : entries.find((other) => peerJudged(other) === peer);
  const isSame = last?.event.type === entry.event.type && entry.at < last.at + SAME_FAILURE_MS &&
    ![last.node, ...last.others].includes(entry.node);
  if (!isSame) return [entry, ...entries];
  return entries.with(entries.indexOf(last), { ...last, others: [...last.others, entry.node] });
}

function peerJudged({ event }: FeedEntry): string | null {
  return event.type === "node-down" || event.type === "node-up" ? event.peer : null;
}

/** Describes an event in a sentence. An event of an unknown type is shown by its type's name. */
export function describe(event: ProtocolEvent): { kind: FeedKind; text: string } {
  switch (event.type) {
    case "request":
      return describeRequest(event);
    case "forward":
      return {
        kind: "routing",
        text: `forwarded ${event.key} to ${event.to}, one of its owners`,
      };
    case "read-repair":
      return { kind: "repair", text: `read repair: sent ${event.to} the newer ${event.key}` };
    case "siblings":
      return { kind: "conflict", text: `${event.key} has ${plural(event.count, "sibling")}` };
    case "silent":
      return {
        kind: "trouble",
        text: `skipped ${event.peer} for ${event.key}: no answer in time`,
      };
    case "call-failed":
      return { kind: "trouble", text: `${event.method} to ${event.to} failed: ${event.reason}` };
    case "storage-failed":
      return { kind: "trouble", text: `storage failed for ${event.key}: ${event.reason}` };
    case "recovered":
      return event.isLost === true
        ? {
          kind: "trouble",
          text: `gave up ${event.key}, which was damaged on its disk: no other node has a copy`,
        }
        : { kind: "repair", text: `repaired ${event.key}, which was damaged on its disk` };
    case "hint-stored":
      return {
        kind: "hint",
        text: `keeps a hint: ${event.key} for ${event.for}, until ${event.for} is back`,
      };
    case "hint-delivered":
      return {
        kind: "hint",
        text: event.to === event.for
          ? `hinted handoff: delivered ${event.key} to ${event.for}, which is back`
          : `hinted handoff: delivered ${event.key}, kept for ${event.for}, to ${event.to}`,
      };
    case "anti-entropy":
      return { kind: "repair", text: describeExchange(event) };
    case "node-down":
      return {
        kind: "node",
        text: `believes ${event.peer} is down: ${describeDownCause(event.cause, event.phi)}`,
      };
    case "node-up":
      return { kind: "node", text: `believes ${event.peer} is up` };
    case "recovering":
      return { kind: "node", text: RECOVERY_CAUSES[event.cause] };
    case "old-directory":
      return {
        kind: "node",
        text: "runs on a directory with which it was removed: start it with an empty one",
      };
    case "disk-outdated":
      return {
        kind: "node",
        text: "runs on a backup from before the last reaping: " +
          (event.refillable ? "it is set aside and refilled" : "no other owner can refill it"),
      };
    case "dot-reused":
      return { kind: "node", text: `holds two versions of '${event.key}' under one dot` };
    case "reverted":
      return { kind: "node", text: "was put back to a snapshot with its memory, and starts again" };
    case "caught-up":
      return { kind: "node", text: "has recovered: it has all that the other owners hold" };
    case "loss-accepted":
      return {
        kind: "node",
        text: `gave up the missing keys of ${plural(event.ranges, "range")}`,
      };
    case "boot-checked":
      return {
        kind: "node",
        text: event.heard.length === 0
          ? "started; no peer has answered yet"
          : `started; heard from ${event.heard.join(", ")}`,
      };
    case "member":
      return {
        kind: "membership",
        text: `learned: ${event.member} ${MEMBER_STATUSES[event.memberStatus]}`,
      };
    case "range-taken": {
      const copied = `${plural(event.keys, "key")} in ${formatMs(event.tookUs / 1000)}`;
      return {
        kind: "membership",
        text: `took over range ${event.range}${fromNode(event)}: ${copied}`,
      };
    }
    case "range-moved":
      return { kind: "membership", text: describeMove(event) };
    case "reaped":
      return { kind: "repair", text: `removed the tombstone of ${event.key}` };
    default:
      return { kind: "node", text: (event as { type: string }).type };
  }
}

/**
 * The feed's texts for a recovering node. Until it has recovered, its answer that a key is absent
 * proves nothing.
 */
const RECOVERY_CAUSES = {
  replaced: "has a new, empty disk; its answers do not count for reads until it has recovered",
  restored:
    "has an older copy of its disk; its answers do not count for reads until it has recovered",
} as const;

const MEMBER_STATUSES = {
  member: "is a member",
  leaving: "is leaving",
  left: "has left",
  removed: "was removed",
} as const;

function fromNode({ from }: { readonly from: string | null }): string {
  return from === null ? "" : ` from ${from}`;
}

function describeMove(event: Extract<ProtocolEvent, { type: "range-moved" }>): string {
  const { range, from, to } = event;
  if (from === null && to === null) return `range ${range}: the order of its owners changed`;
  if (to === null) return `range ${range}: ${from} no longer owns it`;
  return from === null ? `range ${range}: new owner ${to}` : `range ${range}: ${from} → ${to}`;
}

function describeExchange(event: Extract<ProtocolEvent, { type: "anti-entropy" }>): string {
  const { peer, ranges, rangesDiffering, keysRepaired, tookUs } = event;
  const found = `${plural(rangesDiffering, "difference")}, ${plural(keysRepaired, "key")} repaired`;
  return `compared ${plural(ranges, "range")} with ${peer}: ${found}, ${formatMs(tookUs / 1000)}`;
}

function describeRequest(
  event: Extract<ProtocolEvent, { type: "request" }>,
): { kind: FeedKind; text: string } {
  const answered = event.replicas.filter((replica) => replica.outcome === "answered");
  const took = formatMs(event.tookUs / 1000);
  const quorum = describeQuorum(event);
  const nodes = answered.map((replica) => replica.node).join(", ");
  switch (event.outcome) {
    case "ok":
      return {
        kind: "request",
        text: `${event.method} ${event.key}: ok in ${took}, ${quorum}, ${nodes} answered`,
      };
    case "absent":
      return { kind: "request", text: `${event.method} ${event.key}: no such key, ${took}` };
    case "range-lost":
      return {
        kind: "trouble",
        text: `${event.method} ${event.key}: no value found, and disks are missing, ${took}`,
      };
    default: {
      const answers = `${quorum}, ${describeShortfall(event, answered.length)}`;
      return {
        kind: "trouble",
        text: `${event.method} ${event.key}: ${event.outcome} after ${took}, ${answers}`,
      };
    }
  }
}
