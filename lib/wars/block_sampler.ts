/**
 * Draws latencies by the thousand, from the same distributions as `lib/random`. It applies the
 * inverse distribution function to given random *words* (32-bit integers), in tight loops over
 * typed arrays. Equal parts of the words' range stand for equally likely latencies. So evenly
 * spread words (`strata.ts`) give evenly spread latencies. Normal distributions are the exception:
 * see `PlainSampler`.
 *
 * PBS fits exponentials, Pareto tails and mixtures of the two. These need a logarithm or a power,
 * which takes 15 to 30 ns. A word is u = f · 2^-(e + 1) with f from 1 to 2, so
 *
 *     -ln u = (e + 1) ln 2 - ln f        u^(-1/α) = 2^((e + 1)/α) · f^(-1/α)
 *
 * A table for e and a table of parabolas for f give the value to one in ten million, in 2 to 5 ns.
 */
import { type Distribution, distributionOf, type Shape } from "../random/distribution.ts";
import type { RandomWords } from "./random_words.ts";

/**
 * Draws many latencies of one distribution at a time. The implementations are classes and not
 * closures, because V8 compiles a long loop in a closure for that one closure only. Each new
 * closure would wait for new code, which makes a run up to 1.5 times as long.
 */
export interface BlockSampler {
  /**
   * Fills `out` with one latency in ms for each random word in `given`. `more` supplies further
   * words to distributions that need several for one draw.
   */
  fill(out: Float64Array, given: Int32Array, more: RandomWords): void;
}

const WORDS = 2 ** 32;

/** Returns the fastest sampler that can draw from the distribution. */
export function blockSampler(distribution: Distribution): BlockSampler {
  const { shape } = distribution;
  const terms = flattened(shape, 1).filter(({ weight }) => weight > 0);
  const tails = terms.map(({ shape }) => tailOf(shape));
  if (tails.every((tail) => tail !== null)) {
    return tails.length === 1 ? new TailSampler(tails[0] as Tail) : new TailsSampler(terms, tails);
  }
  const inverses = terms.map(({ shape }) => inverseOf(shape));
  if (inverses.every((inverse) => inverse !== null)) {
    return inverses.length === 1
      ? new InverseSampler(inverses[0] as Inverse)
      : new InversesSampler(terms, inverses);
  }
  return new PlainSampler(distributionOf(shape));
}

/**
 * The fallback sampler, which draws one value at a time. It serves the normal distribution and
 * mixtures that contain one, because that distribution has no simple inverse.
 */
class PlainSampler implements BlockSampler {
  constructor(private readonly distribution: Distribution) {}

  fill(out: Float64Array, _: Int32Array, more: RandomWords): void {
    for (let i = 0; i < out.length; i++) out[i] = this.distribution.sample(more);
  }
}

interface Term {
  readonly weight: number;
  readonly shape: Shape;
}

/** Flattens nested mixtures into one list of weighted terms. */
function flattened(shape: Shape, weight: number): Term[] {
  if (shape.kind !== "mix") return [{ weight, shape }];
  return shape.terms.flatMap((term) => flattened(term.shape, weight * term.weight));
}

// Choosing a term -----------------------------------------------------------------------------------

/**
 * The tables with which one random word selects a term of a mixture. `from` and `scale` then expand
 * the word's position within that term's range to a full word again.
 */
interface Cuts {
  /**
   * The upper bound of each term's range, halved to fit 31 bits. A word whose half is at least
   * `upTo[i]` selects a term after i.
   */
  readonly upTo: Int32Array;
  readonly from: Float64Array;
  readonly scale: Float64Array;
}

function cutsOf(terms: readonly Term[]): Cuts {
  const total = terms.reduce((sum, { weight }) => sum + weight, 0);
  let sum = 0;
  const ends = terms.map(({ weight }) => {
    sum += weight;
    return Math.round(sum / total * WORDS / 2);
  });
  const from = Float64Array.from(ends, (_, i) => 2 * (ends[i - 1] ?? 0));
  return {
    upTo: Int32Array.from(ends.slice(0, -1), (end) => Math.min(end, WORDS / 2 - 1)),
    from,
    scale: Float64Array.from(ends, (end, i) => WORDS / (2 * end - (from[i] as number))),
  };
}

/**
 * Returns the index of the term of a mixture that a word selects. It avoids branches, which would
 * cost more than all the arithmetic.
 */
function termOf(word: number, upTo: Int32Array): number {
  const half = word >>> 1;
  let term = 0;
  for (let i = 0; i < upTo.length; i++) term += ((upTo[i] as number) - 1 - half) >>> 31;
  return term;
}

// Exponentials and Pareto tails -----------------------------------------------------------------------

const CELL_BITS = 6;
const CELLS = 1 << CELL_BITS;
const REST_BITS = 31 - CELL_BITS;
const REST = (1 << REST_BITS) - 1;
const EXPONENTS = 32;

/**
 * The lookup tables of an exponential or Pareto distribution. For a word u = f · 2^-(e + 1), the
 * latency is add[e] + times[e] · parabola(f).
 */
interface Tail {
  readonly add: Float64Array;
  readonly times: Float64Array;
  /** The three coefficients of each cell's parabola, padded to four numbers for each cell. */
  readonly parabolas: Float64Array;
}

function tailOf(shape: Shape): Tail | null {
  switch (shape.kind) {
    case "exp": {
      const mean = 1 / shape.rate;
      return tail((e) => (e + 1) * Math.LN2 * mean, () => mean, (f) => -Math.log(f));
    }
    case "pareto": {
      const { xm, alpha } = shape;
      return tail(() => 0, (e) => xm * 2 ** ((e + 1) / alpha), (f) => f ** (-1 / alpha));
    }
    default:
      return null;
  }
}

function tail(
  add: (e: number) => number,
  times: (e: number) => number,
  of: (f: number) => number,
): Tail {
  const parabolas = new Float64Array(4 * CELLS);
  for (let cell = 0; cell < CELLS; cell++) {
    const [from, middle, to] = [0, 0.5, 1].map((part) => of(1 + (cell + part) / CELLS));
    const bend = 2 * ((from as number) - 2 * (middle as number) + (to as number));
    parabolas[4 * cell] = from as number;
    parabolas[4 * cell + 1] = ((to as number) - (from as number) - bend) / 2 ** REST_BITS;
    parabolas[4 * cell + 2] = bend / 4 ** REST_BITS;
  }
  const exponents = Array.from({ length: EXPONENTS }, (_, e) => e);
  return {
    add: Float64Array.from(exponents, add),
    times: Float64Array.from(exponents, times),
    parabolas,
  };
}

class TailSampler implements BlockSampler {
  constructor(private readonly tail: Tail) {}

  fill(out: Float64Array, given: Int32Array): void {
    const { add, times, parabolas } = this.tail;
    for (let i = 0; i < out.length; i++) {
      out[i] = pointOf(given[i] as number, 0, add, times, parabolas);
    }
  }
}

class TailsSampler implements BlockSampler {
  private readonly cuts: Cuts;
  /** The tables of all terms, concatenated, so that choosing a term only changes an index. */
  private readonly all: Tail;

  constructor(terms: readonly Term[], tails: readonly Tail[]) {
    this.cuts = cutsOf(terms);
    this.all = {
      add: Float64Array.from(tails.flatMap((tail) => [...tail.add])),
      times: Float64Array.from(tails.flatMap((tail) => [...tail.times])),
      parabolas: Float64Array.from(tails.flatMap((tail) => [...tail.parabolas])),
    };
  }

  fill(out: Float64Array, given: Int32Array): void {
    const { upTo, from, scale } = this.cuts;
    const { add, times, parabolas } = this.all;
    for (let i = 0; i < out.length; i++) {
      const word = given[i] as number;
      const term = termOf(word, upTo);
      const rest = ((word >>> 0) - (from[term] as number)) * (scale[term] as number);
      out[i] = pointOf(rest >>> 0, term, add, times, parabolas);
    }
  }
}

function pointOf(
  given: number,
  term: number,
  add: Float64Array,
  times: Float64Array,
  parabolas: Float64Array,
): number {
  // Set the lowest bit, because a word of 0 has no logarithm.
  const word = given | 1;
  const e = Math.clz32(word);
  const fraction = word << e;
  const cell = (term << CELL_BITS | fraction >>> REST_BITS & CELLS - 1) << 2;
  const rest = fraction & REST;
  const curve = (parabolas[cell] as number) +
    rest * ((parabolas[cell + 1] as number) + rest * (parabolas[cell + 2] as number));
  const exponent = term * EXPONENTS + e;
  return (add[exponent] as number) + (times[exponent] as number) * curve;
}

// Other distributions that can be inverted ----------------------------------------------------------

/**
 * An inverse distribution function: it returns the latency at the quantile u, with u from 0 to
 * below 1.
 */
type Inverse = (u: number) => number;

function inverseOf(shape: Shape): Inverse | null {
  switch (shape.kind) {
    case "constant":
      return () => shape.ms;
    case "uniform":
      return (u) => shape.low + (shape.high - shape.low) * u;
    case "exp":
      return (u) => -Math.log(1 - u) / shape.rate;
    case "pareto":
      return (u) => shape.xm * (1 - u) ** (-1 / shape.alpha);
    case "empirical": {
      const sorted = shape.samples.toSorted();
      return (u) => sorted[Math.floor(u * sorted.length)] as number;
    }
    case "normal":
    case "mix":
      return null;
  }
}

class InverseSampler implements BlockSampler {
  constructor(private readonly inverse: Inverse) {}

  fill(out: Float64Array, given: Int32Array): void {
    const { inverse } = this;
    for (let i = 0; i < out.length; i++) out[i] = inverse(((given[i] as number) >>> 0) / WORDS);
  }
}

class InversesSampler implements BlockSampler {
  private readonly cuts: Cuts;

  constructor(terms: readonly Term[], private readonly inverses: readonly Inverse[]) {
    this.cuts = cutsOf(terms);
  }

  fill(out: Float64Array, given: Int32Array): void {
    const { upTo, from, scale } = this.cuts;
    for (let i = 0; i < out.length; i++) {
      const word = given[i] as number;
      const term = termOf(word, upTo);
      const rest = ((word >>> 0) - (from[term] as number)) * (scale[term] as number);
      out[i] = (this.inverses[term] as Inverse)(Math.min(rest / WORDS, BELOW_ONE));
    }
  }
}

const BELOW_ONE = 1 - 2 ** -32;
