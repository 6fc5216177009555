/**
 * Overlaid latency histograms: gets and puts of one load, or of two. Each has its own bins (those of its
 * HDR histogram), so they are redistributed to common bins. Each bin shows a share of the requests, so
 * that loads of different sizes can be compared.
 */
import type { LoadRunView } from "../../contract/api.ts";
import { sideOf } from "./load_curves.ts";

/** The maximum of a run's own histogram (`LatencyRecorder.buckets`), so that the bins agree. */
export const BINS_MAX = 60;

interface OverlayBin {
  readonly fromMs: number;
  /** Infinity in the last bin, which counts all slower requests. */
  readonly toMs: number;
}

interface OverlaySeries {
  readonly label: string;
  readonly side: "get" | "put";
  /** Of the second of two loads. */
  readonly isCompared: boolean;
  /** For each bin, the share of the acknowledged requests, 0 … 1. */
  readonly shares: readonly number[];
}

export interface Overlay {
  readonly bins: readonly OverlayBin[];
  readonly binMs: number;
  readonly endMs: number;
  readonly shareMax: number;
  readonly series: readonly OverlaySeries[];
}

type Result = NonNullable<LoadRunView["findings"]>["operations"][number];

/** The overlay of the requests of one load, or of two; null if none was acknowledged. */
export function overlayOf(run: LoadRunView, compared: LoadRunView | null = null): Overlay | null {
  const shown = [run, ...(compared === null ? [] : [compared])].flatMap((each) =>
    (each.findings?.operations ?? []).filter(({ histogram }) => histogram.length > 0)
      .map((result) => ({ run: each, result }))
  );
  if (shown.length === 0) return null;
  // The percentile includes errors, which may lie far beyond the histogram.
  const ends = shown.map(({ result }) =>
    Math.min(result.p999Ms ?? 0, result.histogram.at(-1)?.toMs ?? 0)
  );
  const slowest = Math.max(...ends, 0.01);
  const binMs = niceStep(slowest / BINS_MAX);
  // One more bin for the slowest request itself, and one for everything beyond the axis.
  const count = Math.floor(slowest / binMs + 1e-9) + 2;
  const bins = Array.from({ length: count }, (_, i) => ({
    fromMs: round(i * binMs),
    toMs: i === count - 1 ? Infinity : round((i + 1) * binMs),
  }));
  const series = shown.map(({ run: each, result }) => ({
    label: compared === null ? result.operation : `${result.operation}, ${each.name}`,
    side: sideOf(result.operation),
    isCompared: each === compared,
    shares: redistribute(result, bins, binMs),
  }));
  return {
    bins,
    binMs,
    endMs: round(count * binMs),
    shareMax: Math.max(0.01, ...series.flatMap((s) => s.shares)),
    series,
  };
}

/** Distributes each of the result's bins evenly over the common bins that it overlaps. */
function redistribute(result: Result, bins: readonly OverlayBin[], binMs: number): number[] {
  const counts = new Array<number>(bins.length).fill(0);
  const last = bins.length - 1;
  for (const { fromMs, toMs, count } of result.histogram) {
    const width = Math.max(toMs - fromMs, 1e-9);
    const first = Math.min(last, Math.floor(fromMs / binMs));
    const final = Math.min(last, Math.max(first, Math.ceil(toMs / binMs) - 1));
    for (let i = first; i <= final; i++) {
      const bin = bins[i];
      if (bin === undefined) continue;
      const overlap = Math.min(toMs, bin.toMs) - Math.max(fromMs, bin.fromMs);
      const share = first === final ? 1 : Math.max(0, overlap) / width;
      counts[i] = (counts[i] ?? 0) + count * share;
    }
  }
  const total = counts.reduce((sum, count) => sum + count, 0);
  return counts.map((count) => total === 0 ? 0 : count / total);
}

/** The smallest 1, 2 or 5 times a power of ten that is at least `min`. */
export function niceStep(min: number): number {
  const power = 10 ** Math.floor(Math.log10(min));
  const step = [1, 2, 5, 10].find((candidate) => candidate * power >= min * (1 - 1e-9)) ?? 10;
  return round(step * power);
}

function round(value: number): number {
  return Number(value.toPrecision(9));
}
