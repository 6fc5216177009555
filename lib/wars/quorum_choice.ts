/**
 * "Which R and W suit my latencies?" Lists the latency and the consistency of every quorum, and
 * which of them meet a target such as "99.9% consistent after 10 ms, p99.9 read under 5 ms".
 */
import { allQuorums, type Quorum, type WarsTally } from "./wars.ts";

export interface Target {
  /**
   * The share of reads that must be consistent, from 0 to 1, if they begin `afterMs` after a write.
   */
  readonly consistent: number;
  /** The time from the answer to a write until the reads begin that must be consistent. */
  readonly afterMs: number;
  /**
   * The limits on the 99.9th percentile of read and of write latency. If absent, there is no limit.
   */
  readonly readMs?: number;
  readonly writeMs?: number;
}

const LATENCY_SHARE = 0.999;

export interface QuorumFigures extends Quorum {
  readonly readMs: number;
  readonly writeMs: number;
  /** The time after a write by which the target's share of reads is consistent. */
  readonly tVisibilityMs: number;
  /** The share of reads that are consistent if they begin the target's `afterMs` after a write. */
  readonly pConsistent: number;
  readonly meets: boolean;
}

/**
 * Returns the figures of every R and W. Those that meet the target come first, and within each
 * group the fastest come first.
 */
export function rankQuorums(tally: WarsTally, target: Target): QuorumFigures[] {
  if (!(target.consistent > 0 && target.consistent <= 1)) {
    throw new RangeError(`consistent must be above 0 and at most 1: it is ${target.consistent}`);
  }
  const figures = allQuorums(tally.n).map((quorum) => {
    const found = {
      ...quorum,
      readMs: tally.readMs(quorum.r, LATENCY_SHARE),
      writeMs: tally.writeMs(quorum.w, LATENCY_SHARE),
      tVisibilityMs: tally.tVisibilityMs(quorum, target.consistent),
      pConsistent: tally.pConsistent(quorum, target.afterMs),
    };
    return { ...found, meets: missedLimits(found, target).length === 0 };
  });
  const costMs = (quorum: QuorumFigures) => quorum.readMs + quorum.writeMs;
  return figures.sort((a, b) => Number(b.meets) - Number(a.meets) || costMs(a) - costMs(b));
}

/** The names of the target's three limits: on consistency, on read latency and on write latency. */
type MissedLimit = "consistent" | "read" | "write";

/** Returns the limits of the target that a quorum misses. */
export function missedLimits(
  { pConsistent, readMs, writeMs }: Omit<QuorumFigures, "meets">,
  target: Target,
): MissedLimit[] {
  const missed: MissedLimit[] = [];
  if (pConsistent < target.consistent) missed.push("consistent");
  if (readMs > (target.readMs ?? Infinity)) missed.push("read");
  if (writeMs > (target.writeMs ?? Infinity)) missed.push("write");
  return missed;
}

/**
 * Returns the quorum to recommend: the fastest that meets the target, or else the fastest of those
 * that miss the fewest limits. `ranking` is the result of {@link rankQuorums}.
 */
export function suggestedQuorum(
  ranking: readonly QuorumFigures[],
  target: Target,
): QuorumFigures {
  const misses = (figures: QuorumFigures) => missedLimits(figures, target).length;
  return ranking.reduce((best, figures) => misses(figures) < misses(best) ? figures : best);
}
