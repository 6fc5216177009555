/** Figures of a load test as text, the same in the terminal and in the report. */
import type { LatencySummary } from "../stats/histogram.ts";
import type { ThresholdResult } from "./thresholds.ts";

/** Three significant digits, but never fewer than the whole number: "0.84 ms", "12.4 ms", "1240 ms". */
export function msText(ms: number): string {
  return `${ms >= 100 ? Math.round(ms) : Number(ms.toPrecision(3))} ms`;
}

/** A few errors among millions are not "0%". */
export function percentText(percent: number): string {
  return `${percent === 0 || percent >= 100 ? percent : Number(percent.toPrecision(3))}%`;
}

const LATENCIES = [
  ["mean", "meanMs"],
  ["p50", "p50Ms"],
  ["p90", "p90Ms"],
  ["p95", "p95Ms"],
  ["p99", "p99Ms"],
  ["p99.9", "p999Ms"],
  ["max", "maxMs"],
] as const;

/** Pairs such as "p99" and "12.4 ms"; a dash if nothing succeeded. */
export function latencyTexts(figures: LatencySummary): (readonly [name: string, text: string])[] {
  return LATENCIES.map(([name, field]) => {
    const ms = figures[field];
    return [name, ms === null ? "–" : msText(ms)];
  });
}

/** "12.4 ms", "0.35%", "no measurement". */
export function measuredText({ measured, unit }: ThresholdResult): string {
  if (measured === null) return "no measurement";
  switch (unit) {
    case "ms":
      return msText(measured);
    case "%":
      return percentText(measured);
    case "/s":
      return `${measured.toFixed(1)}/s`;
    case "":
      return `${measured}`;
  }
}
