/**
 * Lets periodic background work yield to clients without starving (SOSP 2007, section 6.5).
 * Anti-entropy, the scrub and the search for tombstones each get a *turn* when their timer fires.
 * While the disk is busy they pass up most turns, but not all: clients may keep a disk busy for
 * months, and until the work is done, a missed write or a damaged record has one copy fewer.
 */

/** On a busy disk, each kind of background work takes one turn in this many. */
const TURNS_PER_SHARE = 4;

export class LeastShare {
  /** The turns that the work has passed up since it last took one. */
  private passed = 0;

  /**
   * Decides whether the work takes its turn or yields. Call this once for each turn in which
   * nothing else keeps the work from running, so that no turn of its share is wasted.
   */
  takesTurn(isDiskBusy: boolean): boolean {
    if (isDiskBusy && ++this.passed < TURNS_PER_SHARE) return false;
    this.passed = 0;
    return true;
  }
}
