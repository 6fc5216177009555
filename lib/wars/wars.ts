/**
 * WARS: a Monte Carlo model of how long reads and writes take, and when reads see a write.
 *
 * Bailis et al., "Probabilistically Bounded Staleness for Practical Partial Quorums", VLDB 2012,
 * sections 4.1 and 5.1. A trial draws N of each leg: W (write request), A (its acknowledgement), R
 * (read request), S (its response). A write is answered after the W-th smallest W[i] + A[i], a read
 * after the R-th smallest R[i] + S[i]. A read that begins t after the answer to the write is
 * consistent if one of the first R replicas to respond received the write before the read request:
 *
 *     answered + t + R[i] >= W[i]      so      t >= t* = min (W[i] - R[i]) - answered
 *
 * So one trial serves every R, every W and every t, and t-visibility is a quantile of t*. Latencies
 * follow from the times of single replicas (`order_statistics.ts`), and trials draw from evenly
 * spread words (`strata.ts`). Together these make a million trials as accurate as tens of millions.
 */
import type { Legs } from "../random/latency.ts";
import { LEGS } from "../random/latency.ts";
import type { SeededRandom } from "../random/seeded.ts";
import { QuantileSketch } from "../stats/quantile_sketch.ts";
import { requireWhole } from "../whole_numbers.ts";
import { type BlockSampler, blockSampler } from "./block_sampler.ts";
import { kthMean, kthQuantile, type Replicas } from "./order_statistics.ts";
import { RandomWords } from "./random_words.ts";
import { Strata, STRATA_BATCH, STRATA_BATCHES } from "./strata.ts";

/**
 * Which node coordinates a request in the model.
 *
 * - `proxy`: a node that is not a replica, so every replica has all four legs. The PBS paper
 *   assumes this.
 * - `replica`: a replica, which needs no messages to itself. It is drawn anew for the write and the
 *   read, as when clients ask any replica.
 * - `same-replica`: the same replica for the write and the read, as when all requests for a key go
 *   to the same owner.
 */
export type WarsCoordinator = "proxy" | "replica" | "same-replica";
export const WARS_COORDINATORS: readonly WarsCoordinator[] = ["proxy", "replica", "same-replica"];

export interface WarsModel {
  readonly n: number;
  readonly legs: Legs;
  readonly coordinator: WarsCoordinator;
  /** The pairs of R and W whose staleness is measured. The default is all N × N pairs. */
  readonly pairs?: readonly Quorum[];
}

export interface Quorum {
  readonly r: number;
  readonly w: number;
}

export const WARS_N_MAX = 20;
/**
 * The number of trials in a block. Each block has its own seed, so the result does not depend on
 * the number of workers.
 */
export const BLOCK_TRIALS = STRATA_BATCH * STRATA_BATCHES;
/**
 * The number of trials that are drawn at once. It is small enough for the arrays to stay in the CPU
 * cache.
 */
const BATCH = STRATA_BATCH;

/** Returns every pair of R and W for N replicas. */
export function allQuorums(n: number): Quorum[] {
  return Array.from({ length: n * n }, (_, i) => ({ r: Math.floor(i / n) + 1, w: i % n + 1 }));
}

/**
 * Throws a {@link RangeError} that says what is allowed if the model's N, R, W or coordinator is
 * invalid.
 */
export function requireModel({ n, coordinator, pairs }: WarsModel): void {
  requireWhole("n", n, 1, WARS_N_MAX);
  for (const { r, w } of pairs ?? []) {
    requireWhole("r", r, 1, n);
    requireWhole("w", w, 1, n);
  }
  if (!WARS_COORDINATORS.includes(coordinator)) {
    throw new RangeError(
      `coordinator must be one of ${WARS_COORDINATORS.join(", ")}: it is '${coordinator}'`,
    );
  }
}

/**
 * Runs `trials` trials of the model on this thread. `pool.ts` computes the same result on several
 * threads.
 */
export function runWars(model: WarsModel, trials: number, random: SeededRandom): WarsTally {
  requireModel(model);
  requireWhole("trials", trials, 1, Number.MAX_SAFE_INTEGER);
  const engine = new WarsEngine(model);
  for (let block = 0; block * BLOCK_TRIALS < trials; block++) {
    engine.runBlock(block, Math.min(BLOCK_TRIALS, trials - block * BLOCK_TRIALS), random);
  }
  return engine.tally;
}

/** The accumulated results of WARS trials. Tallies of the same model can be merged. */
export class WarsTally {
  readonly n: number;
  /**
   * The distribution of the time that a single replica takes to answer a read, without the extra
   * delay to remote replicas. `writes` has the same for writes.
   */
  readonly reads = new QuantileSketch();
  readonly writes = new QuantileSketch();
  private readonly staleness = new Map<number, QuantileSketch>();

  constructor(private readonly model: WarsModel) {
    this.n = model.n;
    for (const { r, w } of model.pairs ?? allQuorums(model.n)) {
      // With R + W > N, the quorums overlap and every read is consistent, so there is nothing to
      // count.
      if (r + w <= model.n) this.staleness.set(this.indexOf(r, w), new QuantileSketch());
    }
  }

  get trials(): number {
    return this.reads.count / this.n;
  }

  /** Returns the latency that a share `p` of the reads with this R do not exceed. */
  readMs(r: number, p: number): number {
    requireWhole("r", r, 1, this.n);
    return kthQuantile(this.replicas(this.reads), r, p);
  }

  /** Returns the latency that a share `p` of the writes with this W do not exceed. */
  writeMs(w: number, p: number): number {
    requireWhole("w", w, 1, this.n);
    return kthQuantile(this.replicas(this.writes), w, p);
  }

  readMean(r: number): number {
    requireWhole("r", r, 1, this.n);
    return kthMean(this.replicas(this.reads), r);
  }

  writeMean(w: number): number {
    requireWhole("w", w, 1, this.n);
    return kthMean(this.replicas(this.writes), w);
  }

  /**
   * Returns the probability that a read sees a write, or a newer one, if it begins `t` ms after the
   * answer to that write.
   */
  pConsistent(quorum: Quorum, t: number): number {
    return this.sketchOf(quorum)?.shareUpTo(t) ?? 1;
  }

  /**
   * Returns the t-visibility: the time after the answer to a write by which a share `p` of reads
   * see it.
   */
  tVisibilityMs(quorum: Quorum, p: number): number {
    return this.sketchOf(quorum)?.quantile(p) ?? 0;
  }

  /**
   * Returns the distribution of the time after a write's answer from which a read sees it. Returns
   * null if R + W > N, because every read then does.
   */
  sketchOf({ r, w }: Quorum): QuantileSketch | null {
    if (r + w > this.n) return null;
    return requireSketch(this.staleness.get(this.indexOf(r, w)), `R=${r} W=${w}`);
  }

  /** Returns the tally's raw counts, which can be posted to another thread and merged there. */
  counts(): readonly Uint32Array[] {
    return this.sketches().map((sketch) => sketch.counts);
  }

  merge(counts: readonly Uint32Array[]): void {
    this.sketches().forEach((sketch, i) => sketch.merge(counts[i] as Uint32Array));
  }

  private sketches(): QuantileSketch[] {
    return [this.reads, this.writes, ...this.staleness.values()];
  }

  private replicas(one: QuantileSketch): Replicas {
    const { n, legs, coordinator } = this.model;
    return { n, one, remoteMs: 2 * legs.remoteMs, ownIsFree: coordinator !== "proxy" };
  }

  private indexOf(r: number, w: number): number {
    return (r - 1) * this.n + w - 1;
  }
}

function requireSketch(sketch: QuantileSketch | undefined, what: string): QuantileSketch {
  if (sketch === undefined) throw new RangeError(`${what} is not one of the pairs of this model`);
  return sketch;
}

/**
 * The drawn latencies of the legs W, A, R and S for a batch of trials. In each array, replica i of
 * trial t is at the index t * N + i.
 */
type FourLegs = readonly [Float64Array, Float64Array, Float64Array, Float64Array];

/** Runs WARS trials in blocks, and adds their results to `tally`. */
export class WarsEngine {
  readonly tally: WarsTally;
  private readonly n: number;
  private readonly samplers: readonly BlockSampler[];
  private readonly legs: readonly Float64Array[];
  private readonly strata: Strata;
  private readonly words: Int32Array;
  private readonly remoteMs: number;
  private readonly ownLegs: boolean;
  private readonly sameReplica: boolean;
  /**
   * Scratch arrays for one trial. `acked` has the times of the acknowledgements and `responded`
   * those of the read's responses, both ascending. `behind` has each responding replica's W leg
   * minus its R leg.
   */
  private readonly acked: Float64Array;
  private readonly responded: Float64Array;
  private readonly behind: Float64Array;
  /**
   * The largest R and the largest W whose staleness is measured. Answers beyond those ranks need
   * not be sorted.
   */
  private readonly rMax: number;
  private readonly wMax: number;
  /** The pairs of R and W whose staleness is measured, each with the sketch that collects it. */
  private readonly pairs: readonly (Quorum & { readonly sketch: QuantileSketch })[];

  constructor(model: WarsModel) {
    const { n, legs, coordinator } = model;
    this.n = n;
    this.tally = new WarsTally(model);
    this.samplers = samplersOf(legs);
    this.legs = LEGS.map(() => new Float64Array(BATCH * n));
    this.strata = new Strata(LEGS.length * n);
    this.words = new Int32Array(BATCH * n);
    this.remoteMs = legs.remoteMs;
    this.ownLegs = coordinator === "proxy";
    this.sameReplica = coordinator === "same-replica";
    this.acked = new Float64Array(n);
    this.responded = new Float64Array(n);
    this.behind = new Float64Array(n);
    this.pairs = (model.pairs ?? allQuorums(n)).flatMap((pair) => {
      const sketch = this.tally.sketchOf(pair);
      return sketch === null ? [] : [{ ...pair, sketch }];
    });
    this.rMax = Math.max(1, ...this.pairs.map(({ r }) => r));
    this.wMax = Math.max(1, ...this.pairs.map(({ w }) => w));
  }

  /** Runs the block of trials with this index, which determines its random numbers. */
  runBlock(index: number, trials: number, random: SeededRandom): void {
    const words = new RandomWords(random.child(`wars-${index}`));
    this.strata.begin(words);
    for (let batch = 0; batch * BATCH < trials; batch++) {
      const count = Math.min(BATCH, trials - batch * BATCH);
      this.draw(batch, words);
      this.countAnswers(count);
      if (this.pairs.length === 0) continue;
      if (!this.ownLegs || this.remoteMs > 0) this.place(words);
      if (this.rMax === 1 && this.wMax === 1) this.countStalenessOfFirstAnswers(count);
      else this.countStaleness(count);
    }
  }

  private draw(batch: number, words: RandomWords): void {
    const { samplers, legs, n, strata } = this;
    for (let leg = 0; leg < samplers.length; leg++) {
      strata.fill(this.words, leg * n, n, batch, words);
      (samplers[leg] as BlockSampler).fill(legs[leg] as Float64Array, this.words, words);
    }
  }

  /**
   * Adds each replica's round trips for the write and the read to the tally, without the extra
   * delay to remote replicas.
   */
  private countAnswers(trials: number): void {
    const [writeOut, writeBack, readOut, readBack] = this.legs as FourLegs;
    const { reads, writes } = this.tally;
    for (let at = 0; at < trials * this.n; at++) {
      writes.add((writeOut[at] as number) + (writeBack[at] as number));
      reads.add((readOut[at] as number) + (readBack[at] as number));
    }
  }

  /**
   * Adjusts the drawn legs for the replicas' locations: remote ones get the extra delay, and a
   * coordinating replica has no delay at all. All replicas are alike, so the first may always be
   * the local one for the write. The read's local replica is drawn, unless both must be the same.
   */
  private place(words: RandomWords): void {
    const { n, remoteMs, ownLegs, sameReplica } = this;
    const [writeOut, writeBack, readOut, readBack] = this.legs as FourLegs;
    const keep = ownLegs ? 1 : 0;
    for (let from = 0; from < BATCH * n; from += n) {
      const readLocal = sameReplica ? 0 : Math.floor(words.uint32() / 2 ** 32 * n);
      for (let i = 0; i < n; i++) {
        const at = from + i;
        if (i === 0) {
          writeOut[at] = (writeOut[at] as number) * keep;
          writeBack[at] = (writeBack[at] as number) * keep;
        } else {
          writeOut[at] = (writeOut[at] as number) + remoteMs;
          writeBack[at] = (writeBack[at] as number) + remoteMs;
        }
        if (i === readLocal) {
          readOut[at] = (readOut[at] as number) * keep;
          readBack[at] = (readBack[at] as number) * keep;
        } else {
          readOut[at] = (readOut[at] as number) + remoteMs;
          readBack[at] = (readBack[at] as number) + remoteMs;
        }
      }
    }
  }

  /**
   * Returns the replica that wins ties in this trial. Replicas take turns, because the write's
   * local replica would otherwise win them all.
   */
  private firstOfTies(trial: number): number {
    return this.sameReplica ? 0 : trial % this.n;
  }

  private countStaleness(trials: number): void {
    const { n, acked, responded, behind, pairs, rMax, wMax } = this;
    const [writeOut, writeBack, readOut, readBack] = this.legs as FourLegs;
    for (let trial = 0; trial < trials; trial++) {
      const from = trial * n;
      for (let i = 0, at = from + this.firstOfTies(trial); i < n; i++, at++) {
        if (at === from + n) at = from;
        const arrives = writeOut[at] as number;
        const asked = readOut[at] as number;
        insertAscending(acked, i, wMax, arrives + (writeBack[at] as number));
        const responds = asked + (readBack[at] as number);
        insertBoth(responded, behind, i, rMax, responds, arrives - asked);
      }
      // Turn `behind` into a running minimum: entry i becomes the smallest difference between the W
      // leg and the R leg among the first i + 1 replicas to respond.
      for (let i = 1; i < rMax; i++) {
        behind[i] = Math.min(behind[i] as number, behind[i - 1] as number);
      }
      for (let i = 0; i < pairs.length; i++) {
        const { r, w, sketch } = pairs[i] as (typeof pairs)[number];
        sketch.add((behind[r - 1] as number) - (acked[w - 1] as number));
      }
    }
  }

  /**
   * Measures staleness for the special case that only R=W=1 is studied. Only the first answers
   * count then, so nothing is sorted.
   */
  private countStalenessOfFirstAnswers(trials: number): void {
    const { n } = this;
    const [{ sketch }] = this.pairs as [(typeof this.pairs)[number]];
    const [writeOut, writeBack, readOut, readBack] = this.legs as FourLegs;
    for (let trial = 0; trial < trials; trial++) {
      const from = trial * n;
      let acked = Infinity;
      let responded = Infinity;
      let behind = 0;
      for (let i = 0, at = from + this.firstOfTies(trial); i < n; i++, at++) {
        if (at === from + n) at = from;
        const arrives = writeOut[at] as number;
        const asked = readOut[at] as number;
        acked = Math.min(acked, arrives + (writeBack[at] as number));
        const responds = asked + (readBack[at] as number);
        if (responds < responded) {
          responded = responds;
          behind = arrives - asked;
        }
      }
      sketch.add(behind - acked);
    }
  }
}

/**
 * Returns a sampler for each leg. Legs with equal specs share one, so that its tables stay in the
 * CPU cache.
 */
function samplersOf(legs: Legs): BlockSampler[] {
  const made = new Map<string, BlockSampler>();
  return LEGS.map((leg) => {
    const { spec } = legs[leg];
    // Samplers of measured samples are not shared, because their spec is only a name, and equal
    // names may have different samples.
    const known = spec.includes("empirical") ? undefined : made.get(spec);
    const sampler = known ?? blockSampler(legs[leg]);
    made.set(spec, sampler);
    return sampler;
  });
}

/**
 * Inserts a value into a sorted array that keeps only the `most` smallest values. `length` is the
 * number of values inserted before. Insertion sort is fast here, because N is small.
 */
function insertAscending(values: Float64Array, length: number, most: number, value: number): void {
  let at = length;
  if (length >= most) {
    at = most - 1;
    if (value >= (values[at] as number)) return;
  }
  while (at > 0 && (values[at - 1] as number) > value) {
    values[at] = values[at - 1] as number;
    at--;
  }
  values[at] = value;
}

function insertBoth(
  keys: Float64Array,
  values: Float64Array,
  length: number,
  most: number,
  key: number,
  value: number,
): void {
  let at = length;
  if (length >= most) {
    at = most - 1;
    if (key >= (keys[at] as number)) return;
  }
  while (at > 0 && (keys[at - 1] as number) > key) {
    keys[at] = keys[at - 1] as number;
    values[at] = values[at - 1] as number;
    at--;
  }
  keys[at] = key;
  values[at] = value;
}
