/**
 * Decides between a run's date and a test's mock of the date.
 *
 * A mock that is there when a run begins, such as a test runner's fake timers, is overridden. A
 * mock that the run's own code installs is meant for that run, so it holds. That is why the date,
 * unlike the timers, is wrapped again at the start of a run and not before each turn.
 */
import hooks from "node:perf_hooks";
import type { Sandbox } from "../../lib/own_code/sandbox.ts";
import type { Warnings } from "../../lib/own_code/warnings.ts";
import { nodeProcess } from "./builtins.ts";
import { clock, dateOf } from "./clocks.ts";
import { routeDates } from "./dates.ts";
import { isWrapper, wrap } from "./routing.ts";

/** How much further than real time a mock that follows real time may advance, as it does in steps. */
const STEP_MS = 500;
/** How far a test may advance fake timers without having chosen a date. */
const ADVANCE_MS = 60_000;
const DAY_MS = 86_400_000;

/** For each wrapper of a mock's `Date.now`, the function that reads the overridden mock. */
const overridden = new WeakMap<object, () => number>();
/** The calls of `fuzz` and `simulate`, known by their warnings, in which a run has left a mock. */
const leftIn = new WeakSet<Warnings>();

/** True for the runtime's own function. A proxy or a bound function prints without its name. */
function isNative(value: unknown, name: string): boolean {
  return typeof value === "function" && !isWrapper(value) &&
    Function.prototype.toString.call(value).startsWith(`function ${name}() { [native code]`);
}

function isMock(value: unknown, name: string): boolean {
  return typeof value === "function" && !isWrapper(value) && !isNative(value, name);
}

/** Wraps the date, whether it is the runtime's or a mock. */
export function overrideDate(): void {
  const [mock, { now }] = [Date, Date];
  const read = (): number => now.call(mock);
  const isMocked = isMock(now, "now");
  if (isMocked && isMock(mock, "Date")) {
    // Libraries such as timekeeper have one mock of `Date`, whose `now` keeps this wrapper. So the
    // wrapper gives way when a run installs that mock again.
    wrap(mock, "now", clock("date", (sandbox) => Date === mock ? read() : dateOf(sandbox)));
  }
  routeDates();
  if (isMocked) overridden.set(Date.now, read);
}

/**
 * Runs before each turn. A mock that is older than the wrappers puts back the runtime's own date
 * when it is removed.
 */
export function keepDateVirtual(): void {
  if (isNative(Date, "Date") || isNative(Date.now, "now")) routeDates();
}

/**
 * Returns a function that tells whether the test has set a mock's date, before or since this call.
 * Fake timers that are given no date begin at 0 or at the real date.
 */
function watchMock(read: () => number): () => boolean {
  const [firstMs, firstUptime] = [read(), nodeProcess.uptime()];
  // The real date of such timers is that of their installation, which may be long ago.
  const sinceStartMs = firstMs - hooks.performance.timeOrigin;
  const isReal = sinceStartMs > -ADVANCE_MS && sinceStartMs < firstUptime * 1_000 + ADVANCE_MS;
  const isChosen = !isReal && Math.abs(firstMs) > DAY_MS;
  return () => {
    if (isChosen) return true;
    const movedMs = read() - firstMs;
    return movedMs < 0 || movedMs > (nodeProcess.uptime() - firstUptime) * 1_000 + STEP_MS;
  };
}

/**
 * Overrides any mock of the date for a run that begins, and warns if the run then relies on that
 * mock. Setting a mock to the date that it already has cannot be seen. So a mock that an earlier
 * seed has left counts as set, unless this seed installs it again.
 */
export function beginDate(main: Sandbox): void {
  overrideDate();
  const { warnings, scenario } = main.live;
  const read = overridden.get(Date.now);
  const wasSet = read && watchMock(read);
  main.onEnd(() => {
    if (isMock(Date, "Date") || isMock(Date.now, "now")) {
      leftIn.add(warnings);
    } else if (wasSet !== undefined && main.hasReadDate && (leftIn.has(warnings) || wasSet())) {
      warnings.add(
        "mocked-date",
        `Seed ${scenario.seed} has ignored a mock of the date, which was installed before that ` +
          "run. Install the mock inside the function, and remove it with cluster.onEnd",
      );
    }
  });
}
