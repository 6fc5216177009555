/** The clocks of a run. Each begins at the same time in every run. */
import hooks from "node:perf_hooks";
import type { Surroundings } from "../../lib/own_code/surroundings.ts";
import { type Clock, noteReading } from "./early_readings.ts";
import { type InRun, liveRun, type Real, routed, wrap } from "./routing.ts";

/** In the past, so that what a test has prepared outside the run has not expired. */
const START_MS = Date.UTC(2025, 0, 1);
/** Libraries take a reading of 0 for none. */
const UPTIME_US = 1_000_000;

const dateOf = (run: Surroundings): number =>
  START_MS + Math.floor(run.readClockUs() / 1_000 + run.clockOffsetMs);
const uptimeUs = (run: Surroundings): number => UPTIME_US + run.readClockUs();

/** `msOf` converts a reading. */
function clock(
  name: Clock,
  inRun: InRun,
  msOf: (reading: never) => number = Number,
): ProxyHandler<Real> {
  const handler = routed(inRun);
  return {
    apply: function trap(real, self, args) {
      const reading = handler.apply?.(real, self, args);
      if (args[0] === undefined) noteReading(liveRun(), name, msOf(reading as never), trap);
      return reading;
    },
  };
}

const DATE: ProxyHandler<Real> = {
  ...routed((run) => new Date(dateOf(run)).toString()),
  // Such dates are mostly stamps in logs and fixtures, so they do not count as early readings.
  construct(real, args, derived) {
    const run = args.length === 0 ? liveRun() : undefined;
    return Reflect.construct(real, run === undefined ? args : [dateOf(run)], derived);
  },
};
const DATE_NOW = clock("date", dateOf);
const PERFORMANCE_NOW = clock("uptime", (run) => uptimeUs(run) / 1_000);
const HRTIME = clock("uptime", (run, [[seconds, nanos] = [0, 0]]: [[number, number]?]) => {
  const ns = (uptimeUs(run) - seconds * 1e6) * 1_000 - nanos;
  return [Math.floor(ns / 1e9), ns % 1e9];
}, ([seconds, nanos]: [number, number]) => seconds * 1e3 + nanos / 1e6);
const HRTIME_BIGINT = clock(
  "uptime",
  (run) => BigInt(uptimeUs(run)) * 1_000n,
  (ns) => Number(ns) / 1e6,
);
const UPTIME = routed((run) => uptimeUs(run) / 1e6);

export function routeClocks(): void {
  const { process, Date: before } = globalThis;
  wrap(globalThis, "Date", DATE);
  // Code compares a value's constructor with `Date`.
  if (before !== Date && before.prototype.constructor === before) {
    before.prototype.constructor = Date;
  }
  wrap(Date, "now", DATE_NOW);
  // They differ under jsdom and under fake timers.
  for (const each of [performance, hooks.performance]) wrap(each, "now", PERFORMANCE_NOW);
  wrap(process, "hrtime", HRTIME);
  wrap(process.hrtime, "bigint", HRTIME_BIGINT);
  wrap(process, "uptime", UPTIME);
}
