/**
 * Summarises what the running nodes believe about a node. Failure detection is local, so they can
 * disagree.
 */
import { describeDownCause, type DownCause } from "../../lib/dynamo/gossip/down_cause.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import { formatCount, listed, plural, wordFor } from "../../lib/text/format.ts";
import type { NodeView } from "../api.ts";

export interface Suspicion {
  /** The highest phi that another node reports for this node, or null if none reports one. */
  readonly phi: number | null;
  /** The nodes that believe that this node is down. */
  readonly downBy: readonly NodeId[];
  /** The distinct reasons for which other nodes believe that this node is down. */
  readonly causes: readonly DownCause[];
  /** The number of other nodes that have reported on this node. */
  readonly reports: number;
}

export function suspicionOf(nodes: readonly NodeView[], id: NodeId): Suspicion {
  let phi: number | null = null;
  const downBy: NodeId[] = [];
  const causes = new Set<DownCause>();
  let reports = 0;
  for (const { id: other, state, status } of nodes) {
    // Only running nodes count, because the last report of a killed or paused node is out of date.
    const report = other === id || state !== "running" ? undefined : status?.peers[id];
    if (report === undefined) continue;
    reports++;
    if (!report.up) downBy.push(other);
    if (report.cause !== null) causes.add(report.cause);
    if (report.phi !== null) phi = Math.max(phi ?? 0, report.phi);
  }
  return { phi, downBy, causes: [...causes], reports };
}

/**
 * Returns a text such as "n1 and n2 believe it is down (a call was refused)", or null if no node
 * does.
 */
export function describeSuspicion({ phi, downBy, causes, reports }: Suspicion): string | null {
  if (downBy.length === 0) return null;
  const who = downBy.length === reports && reports > 2
    ? `all ${reports} other nodes believe`
    : `${listed(downBy)} ${wordFor(downBy.length, "believes", "believe")}`;
  const why = causes.map((cause) => describeDownCause(cause, phi)).join("; ");
  return `${who} it is down${why === "" ? "" : ` (${why})`}`;
}

/**
 * Describes a node's hints, as in "12 hints: 10 for n3 and 2 for n4". Returns null if there are
 * none.
 */
export function describeHints(hints: Readonly<Record<NodeId, number>>): string | null {
  const held = Object.entries(hints).filter(([, count]) => count > 0);
  if (held.length === 0) return null;
  const total = held.reduce((sum, [, count]) => sum + count, 0);
  const targets = listed(held.map(([id, count]) => `${formatCount(count)} for ${id}`));
  return plural(total, "hint") + (held.length === 1 ? ` for ${held[0]?.[0]}` : `: ${targets}`);
}

export function hintsHeld(hints: Readonly<Record<NodeId, number>>): number {
  return Object.values(hints).reduce((sum, count) => sum + count, 0);
}
