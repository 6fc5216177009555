/** Formats the figures of a load test as text, for both the terminal and the report. */
import type { LatencySummary } from "../stats/histogram.ts";
import type { ThresholdResult } from "./thresholds.ts";

/**
 * Formats a time with three significant digits, but keeps every digit before the decimal point:
 * "0.84 ms", "12.4 ms", "1240 ms".
 */
export function msText(ms: number): string {
  return `${ms >= 100 ? Math.round(ms) : Number(ms.toPrecision(3))} ms`;
}

/**
 * Formats a percentage with three significant digits, so that a few errors among millions do not
 * show as "0%".
 */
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

/**
 * Returns the name and the formatted value of each latency figure, such as "p99" and "12.4 ms". The
 * value is a dash if nothing succeeded.
 */
export function latencyTexts(figures: LatencySummary): (readonly [name: string, text: string])[] {
  return LATENCIES.map(([name, field]) => {
    const ms = figures[field];
    return [name, ms === null ? "–" : msText(ms)];
  });
}

/**
 * Formats the value that was measured for a threshold, such as "12.4 ms", "0.35%" or "no
 * measurement".
 */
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
