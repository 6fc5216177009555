/** The time that a repair took, as `convergeMs` and `recoverMs` give it, or the reason for having none. */

export interface Timing {
  /** NaN if there is no time. */
  readonly ms: number;
  /** When a recovery began and ended, from the start of the run. */
  readonly startUs?: number;
  readonly endUs?: number;
  /** Why there is none, and what to do. It has no comma, as scripts split `rows.csv` at commas. */
  readonly why?: string;
}

function none(why: string): Timing {
  return { ms: NaN, why };
}

const UNENDED = {
  late: none("the repair did not end within convergeWithinMs"),
  unrepaired: none("nothing went on repairing the copies: set config.antiEntropyIntervalMs"),
  damaged: none(
    "nothing repaired a damaged record: set config.scrubIntervalMs and config.antiEntropyIntervalMs",
  ),
  undelivered: none("hints were never delivered: set config.hintedHandoff"),
  lost: none("an acknowledged write is on no owner"),
  refused: none("the cluster did not make a change of its members that a fault asked for"),
} satisfies Record<string, Timing>;

export const NOT_TIMED = {
  ...UNENDED,
  unasked: { ms: NaN },
  noFault: none("no fault began"),
  tooSoon: none("the repair was too short to be timed on real processes"),
  unreadable: none("an owner did not answer when the copies were compared"),
} satisfies Record<string, Timing>;

/** A sentence for each of the two figures that is empty. It begins with the figure's name. */
export function whyEmpty(convergence: Timing, recovery: Timing): string[] {
  return Object.entries({ convergeMs: convergence, recoverMs: recovery })
    .flatMap(([figure, timing]) => timing.why === undefined ? [] : sentenceOf(figure, timing));
}

/** Whether such sentences say that the repair did not end, rather than that it could not be timed. */
export function saysNever(sentences: string, figure: string): boolean {
  return Object.values(UNENDED).some((timing) => sentences.includes(sentenceOf(figure, timing)));
}

function sentenceOf(figure: string, { why }: Timing): string {
  return `${figure} is empty because ${why}`;
}
