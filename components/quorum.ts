/**
 * Explains a choice of N, R and W to a person who has not read the paper (SOSP 2007, sections 4.5 and
 * 6: N, R, W "impact object availability, durability and consistency").
 */
import { plural } from "../lib/text/format.ts";

interface QuorumMeaning {
  /** True if every read quorum overlaps every write quorum. */
  readonly overlapping: boolean;
  readonly rule: string;
  readonly meaning: string;
  readonly failures: string;
}

/**
 * Explains N, R and W. Returns null unless they are integers with 1 ≤ R, W ≤ N. If the cluster has
 * fewer than N nodes, a key has one replica on each node, and the overlap is judged by that number.
 */
export function explainQuorum(
  n: number,
  r: number,
  w: number,
  nodes = Infinity,
): QuorumMeaning | null {
  if (![n, r, w].every((x) => Number.isInteger(x) && x >= 1) || r > n || w > n) return null;
  const replicas = Math.min(n, Math.max(1, nodes));
  const overlapping = r + w > replicas;
  const bound = replicas === n ? `N = ${n}` : `${replicas}, the owners on ${replicas} nodes`;
  const spareForReads = spare(replicas - r);
  const spareForWrites = spare(replicas - w);
  const consequence = nodes > n ? "stand-ins are needed" : "requests fail";
  return {
    overlapping,
    rule: `R + W = ${r + w} ${overlapping ? ">" : "≤"} ${bound}`,
    meaning: overlapping
      ? "Every read has an answer from a node that stored the last acknowledged write, as long as the key’s owners are up."
      : "A read can miss the last acknowledged write for a while: faster, but sometimes stale.",
    failures: `Of a key’s ${plural(replicas, "owner")}, ${spareForReads} can be down for ` +
      `reads and ${spareForWrites} for writes before ${consequence}.`,
  };
}

function spare(count: number): string {
  return count <= 0 ? "none" : String(count);
}
