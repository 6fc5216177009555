/**
 * The time that a repair took, for the figures `convergeMs` and `recoverMs`, or the reason why it
 * could not be measured.
 */

export interface Timing {
  /** The duration of the repair, or NaN if it was not measured. */
  readonly ms: number;
  /** The time at which the recovery began, since the start of the run. `endUs` is its end. */
  readonly startUs?: number;
  readonly endUs?: number;
  /**
   * The reason why no time was measured, and the remedy. The text must contain no comma, because
   * scripts split `rows.csv` at commas.
   */
  readonly why?: string;
}

function notTimed(why: string): Timing {
  return { ms: NaN, why };
}

/** The results for a repair that never ended, one for each reason. */
const NEVER_ENDED = {
  late: notTimed("the repair did not end within convergeWithinMs"),
  unrepaired: notTimed("nothing went on repairing the copies: set config.antiEntropyIntervalMs"),
  damaged: notTimed(
    "nothing repaired a damaged record: set config.scrubIntervalMs and config.antiEntropyIntervalMs",
  ),
  undelivered: notTimed("hints were never delivered: set config.hintedHandoff"),
  lost: notTimed("an acknowledged write is on no owner"),
  refused: notTimed("the cluster did not make a change of its members that a fault asked for"),
} satisfies Record<string, Timing>;

/** Every result without a time. Callers compare them by identity. */
export const NOT_TIMED = {
  ...NEVER_ENDED,
  unasked: { ms: NaN },
  noFault: notTimed("no fault began"),
  tooSoon: notTimed("the repair was too short to be timed on real processes"),
  unreadable: notTimed("an owner did not answer when the copies were compared"),
} satisfies Record<string, Timing>;

/**
 * Returns a sentence for each of `convergeMs` and `recoverMs` that was asked for but has no value,
 * giving the reason. Each sentence begins with the figure's name.
 */
export function whyEmpty(convergence: Timing, recovery: Timing): string[] {
  return Object.entries({ convergeMs: convergence, recoverMs: recovery })
    .flatMap(([figure, timing]) => timing.why === undefined ? [] : sentenceOf(figure, timing));
}

/**
 * Returns true if `sentences`, as made by `whyEmpty`, say that the repair behind `figure` never
 * ended. Returns false if the repair merely could not be timed.
 */
export function saysRepairNeverEnded(sentences: string, figure: string): boolean {
  return Object.values(NEVER_ENDED).some((timing) =>
    sentences.includes(sentenceOf(figure, timing))
  );
}

function sentenceOf(figure: string, { why }: Timing): string {
  return `${figure} is empty because ${why}`;
}
