/** Reconstructs, from a run's messages, the comparisons of Merkle trees that found a difference. */
import type { Range } from "../../dynamo/ring/ring.ts";
import type { PeerReply, PeerRequest } from "../../dynamo/types/peer_messages.ts";
import type { CopyFrame } from "./frame.ts";
import type { RecordedMessage } from "./recorder.ts";
import type { ValueNames } from "./value_names.ts";
import type { Timeline } from "./timeline.ts";

/**
 * One step down the trees: a node has found hashes that differ from its peer's, and asks for what
 * is below them.
 */
interface Descent {
  /** The level of the differing hashes in the tree: 0 for the root, and null for the leaves. */
  readonly level: number | null;
  readonly differing: readonly number[];
  /** The time at which the peer's answer arrived; infinite if none did. */
  answeredAt: number;
  /** The number of hashes in the answer: those of inner tree nodes, or those of a leaf's keys. */
  hashCount: number;
}

/** A record that one of the two comparing nodes sends to the other as a repair. */
interface RepairMessage
  extends
    Pick<RecordedMessage, "to" | "sentAt" | "endedAt" | "lost">,
    Pick<CopyFrame, "values" | "writes"> {
  readonly key: string;
}

/** Two nodes' comparison of their Merkle trees for one range. Times are in virtual µs. */
export interface Comparison {
  /**
   * The time at which the roots were found to differ. `endedAt` is when the comparison's last
   * message arrived.
   */
  readonly at: number;
  endedAt: number;
  /** True if the comparison ended early, because a message was lost or a request was refused. */
  hasFailed: boolean;
  /** The node that began the comparison, and then its peer. */
  readonly pair: readonly [string, string];
  /** Identifies the range boundaries within which the range is numbered: see `Ring.grid`. */
  readonly grid: string;
  readonly range: Range;
  readonly descents: Descent[];
  readonly crossings: RepairMessage[];
}

const COMPARISONS_MAX = 5_000;

export function comparisonsOf(timeline: Timeline): Comparison[] {
  const { recorder, valueNames } = timeline;
  const comparisons: Comparison[] = [];
  const ends = Map.groupBy(recorder.observations("anti-entropy"), ({ node }) => node);
  // Read repairs must be filtered out by their time, because they send the same message as a
  // comparison does.
  const readRepairs = new Set(
    recorder.observations("read-repair").map(({ node, at }) => `${node} ${at}`),
  );
  // Each node has at most one open comparison, because it compares one range at a time until it
  // reports the end of its exchange.
  const open = new Map<string, { comparison: Comparison; until: number }>();
  for (const message of recorder.messages) {
    const { from, to, about, content, sentAt: at } = message;
    const isReply = typeof about === "object";
    const request = (isReply ? about : content) as PeerRequest | null;
    const pair = isReply ? [to, from] as const : [from, to] as const;
    if (!isReply && request?.method === "tree.roots") open.delete(from);
    if (!isReply && request?.method === "tree.children" && request.level === 0) {
      if (comparisons.length === COMPARISONS_MAX) break;
      const { grid } = request;
      const range = timeline.ringWith(grid)?.range(request.range);
      open.delete(from);
      if (range === undefined) continue;
      const sent = { descents: [], crossings: [], hasFailed: false };
      const comparison = { at, endedAt: at, pair, grid, range, ...sent };
      comparisons.push(comparison);
      open.set(from, { comparison, until: ends.get(from)?.find((end) => end.at > at)?.at ?? at });
    }
    const { comparison, until = 0 } = open.get(pair[0]) ?? {};
    if (request === null || comparison?.pair[1] !== pair[1] || at > until) continue;
    if (readRepairs.has(`${from} ${at}`)) continue;
    const reply = isReply ? content as PeerReply : null;
    if (!add(comparison, message, request, reply, valueNames)) continue;
    comparison.endedAt = Math.max(comparison.endedAt, message.endedAt);
    comparison.hasFailed ||= message.lost !== null || reply?.status === "error";
  }
  return comparisons;
}

/**
 * Adds a message to the comparison, and returns true if it belongs there. The message is `request`,
 * or `reply` if that is not null.
 */
function add(
  { descents, crossings }: Comparison,
  { to, sentAt, endedAt, lost }: RecordedMessage,
  request: PeerRequest,
  reply: PeerReply | null,
  valueNames: ValueNames,
): boolean {
  const ask = (level: number | null, differing: readonly number[]): void => {
    descents.push({ level, differing, answeredAt: Infinity, hashCount: 0 });
  };
  const answer = (hashes: readonly unknown[]): void => {
    const asked = descents.at(-1);
    // A lost answer is ignored, and so is a duplicate, which finds its step answered already.
    if (lost !== null || asked?.answeredAt !== Infinity) return;
    asked.answeredAt = endedAt;
    asked.hashCount = hashes.length;
  };
  switch (request.method) {
    case "tree.children":
      if (reply === null) ask(request.level, request.nodes);
      else if (reply.status === "tree") answer(reply.children.flat());
      return true;
    case "tree.keys":
      if (reply === null) ask(null, request.leaves);
      else if (reply.status === "keys") answer(reply.keys);
      return true;
    case "replica.get":
    case "replica.put": {
      if (request.purpose !== "repair" || descents.at(-1)?.level !== null) return false;
      const content = reply ?? request;
      if (!("siblings" in content)) return true;
      const values = content.siblings.map(({ value }) => valueNames.nameOf(value));
      const writes = content.siblings.map(({ value }) => valueNames.writerOf(value));
      crossings.push({ key: request.key, to, sentAt, endedAt, lost, values, writes });
      return true;
    }
    default:
      return false;
  }
}
