/**
 * Finds state in a node's memory that grows with the time. It needs no list of what a node keeps,
 * so it also covers the collections that a later change adds.
 *
 * A collection may have an entry for each key on the disk, each range, each member and each recent
 * request, or be a window of a fixed length. A collection that gains an entry with each request,
 * round of gossip or deleted key soon has more than all of those together.
 */
import { usOf } from "../../faults/link_rules.ts";
import { collectionsOf } from "../collections.ts";
import type { RunRecord } from "../record/run_record.ts";
import type { History } from "../workload/history.ts";
import { runningOf } from "../world/running.ts";
import type { World } from "../world/world.ts";

/** A node forgets a request within this many of its timeouts, even a forwarded one. */
const RECENT_TIMEOUTS = 3;
/** The most entries that one request has in one collection, such as its calls or its deadlines. */
const ENTRIES_PER_REQUEST = 4;

/** Describes each collection of a running node that has more entries than it can need. */
export function oversizedState(world: World, history: History, record: RunRecord): string[] {
  const { now, knobs, machines } = world;
  const recent = history.operations.filter(({ startedAt, options }) =>
    startedAt + usOf(RECENT_TIMEOUTS * options.timeoutMs) >= now
  );
  const dropped = Math.min(knobs.formerActorsMax, record.copiesRemoved);
  const shared = ENTRIES_PER_REQUEST * recent.length + dropped + knobs.worksKept + machines.length;
  return runningOf(machines).flatMap(({ disk, replica }) => {
    const allowed = shared + disk.size + replica.ring.rangeCount + replica.config.phiWindow;
    return collectionsOf(replica).filter(({ size }) => size > allowed).map(({ where, size }) =>
      `${where} has ${size} entries, but the node's keys, ranges and requests explain only ${allowed}`
    );
  });
}
