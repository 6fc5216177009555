/**
 * The figures of a WARS run for one quorum, as `deno task pbs --json` prints them and the PBS page
 * shows them.
 */
import { SeededRandom } from "../random/seeded.ts";
import { firstCrossingMs } from "./first_crossing.ts";
import { kFreshness, monotonicReads } from "./quorum_formulas.ts";
import type { Quorum, WarsTally } from "./wars.ts";

/**
 * The results of the WARS model for one R and W. Times are in ms, and "P999" means the 99.9th
 * percentile.
 */
export interface WarsReport extends Quorum {
  readonly n: number;
  /** The number of trials that were run. It is lower than requested if the run was stopped. */
  readonly trials: number;
  readonly readMean: number;
  readonly readP50: number;
  readonly readP99: number;
  readonly readP999: number;
  readonly writeMean: number;
  readonly writeP50: number;
  readonly writeP99: number;
  readonly writeP999: number;
  /**
   * The time after the answer to a write by which 99.9% of reads see that write. It is the true
   * quantile.
   */
  readonly tVisibility999: number;
  /**
   * The time to 99.9% consistent reads as the PBS paper estimates it, for comparison with its
   * published figures. See `first_crossing.ts`.
   */
  readonly tVisibility999FirstCrossing: number;
  readonly pConsistent: readonly { readonly t: number; readonly p: number }[];
  /**
   * The probability `p` of reading one of the last `k` versions, in closed form, for k = 1, 2, 3, 5
   * and 10.
   */
  readonly kFreshness: readonly { readonly k: number; readonly p: number }[];
  /**
   * The probability that a client's read is not older than its previous one, assuming one write
   * between the two.
   */
  readonly monotonicReads: number;
}

const P999 = 0.999;
const VERSIONS: readonly number[] = [1, 2, 3, 5, 10];

/**
 * Returns the figures of one R and W. `times` are the times after a write, in ms, at which to
 * report the share of consistent reads. By default they are chosen to show the whole rise of that
 * share.
 */
export function warsReport(
  tally: WarsTally,
  quorum: Quorum,
  seed: number | string,
  times?: readonly number[],
): WarsReport {
  const { r, w } = quorum;
  const reads = (p: number) => tally.readMs(r, p);
  const writes = (p: number) => tally.writeMs(w, p);
  const sketch = tally.sketchOf(quorum);
  const consistent = sketch?.distribution() ?? (() => 1);
  const tVisibility999 = tally.tVisibilityMs(quorum, P999);
  const random = SeededRandom.from(seed).child("first-crossing");
  return {
    n: tally.n,
    r,
    w,
    trials: tally.trials,
    readMean: tally.readMean(r),
    readP50: reads(0.5),
    readP99: reads(0.99),
    readP999: reads(P999),
    writeMean: tally.writeMean(w),
    writeP50: writes(0.5),
    writeP99: writes(0.99),
    writeP999: writes(P999),
    tVisibility999,
    tVisibility999FirstCrossing: firstCrossingMs(sketch, { share: P999 }, random),
    pConsistent: (times ?? plotTimes(tVisibility999)).map((t) => ({ t, p: consistent(t) })),
    kFreshness: VERSIONS.map((k) => ({ k, p: kFreshness(tally.n, r, w, k) })),
    monotonicReads: monotonicReads(tally.n, r, w, 1),
  };
}

/**
 * Returns the times at which to plot the share of consistent reads: 0, then 1, 2 and 5 times powers
 * of ten, over the four decades that end just beyond `visibleMs`.
 */
export function plotTimes(visibleMs: number): number[] {
  const last = visibleMs > 0 ? Math.ceil(Math.log10(visibleMs) * 3 - 1e-9) + 1 : 3;
  const times = Array.from({ length: 12 }, (_, i) => {
    const step = last - 11 + i;
    const digit = [1, 2, 5][((step % 3) + 3) % 3] as number;
    return Number((digit * 10 ** Math.floor(step / 3)).toPrecision(1));
  });
  return [0, ...times];
}
