/** A table of percentiles as a distribution: between two of them all latencies are equally likely. */
import { LineError, type Measurements } from "./measurements.ts";

export interface Percentile {
  readonly line: number;
  /** From 0 to 1. */
  readonly share: number;
  readonly ms: number;
}

/** The distribution is kept as this many equal steps, which resolves the 99.999th percentile. */
const STEPS = 100_000;

/** `largestMs` is the maximum, if the file names it apart. Throws {@link LineError}. */
export function fromPercentiles(
  given: readonly Percentile[],
  largestMs: number | null,
  about: Pick<Measurements, "units" | "columns" | "rowsLeftOut" | "notes">,
): Measurements {
  const points = given.toSorted((a, b) => a.share - b.share);
  const wrong = points.find(({ share, ms }, i) =>
    !(share >= 0 && share <= 1 && ms >= (points[i - 1]?.ms ?? 0))
  );
  const [first, last] = [points[0], points.at(-1)];
  const second = points.find(({ share }) => share > (first?.share ?? 0));
  if (wrong !== undefined || first === undefined || second === undefined || last === undefined) {
    throw new LineError(
      (wrong ?? first)?.line ?? 1,
      "a table needs two or more percentiles from 0 to 100%, whose latencies do not fall",
    );
  }
  const slope = (second.ms - first.ms) / (second.share - first.share);
  const curve = [
    { share: 0, ms: Math.max(0, first.ms - slope * first.share) },
    ...points,
    { share: 1, ms: Math.max(last.ms, largestMs ?? 0) },
  ];
  let at = 1;
  const ms = Array.from({ length: STEPS + 1 }, (_, i) => {
    const share = i / STEPS;
    while (at < curve.length - 1 && (curve[at] as Percentile).share <= share) at++;
    const [low, high] = [curve[at - 1], curve[at]] as [Percentile, Percentile];
    if (high.share === low.share) return high.ms;
    return low.ms + (high.ms - low.ms) * (share - low.share) / (high.share - low.share);
  });
  const percent = Number((100 * first.share).toPrecision(6));
  const notes = [
    ...about.notes,
    "Latencies between the percentiles are interpolated" +
    (first.share > 0 ? `, and those below ${percent}% are extrapolated.` : "."),
    "Each counts as one message: if they are whole requests, the prediction is too slow.",
  ];
  return { ...about, kind: "percentiles", ms: new Map([["all", ms]]), count: given.length, notes };
}
