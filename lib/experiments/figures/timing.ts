/** The time that a repair took, as `convergeMs` and `recoverMs` give it, or the reason for having none. */

export interface Timing {
  /** NaN if there is no time. */
  readonly ms: number;
  /** Why there is none, and what the user can do. It follows the words "is empty, as". */
  readonly why?: string;
}

function none(why: string): Timing {
  return { ms: NaN, why };
}

export const NOT_TIMED = {
  unasked: { ms: NaN },
  noFault: none("no fault began"),
  late: none("the repair did not end within convergeWithinMs"),
  unrepaired: none("nothing went on repairing the copies: set config.antiEntropyIntervalMs"),
  damaged: none("nothing repaired a damaged record: set config.scrubIntervalMs"),
  undelivered: none("hints were never delivered: set config.hintedHandoff"),
  lost: none("an acknowledged write is on no owner"),
  refused: none("the cluster did not make a change of its members that a fault asked for"),
  tooSoon: none("the repair was too short to be timed on real processes"),
  unreadable: none("an owner did not answer when the copies were compared"),
} satisfies Record<string, Timing>;
