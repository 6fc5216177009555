/**
 * Converts a table of percentiles into a distribution of latencies, by interpolating linearly
 * between the percentiles.
 */
import { LineError } from "./measurements.ts";

interface Percentile {
  readonly line: number;
  /** The share of the latencies that are at most `ms`, from 0 to 1. */
  readonly share: number;
  readonly ms: number;
}

/**
 * The number of equally likely steps into which the distribution is divided. It is enough to
 * resolve the 99.999th percentile.
 */
const STEPS = 100_000;
const NAMED: Readonly<Record<string, number>> = { min: 0, med: 0.5, max: 1 };
const PERCENTILE =
  /^(?:p\(?(\d+(?:[.,]\d+)?)\)?|(\d+(?:[.,]\d+)?) ?(?:%+|th)(?: ?p?(?:ercent)?ile)?):?$/i;

/**
 * Returns the share, from 0 to 1, that a label such as `p99`, `99%` or `max` names. Returns NaN for
 * any other label.
 */
export function shareOf(label: string): number {
  const [, name = ""] = /^(min|med|max)(?:imum|ian)?:?$/i.exec(label) ?? [];
  const [, rank, percent] = PERCENTILE.exec(label) ?? [];
  return NAMED[name.toLowerCase()] ?? Number((rank ?? percent)?.replace(",", ".")) / 100;
}

/**
 * Returns true if the shares include the median and a percentile from p90 up. Only then do
 * percentiles describe a whole distribution.
 */
export const spansTail = (shares: readonly number[]): boolean =>
  shares.includes(0.5) && shares.some((share) => share >= 0.9 && share < 1);

/**
 * Returns a list of equally likely latencies that has the given percentiles. If there are fewer
 * than two percentiles, or their latencies fall, it throws {@link LineError}.
 */
export function fromPercentiles(given: readonly Percentile[]): number[] {
  // Tools round their percentiles, which may then lie beyond the exact minimum or maximum. Such a
  // minimum is dropped, and such a maximum raised.
  const inner = given.filter(({ share }) => share !== 0 && share !== 1);
  const largestMs = given.reduce((most, { ms }) => Math.max(most, ms), 0);
  const points = given.toSorted((a, b) => a.share - b.share)
    .filter(({ share, ms }) => share !== 0 || inner.every((point) => point.ms >= ms))
    .map((point) => point.share === 1 ? { ...point, ms: largestMs } : point);
  const wrong = points.find(({ share, ms }, i) =>
    !(share >= 0 && share <= 1 && ms >= (points[i - 1]?.ms ?? 0))
  );
  const [first] = points;
  const second = points.find(({ share }) => share > (first?.share ?? 0));
  if (wrong !== undefined || first === undefined || second === undefined) {
    throw new LineError(
      (wrong ?? first)?.line ?? 1,
      "a table needs two or more percentiles from 0 to 100%, whose latencies do not fall",
    );
  }
  const slope = (second.ms - first.ms) / (second.share - first.share);
  const curve = [
    { share: 0, ms: Math.max(0, first.ms - slope * first.share) },
    ...points,
    { share: 1, ms: largestMs },
  ];
  let at = 1;
  return Array.from({ length: STEPS + 1 }, (_, i) => {
    const share = i / STEPS;
    while (at < curve.length - 1 && (curve[at] as Percentile).share <= share) at++;
    const [low, high] = [curve[at - 1], curve[at]] as [Percentile, Percentile];
    if (high.share === low.share) return high.ms;
    return low.ms + (high.ms - low.ms) * (share - low.share) / (high.share - low.share);
  });
}
