/**
 * Keeps the distribution of hundreds of millions of times in a fixed array. A value's bucket is
 * given by the leading bits of its double, so finding it takes one shift. A bucket is 1/512 of its
 * octave wide and quantiles interpolate within a bucket, so they are accurate to a thousandth.
 * Values of 0 or less count as 0. Merging sketches gives the same result in any order.
 */

/** The number of leading bits of a double's fraction that select a bucket within an octave. */
const FRACTION_BITS = 9;
/**
 * The exponents of the shortest and the longest time: 2^-20 ms (a nanosecond) and 2^36 ms (two
 * years). Shorter times count as 0, and longer ones as the longest.
 */
const OCTAVE_MIN = -20;
const OCTAVE_MAX = 36;
const VALUE_MIN = 2 ** OCTAVE_MIN;
const VALUE_MAX = 2 ** OCTAVE_MAX * (1 - 2 ** -52);
const BUCKETS = (OCTAVE_MAX - OCTAVE_MIN) << FRACTION_BITS;
const SHIFT = 20 - FRACTION_BITS;
const FIRST = (1023 + OCTAVE_MIN) << FRACTION_BITS;

const double = new Float64Array(1);
const halves = new Uint32Array(double.buffer);
/**
 * The index of the 32-bit half of a double that holds its exponent. It depends on the machine's
 * byte order.
 */
const HIGH = new Uint8Array(new Uint32Array([1]).buffer)[0] === 1 ? 1 : 0;

export class QuantileSketch {
  /**
   * The number of values in each bucket. The array can be posted to another thread, and added to a
   * sketch there with {@link merge}.
   */
  readonly counts = new Uint32Array(BUCKETS);

  /** Adds one value. The code avoids branches, because a run adds some 200 million values. */
  add(value: number): void {
    const bucket = bucketOf(value);
    this.counts[bucket] = (this.counts[bucket] as number) + 1;
  }

  get count(): number {
    let total = 0;
    for (let bucket = 0; bucket < BUCKETS; bucket++) total += this.counts[bucket] as number;
    return total;
  }

  /**
   * Returns the edges of the non-empty buckets, ascending. The distribution function is linear
   * between them.
   */
  edges(): number[] {
    const edges = new Set<number>();
    for (let bucket = 0; bucket < BUCKETS; bucket++) {
      if (this.counts[bucket] === 0) continue;
      edges.add(edgeOf(bucket)).add(edgeOf(bucket + 1));
    }
    return [...edges];
  }

  /**
   * Returns the smallest value that a share `p` of all values do not exceed, or NaN for an empty
   * sketch.
   */
  quantile(p: number): number {
    if (!(p >= 0 && p <= 1)) throw new RangeError(`a quantile must be from 0 to 1: it is ${p}`);
    const { count } = this;
    if (count === 0) return NaN;
    const wanted = p * count;
    let below = 0;
    for (let bucket = 0; bucket < BUCKETS; bucket++) {
      const here = this.counts[bucket] as number;
      if (below + here >= wanted) {
        if (here === 0 || bucket === 0) return edgeOf(bucket);
        const from = edgeOf(bucket);
        return from + (wanted - below) / here * (edgeOf(bucket + 1) - from);
      }
      below += here;
    }
    return edgeOf(BUCKETS);
  }

  /** Returns the share of the values that are at most `value`, or NaN for an empty sketch. */
  shareUpTo(value: number): number {
    return this.distribution()(value);
  }

  /**
   * Returns the distribution function, which computes `shareUpTo` for any value. Use it for many
   * values, because it adds up the counts only once.
   */
  distribution(): (value: number) => number {
    const upTo = new Float64Array(BUCKETS + 1);
    for (let bucket = 0; bucket < BUCKETS; bucket++) {
      upTo[bucket + 1] = (upTo[bucket] as number) + (this.counts[bucket] as number);
    }
    const total = upTo[BUCKETS] as number;
    return (value) => {
      if (total === 0) return NaN;
      if (!(value >= 0)) return 0;
      const bucket = bucketOf(value);
      const below = upTo[bucket] as number;
      const here = (upTo[bucket + 1] as number) - below;
      const from = edgeOf(bucket);
      // The first bucket holds exactly 0 and the last one everything too large, so neither is
      // interpolated.
      const part = bucket === 0 || value >= VALUE_MAX
        ? 1
        : (value - from) / (edgeOf(bucket + 1) - from);
      return (below + here * part) / total;
    };
  }

  merge(counts: Uint32Array): void {
    for (let bucket = 0; bucket < BUCKETS; bucket++) {
      this.counts[bucket] = (this.counts[bucket] as number) + (counts[bucket] as number);
    }
  }
}

function bucketOf(value: number): number {
  double[0] = Math.min(Math.max(value, VALUE_MIN), VALUE_MAX);
  return ((halves[HIGH] as number) >>> SHIFT) - FIRST;
}

/** Returns the lower edge of a bucket. That of the first bucket is 0. */
function edgeOf(bucket: number): number {
  if (bucket === 0) return 0;
  const octave = (bucket >> FRACTION_BITS) + OCTAVE_MIN;
  const fraction = (bucket & ((1 << FRACTION_BITS) - 1)) / (1 << FRACTION_BITS);
  return 2 ** octave * (1 + fraction);
}
