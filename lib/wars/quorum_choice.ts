/**
 * "Which R and W suit my latencies?" Lists the latency and the consistency of every quorum, and
 * which of them meet a target such as "99.9% consistent after 10 ms, p99.9 read under 5 ms".
 */
import { allQuorums, type Quorum, type WarsTally } from "./wars.ts";

export interface Target {
  /** The share of reads that must be consistent … */
  readonly consistent: number;
  /** … when they begin this long after the answer to the write, ms. */
  readonly afterMs: number;
  /** Limits on the latency at the 99.9th percentile, ms; no limit by default. */
  readonly readMs?: number;
  readonly writeMs?: number;
}

const LATENCY_SHARE = 0.999;

export interface QuorumFigures extends Quorum {
  readonly readMs: number;
  readonly writeMs: number;
  /** The time until the target's share of reads is consistent. */
  readonly tVisibilityMs: number;
  /** The share of reads that are consistent after `afterMs`. */
  readonly pConsistent: number;
  readonly meets: boolean;
}

/** All quorums of a tally, those that meet the target first, and of these the fastest first. */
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

/** A limit that a quorum does not keep. */
type MissedLimit = "consistent" | "read" | "write";

/** The limits of the target that a quorum misses. */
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
 * The quorum to choose: the fastest that meets the target, or else the fastest of those that miss
 * the fewest limits. `ranking` is what {@link rankQuorums} returned.
 */
export function suggestedQuorum(
  ranking: readonly QuorumFigures[],
  target: Target,
): QuorumFigures {
  const misses = (figures: QuorumFigures) => missedLimits(figures, target).length;
  return ranking.reduce((best, figures) => misses(figures) < misses(best) ? figures : best);
}
