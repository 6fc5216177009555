/** Parses durations as people write them: `10 ms`, `250us`, `1.5 seconds`. */

export const TIME_UNITS = ["ns", "µs", "ms", "s", "min", "h"] as const;
export type TimeUnit = typeof TIME_UNITS[number];

/** Each unit's names, and its length as `factor` times 10 to the `exponent` ms. */
const UNITS: Readonly<Record<TimeUnit, { names: RegExp; exponent: number; factor: number }>> = {
  "ns": { names: /^(ns|nsecs?|nanos|nanose[ck]\p{L}*)$/iu, exponent: -6, factor: 1 },
  "µs": { names: /^([uµ](s|secs?)|micros|mi[ck]rose[ck]\p{L}*)$/iu, exponent: -3, factor: 1 },
  "ms": { names: /^(ms|msecs?|millis|millise[ck]\p{L}*)$/iu, exponent: 0, factor: 1 },
  "s": { names: /^(s|se[ck]s?|seconde?s?|sekunden?)$/i, exponent: 3, factor: 1 },
  "min": { names: /^(mins?|minutes?)$/i, exponent: 3, factor: 60 },
  "h": { names: /^(h|hours?)$/i, exponent: 3, factor: 3_600 },
};

/**
 * Returns the time unit with this name or abbreviation, in upper or lower case; null if there is
 * none.
 */
export function timeUnitNamed(name: string): TimeUnit | null {
  return TIME_UNITS.find((unit) => UNITS[unit].names.test(name)) ?? null;
}

/**
 * Converts a value in this unit to ms. It moves the decimal point in the number's text, because a
 * multiplication would round: 0.00239 s must be the same number as 2.39 ms.
 */
export function inMs(value: number, unit: TimeUnit): number {
  const { exponent, factor } = UNITS[unit];
  if (exponent === 0 || !Number.isFinite(value)) return value;
  const [digits, power] = value.toExponential().split("e");
  return Number(`${digits}e${Number(power) + exponent}`) * factor;
}

/**
 * Parses a number with an optional time unit, and returns it in ms. A number without a unit is in
 * the unit `bare`. Returns NaN for any other text.
 */
export function durationMs(text: string, bare: TimeUnit = "ms"): number {
  const [, number = "", name = ""] = /^(.*[\d.])\s*(\p{L}*)$/u.exec(text.trim()) ?? [];
  const unit = name === "" ? bare : timeUnitNamed(name);
  return number === "" || unit === null ? NaN : inMs(Number(number), unit);
}

/**
 * Rewrites a duration with a unit as a plain number of ms. Any other text is returned unchanged, so
 * that an error can show it.
 */
export function withoutUnit(text: string): string {
  const ms = durationMs(text);
  return Number.isFinite(ms) && /\p{L}\s*$/u.test(text) ? `${ms}` : text;
}
