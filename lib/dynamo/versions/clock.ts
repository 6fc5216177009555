/**
 * A clock says which writes of a key have been seen.
 *
 * A clock is a list of entries (actor, counter), with at most one entry for each actor. The entries
 * are sorted by actor, so equal clocks have equal JSON, whatever the order in which writes arrived.
 *
 * An entry (a, n) promises that *all* of actor a's writes from 1 to n were seen. That promise lets
 * one counter stand for many writes. To keep the promise, nodes always send all siblings of a key
 * together: see "Versions" in docs/design.md.
 *
 * DeCandia et al., SOSP 2007, section 4.4; Preguiça et al., "Dotted Version Vectors", 2012.
 */

import { compareText } from "../util/compare.ts";

/**
 * The name under which a coordinator numbers its writes. The name consists of the node's id,
 * directory id, incarnation, boot number and a counter: see `Actors`.
 */
export type Actor = string;

/**
 * Names one write of a key: the n-th that the actor made to that key. Counters start at 1. In
 * `vector-clock` mode, an actor may repeat a dot after its clock entry was truncated away.
 */
export type Dot = readonly [actor: Actor, counter: number];

/**
 * A clock entry. Only `vector-clock` mode sets `stampUs`: the time of the actor's last write,
 * raised above the stamps of all entries that this write had seen.
 */
export type ClockEntry = readonly [actor: Actor, counter: number, stampUs?: number];

/** A list of entries that is sorted by actor, with at most one entry for each actor. */
export type Clock = readonly ClockEntry[];

export const EMPTY_CLOCK: Clock = [];

/** Returns the actor's counter in the clock, or 0 if the clock has no entry for the actor. */
export function counterOf(clock: Clock, actor: Actor): number {
  for (const entry of clock) {
    if (entry[0] === actor) return entry[1];
  }
  return 0;
}

/** True if the clock has seen the write that the dot names. */
export function covers(clock: Clock, dot: Dot): boolean {
  return counterOf(clock, dot[0]) >= dot[1];
}

/** Merges two clocks by taking the higher counter of each actor. */
export function mergeClocks(a: Clock, b: Clock): Clock {
  if (a.length === 0) return b;
  if (b.length === 0) return a;
  const merged: ClockEntry[] = [];
  let i = 0;
  let j = 0;
  while (i < a.length || j < b.length) {
    const left = a[i];
    const right = b[j];
    if (right === undefined || (left !== undefined && left[0] < right[0])) {
      merged.push(left as ClockEntry);
      i++;
    } else if (left === undefined || right[0] < left[0]) {
      merged.push(right);
      j++;
    } else {
      merged.push(laterEntry(left, right));
      i++;
      j++;
    }
  }
  return merged;
}

function laterEntry(a: ClockEntry, b: ClockEntry): ClockEntry {
  const order = a[1] - b[1] || stampOf(a) - stampOf(b);
  return order >= 0 ? a : b;
}

const stampOf = ([, , stampUs]: ClockEntry) => stampUs ?? 0;

/** Returns the clock with `entry` merged in. An actor's counter is never lowered. */
export function withEntry(clock: Clock, entry: ClockEntry): Clock {
  for (let i = 0; i < clock.length; i++) {
    const present = clock[i] as ClockEntry;
    if (present[0] < entry[0]) continue;
    if (present[0] > entry[0]) return [...clock.slice(0, i), entry, ...clock.slice(i)];
    if (laterEntry(present, entry) === present) return clock;
    const raised = clock.slice();
    raised[i] = entry;
    return raised;
  }
  return [...clock, entry];
}

/** True if clock `b` has seen every write that clock `a` has seen, and at least one more. */
export function isBefore(a: Clock, b: Clock): boolean {
  return isCoveredBy(a, b) && !isCoveredBy(b, a);
}

/** True if clock `outer` has seen every write that clock `inner` has seen. */
export function isCoveredBy(inner: Clock, outer: Clock): boolean {
  return inner.every((entry) => counterOf(outer, entry[0]) >= entry[1]);
}

/**
 * Returns the clock with only its `entriesMax` most recently raised entries (section 4.4 of the
 * paper). A truncated clock has lost history, so a version that it should supersede can survive as
 * a sibling. An actor whose entry was dropped counts from 1 again, so an old version with a higher
 * counter can also supersede a new one.
 */
export function truncateClock(clock: Clock, entriesMax: number): Clock {
  if (clock.length <= entriesMax) return clock;
  const newest = clock.toSorted((a, b) => stampOf(b) - stampOf(a)).slice(0, entriesMax);
  return clock.filter((entry) => newest.includes(entry));
}

export function compareDots(a: Dot, b: Dot): number {
  return compareText(a[0], b[0]) || a[1] - b[1];
}
