/** The comparisons of Merkle trees that found a difference, read from a run's messages. */
import type { PeerReply, PeerRequest } from "../../dynamo/types/peer_messages.ts";
import type { RecordedMessage, Recorder } from "./recorder.ts";

/** The node has found that these hashes differ from its peer's, and asks for what is below them. */
interface Descent {
  readonly at: number;
  /** 0 is the root; null is the level of the leaves. */
  readonly level: number | null;
  readonly differing: readonly number[];
}

/** A record that goes from one of the two to the other. */
interface Crossing extends Pick<RecordedMessage, "to" | "sentAt" | "endedAt" | "lost"> {
  readonly key: string;
}

/** Of one range. Times are in virtual µs. */
export interface Comparison {
  /** When the roots were found to differ, and when its last message arrived. */
  readonly at: number;
  endedAt: number;
  /** The node that asks, and its peer. */
  readonly pair: readonly [string, string];
  /** The range has its number on this grid: see `Ring.grid`. */
  readonly grid: string;
  readonly range: number;
  readonly descents: Descent[];
  /** The hashes that have arrived: the root's, those of inner nodes, and those of a leaf's keys. */
  readonly hashes: { readonly at: number; readonly count: number }[];
  readonly crossings: Crossing[];
}

const COMPARISONS_MAX = 5_000;

export function comparisonsOf(recorder: Recorder): Comparison[] {
  const comparisons: Comparison[] = [];
  const ends = Map.groupBy(recorder.observations("anti-entropy"), ({ node }) => node);
  // A read repair sends the same message as a comparison does.
  const readRepairs = new Set(
    recorder.observations("read-repair").map(({ node, at }) => `${node} ${at}`),
  );
  // A node compares one range at a time, until it reports the end of its exchange.
  const open = new Map<string, { comparison: Comparison; until: number }>();
  for (const message of recorder.messages) {
    const { from, to, about, content, sentAt: at } = message;
    const isReply = typeof about === "object";
    const request = (isReply ? about : content) as PeerRequest | null;
    const pair = isReply ? [to, from] as const : [from, to] as const;
    if (!isReply && request?.method === "tree.roots") open.delete(from);
    if (!isReply && request?.method === "tree.children" && request.level === 0) {
      if (comparisons.length === COMPARISONS_MAX) break;
      const { grid, range } = request;
      const sent = { descents: [], hashes: [{ at, count: 1 }], crossings: [] };
      const comparison = { at, endedAt: at, pair, grid, range, ...sent };
      comparisons.push(comparison);
      open.set(from, { comparison, until: ends.get(from)?.find((end) => end.at > at)?.at ?? at });
    }
    const { comparison, until = 0 } = open.get(pair[0]) ?? {};
    if (request === null || comparison?.pair[1] !== pair[1] || at > until) continue;
    if (readRepairs.has(`${from} ${at}`)) continue;
    if (add(comparison, message, request, isReply ? content as PeerReply : null)) {
      comparison.endedAt = Math.max(comparison.endedAt, message.endedAt);
    }
  }
  return comparisons;
}

/** Returns whether the message is part of the comparison. It is the request, or the reply to it. */
function add(
  { descents, hashes, crossings }: Comparison,
  { to, sentAt, endedAt, lost }: RecordedMessage,
  request: PeerRequest,
  reply: PeerReply | null,
): boolean {
  const arrive = ({ length }: readonly unknown[]) =>
    hashes.push({ at: endedAt, count: lost === null ? length : 0 });
  switch (request.method) {
    case "tree.children":
      if (reply === null) {
        descents.push({ at: sentAt, level: request.level, differing: request.nodes });
      } else if (reply.status === "tree") arrive(reply.children.flat());
      return true;
    case "tree.keys":
      if (reply === null) descents.push({ at: sentAt, level: null, differing: request.leaves });
      else if (reply.status === "keys") arrive(reply.keys);
      return true;
    case "replica.get":
    case "replica.put": {
      if (request.purpose !== "repair" || descents.at(-1)?.level !== null) return false;
      const hasRecord = reply === null ? "siblings" in request : reply.status === "record";
      if (hasRecord) crossings.push({ key: request.key, to, sentAt, endedAt, lost });
      return true;
    }
    default:
      return false;
  }
}
