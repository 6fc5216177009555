/** Makes all clocks show virtual time inside a run. Every run starts at the same clock readings. */
import hooks from "node:perf_hooks";
import type { Sandbox } from "../../lib/own_code/sandbox.ts";
import { type Clock, noteReading } from "./early_readings.ts";
import { type InRun, liveSandbox, type Real, routed, wrap } from "./routing.ts";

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
function dateOf(sandbox: Sandbox): number {
  sandbox.main.hasReadDate = true;
  return wallClockMs(sandbox);
}

const uptimeUs = (sandbox: Sandbox): number => UPTIME_US + sandbox.readClockUs();

/**
 * Returns the wrapper for a clock function. `msOf` converts that clock's readings to milliseconds.
 */
function clock(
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

const DATE: ProxyHandler<Real> = {
  ...routed((sandbox) => new Date(dateOf(sandbox)).toString()),
  // `new Date()` is not checked for time running backwards: it mostly stamps logs and fixtures.
  construct(real, args, derived) {
    const sandbox = args.length === 0 ? liveSandbox() : undefined;
    return Reflect.construct(real, sandbox === undefined ? args : [dateOf(sandbox)], derived);
  },
};
const DATE_NOW = clock("date", dateOf);
const PERFORMANCE_NOW = clock("uptime", (sandbox) => uptimeUs(sandbox) / 1_000);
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

export function routeClocks(): void {
  const { process, Date: before } = globalThis;
  wrap(globalThis, "Date", DATE);
  // Keep `value.constructor === Date` true, although `Date` has become a proxy.
  if (before !== Date && before.prototype.constructor === before) {
    before.prototype.constructor = Date;
  }
  wrap(Date, "now", DATE_NOW);
  // Under jsdom or fake timers the global `performance` is not that of Node.js, so wrap both.
  for (const each of [performance, hooks.performance]) wrap(each, "now", PERFORMANCE_NOW);
  wrap(process, "hrtime", HRTIME);
  wrap(process.hrtime, "bigint", HRTIME_BIGINT);
  wrap(process, "uptime", UPTIME);
}
