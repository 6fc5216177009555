/** Makes `Date`, `Temporal.Now` and `Intl.DateTimeFormat` tell the virtual date inside a run. */
import type { Sandbox } from "../../lib/own_code/sandbox.ts";
import { clock, dateOf, dateUsOf } from "./clocks.ts";
import { liveSandbox, type Real, routed, wrap, wrapGetter } from "./routing.ts";

/** The global `Date` may become a mock that calls the wrapper, which must not call it back. */
const FirstDate = Date;
const wrappedNows = new WeakSet<object>();

const DATE: ProxyHandler<Real> = {
  ...routed((sandbox) => new FirstDate(dateOf(sandbox)).toString()),
  // `new Date()` is not checked for time running backwards: it mostly stamps logs and fixtures.
  construct(real, args, derived) {
    const sandbox = args.length === 0 ? liveSandbox() : undefined;
    return Reflect.construct(real, sandbox === undefined ? args : [dateOf(sandbox)], derived);
  },
};
const DATE_NOW = clock("date", dateOf);

function instantOf(sandbox: Sandbox): Temporal.Instant {
  return new Temporal.Instant(BigInt(dateUsOf(sandbox)) * 1_000n);
}

function zonedOf(sandbox: Sandbox, [zone]: [Temporal.TimeZoneLike?]): Temporal.ZonedDateTime {
  return instantOf(sandbox).toZonedDateTimeISO(zone ?? Temporal.Now.timeZoneId());
}

const epochMsOf = (time: Temporal.Instant): number => time.epochMilliseconds;

const TEMPORAL_NOW = Object.entries({
  instant: clock("date", instantOf, epochMsOf),
  zonedDateTimeISO: clock("date", zonedOf, epochMsOf),
  plainDateTimeISO: routed((sandbox, args) => zonedOf(sandbox, args).toPlainDateTime()),
  plainDateISO: routed((sandbox, args) => zonedOf(sandbox, args).toPlainDate()),
  plainTimeISO: routed((sandbox, args) => zonedOf(sandbox, args).toPlainTime()),
});

/** A formatter that is given no date formats the present one. */
const FORMAT = routed(
  (sandbox, _args, real) => real(dateOf(sandbox)),
  ([date]) => date === undefined ? liveSandbox() : undefined,
);

/** Wraps the clocks that fake timers and mocks of the date replace. */
export function routeDates(): void {
  const before = Date;
  wrap(globalThis, "Date", DATE);
  // Keep `value.constructor === Date` true, although `Date` has become a proxy.
  if (before !== Date && before.prototype.constructor === before) {
    before.prototype.constructor = Date;
  }
  wrap(Date, "now", DATE_NOW);
  // Fake timers replace `Temporal` together with `Date`. A mock of `Temporal` alone is left to hold.
  const now = globalThis.Temporal?.Now;
  if (before === Date || now === undefined || wrappedNows.has(now)) return;
  wrappedNows.add(now);
  for (const [name, handler] of TEMPORAL_NOW) wrap(now, name, handler);
}

export function routeDateFormats(): void {
  const prototype = globalThis.Intl?.DateTimeFormat.prototype;
  wrap(prototype, "formatToParts", FORMAT);
  // `format` is a getter, which returns a function that is bound to its formatter.
  const formats = new WeakMap<Real, Real>();
  wrapGetter(prototype, "format", {
    apply(getter, formatter) {
      const format = Reflect.apply(getter, formatter, []) as Real;
      if (!formats.has(format)) formats.set(format, new Proxy(format, FORMAT));
      return formats.get(format);
    },
  });
}
