/**
 * Approximates measured latencies by a latency spec: a short text that fits into a link, and that a
 * form, a simulation and a cluster accept. None of those can take a file of samples.
 *
 * The samples are cut at some of their quantiles, and between two cuts all latencies are equally
 * likely. The cuts are closer in the tail, because a quorum waits for the slow replicas.
 */
import { quantileSorted } from "d3-array";
import { type Distribution, LEGS, type Legs } from "../random/latency.ts";

/** The quantiles at which the samples are cut, each as the share of samples below it. */
const CUTS: readonly number[] = [
  ...Array.from({ length: 15 }, (_, i) => Number((0.06 * i).toFixed(2))),
  ...[0.9, 0.94, 0.965, 0.98, 0.99, 0.994, 0.997, 0.9985, 0.9993, 0.9997, 0.9999, 1],
];
const DIGITS = 4;

/**
 * Returns a latency spec that approximates legs which were read from a file of samples (see
 * `lib/readers/latencies/samples.ts`).
 */
export function measuredSpec(legs: Legs): string {
  const specs = LEGS.map((leg) => distributionSpec(legs[leg]));
  const [first] = specs;
  if (specs.every((spec) => spec === first)) return first as string;
  return LEGS.map((leg, i) => `${leg}=${specs[i]}`).join(";");
}

function distributionSpec({ shape, spec }: Distribution): string {
  if (shape.kind !== "empirical") return spec;
  const sorted = [...shape.samples.toSorted()];
  const cuts = CUTS.map((share) => Number(quantileSorted(sorted, share)?.toPrecision(DIGITS)));
  const pieces: { weight: number; low: number; high: number }[] = [];
  for (const [i, share] of CUTS.entries()) {
    const low = cuts[i - 1];
    const high = cuts[i];
    if (low === undefined || high === undefined) continue;
    const weight = share - (CUTS[i - 1] as number);
    const last = pieces.at(-1);
    // Many equal samples yield several pieces of zero width at the same latency, which are merged
    // into one.
    if (last !== undefined && last.low === low && last.high === high) last.weight += weight;
    else pieces.push({ weight, low, high });
  }
  const texts = pieces.map(({ low, high }) => low === high ? `${low}` : `uniform(${low},${high})`);
  if (texts.length === 1) return texts[0] as string;
  const terms = pieces.map(({ weight }, i) => `${Number(weight.toFixed(6))}*${texts[i]}`);
  return `mix(${terms.join("+")})`;
}
