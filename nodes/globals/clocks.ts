/**
 * Makes the clocks show virtual time inside a run. Every run starts at the same clock readings.
 * This file wraps the clocks that measure durations, and `dates.ts` wraps those that tell the date.
 */
import hooks from "node:perf_hooks";
import type { Sandbox } from "../../lib/own_code/sandbox.ts";
import { os } from "./builtins.ts";
import { type Clock, noteReading } from "./early_readings.ts";
import { type InRun, liveSandbox, type Real, routed, wrap, wrapGetter } from "./routing.ts";

/**
 * The date at which each run starts. It lies in the past, so that tokens and the like that a test
 * prepared outside the run have not expired.
 */
const START_MS = Date.UTC(2025, 0, 1);
/** The uptime at which each run starts. It is not 0, which libraries take for "no reading". */
const UPTIME_US = 1_000_000;

/** Returns the sandbox's date in ms, for the simulator's own use, as in a `date` header. */
export function wallClockMs(sandbox: Sandbox): number {
  return START_MS + Math.floor(sandbox.readClockUs() / 1_000 + sandbox.clockOffsetMs);
}

/** Returns the sandbox's date in ms, and records that the user's code has read it. */
export function dateOf(sandbox: Sandbox): number {
  sandbox.main.hasReadDate = true;
  return wallClockMs(sandbox);
}

/** Like `dateOf`, but in µs, for the clocks that are finer than `Date`. */
export function dateUsOf(sandbox: Sandbox): number {
  sandbox.main.hasReadDate = true;
  return START_MS * 1_000 + Math.floor(sandbox.readClockUs() + sandbox.clockOffsetMs * 1_000);
}

const uptimeUs = (sandbox: Sandbox): number => UPTIME_US + sandbox.readClockUs();
const uptimeMs = (sandbox: Sandbox): number => uptimeUs(sandbox) / 1_000;

/**
 * Returns the wrapper for a clock function. `msOf` converts that clock's readings to milliseconds.
 */
export function clock(
  name: Clock,
  inRun: InRun,
  msOf: (reading: never) => number = Number,
): ProxyHandler<Real> {
  const handler = routed(inRun);
  return {
    apply: function trap(real, self, args) {
      const reading = handler.apply?.(real, self, args);
      if (args[0] === undefined) noteReading(liveSandbox(), name, msOf(reading as never), trap);
      return reading;
    },
  };
}

const PERFORMANCE_NOW = clock("uptime", uptimeMs);
const HRTIME = clock("uptime", (sandbox, [since]: [[number, number]?]) => {
  const [seconds, nanos] = since === undefined ? [0, 0] : since;
  const ns = (uptimeUs(sandbox) - seconds * 1e6) * 1_000 - nanos;
  return [Math.floor(ns / 1e9), ns % 1e9];
}, ([seconds, nanos]: [number, number]) => seconds * 1e3 + nanos / 1e6);
const HRTIME_BIGINT = clock(
  "uptime",
  (sandbox) => BigInt(uptimeUs(sandbox)) * 1_000n,
  (ns) => Number(ns) / 1e6,
);
const UPTIME = routed((sandbox) => uptimeUs(sandbox) / 1e6);

const TIME_ORIGIN = routed((sandbox) => (dateUsOf(sandbox) - uptimeUs(sandbox)) / 1_000);
const MARK = routed((sandbox, [name, options]: [string, PerformanceMarkOptions?], real) =>
  real(name, { ...options, startTime: options?.startTime ?? uptimeMs(sandbox) })
);

type Measured = [name: string, start?: string | PerformanceMeasureOptions, end?: string];

/** A measure that is given no end ends at the present time, which the real function reads itself. */
const MEASURE = routed((sandbox, args: Measured, real) => {
  const [name, start, end] = args;
  const options =
    (typeof start === "object" ? { ...start } : { start }) as PerformanceMeasureOptions;
  const hasEnd = (end ?? options.end ?? options.duration) !== undefined;
  return hasEnd ? real(...args) : real(name, { ...options, end: uptimeMs(sandbox) });
});

/** Wraps the clocks that fake timers replace. This runs before each turn, so it must stay cheap. */
export function routeClocks(): void {
  const { process } = globalThis;
  // Under jsdom or fake timers the global `performance` is not that of Node.js, so wrap both.
  for (const each of [performance, hooks.performance]) wrap(each, "now", PERFORMANCE_NOW);
  wrap(process, "hrtime", HRTIME);
  wrap(process.hrtime, "bigint", HRTIME_BIGINT);
  wrap(process, "uptime", UPTIME);
}

export function routeOtherClocks(): void {
  for (const each of [performance, hooks.performance]) {
    wrapGetter(each, "timeOrigin", TIME_ORIGIN);
    wrap(each, "mark", MARK);
    wrap(each, "measure", MEASURE);
  }
  wrap(os, "uptime", UPTIME);
  wrap(globalThis.Deno, "osUptime", routed((sandbox) => Math.floor(uptimeUs(sandbox) / 1e6)));
}
