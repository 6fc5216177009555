/**
 * A *slot* is one of a range's places for an owner. A receiver inherits the sender's slot, and a
 * quorum counts each slot once: see "Why the quorums overlap" in docs/design.md.
 *
 * Two ranges that are joined have the same owners, but an owner may have a different slot in each.
 * In that case the joined range gets new slot numbers, from the next *series*. Slots of different
 * series cannot be compared, so a request that began in an earlier series skips each node that it
 * finds to be a new owner in a later series (`Placement.isRenumbered`).
 */

/** How many numbers each series of owner slots has. A range never has this many owners. */
const SERIES_LENGTH = 1_024;

/** Returns which numbering (series) a range's owner slots use. All of them use the same one. */
export function seriesOf(slots: readonly number[]): number {
  return Math.floor((slots[0] ?? 0) / SERIES_LENGTH);
}

export function firstOfSeries(series: number): number {
  return series * SERIES_LENGTH;
}
