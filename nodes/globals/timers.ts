/**
 * Runs timers in virtual time inside a run: the global timers, those of `node:timers` and
 * `node:timers/promises`, and `AbortSignal.timeout`.
 */
import { promisify } from "node:util";
import type { Sandbox } from "../../lib/own_code/sandbox.ts";
import { promises, timers } from "./builtins.ts";
import { warnOfOverflow } from "./early_readings.ts";
import { liveSandbox, type Real, routed, wrap } from "./routing.ts";
import { undiciTimer } from "./sockets/undici.ts";
import { VirtualTimer } from "./virtual_timer.ts";

interface TimerOptions {
  readonly signal?: AbortSignal;
  readonly ref?: boolean;
}

/**
 * The virtual time that `setImmediate` takes. At 0, a loop that yields until a deadline would hang.
 */
const IMMEDIATE_MS = 0.05;

/** Returns a timer's delay as Node.js reads it: whole milliseconds, and 1 if out of range. */
function delayOf(sandbox: Sandbox, given: unknown): number {
  const ms = Math.trunc(Number(given));
  if (ms >= 2 ** 31 && ms < Infinity) warnOfOverflow(sandbox, ms);
  return ms >= 1 && ms < 2 ** 31 ? ms : 1;
}

function timer(
  sandbox: Sandbox,
  ms: number,
  callback: unknown,
  args: unknown[],
  repeats = false,
): VirtualTimer {
  if (typeof callback !== "function") throw new TypeError("A timer's callback must be a function");
  const started: VirtualTimer = new VirtualTimer(
    sandbox,
    ms,
    () => callback.apply(started, args),
    repeats,
  );
  return started;
}

function pause(
  sandbox: Sandbox,
  ms: number,
  value: unknown,
  options: TimerOptions = {},
): Promise<unknown> {
  const { signal, ref = true } = options;
  return new Promise((resolve, reject) => {
    const abort = (): void => {
      started.close();
      const error = new Error("The operation was aborted", { cause: signal?.reason });
      reject(Object.assign(error, { name: "AbortError", code: "ABORT_ERR" }));
    };
    const started = new VirtualTimer(sandbox, ms, () => {
      signal?.removeEventListener("abort", abort);
      resolve(value);
    });
    if (!ref) started.unref();
    if (signal?.aborted) abort();
    else signal?.addEventListener("abort", abort, { once: true });
  });
}

async function* ticks(
  sandbox: Sandbox,
  ms: number,
  value: unknown,
  options?: TimerOptions,
): AsyncGenerator {
  for (let dueMs = sandbox.readClockUs() / 1_000 + ms;; dueMs += ms) {
    yield await pause(sandbox, dueMs - sandbox.readClockUs() / 1_000, value, options);
  }
}

/** Makes `util.promisify` of a timer function return the wrapped promise form, not the real one. */
function promisified(name: "setTimeout" | "setImmediate"): ProxyHandler<Real> {
  return { get: (real, key) => key === promisify.custom ? promises[name] : Reflect.get(real, key) };
}

/**
 * Wraps the functions that clear timers. A virtual timer can be cleared even from outside its run.
 */
const CLEAR: ProxyHandler<Real> = {
  apply(real, self, args) {
    const virtual = VirtualTimer.of(args[0], liveSandbox());
    if (virtual === undefined) return Reflect.apply(real, self, args);
    virtual.close();
    return undefined;
  },
};

const TIMEOUT = routed((sandbox, [callback, ms, ...args]: unknown[]) =>
  timer(sandbox, delayOf(sandbox, ms), callback, args)
);

const WITH_CALLBACKS = Object.entries<ProxyHandler<Real>>({
  setTimeout: {
    apply: (real, self, args) => undiciTimer(args) ?? TIMEOUT.apply?.(real, self, args),
    ...promisified("setTimeout"),
  },
  setImmediate: {
    ...routed((sandbox, [callback, ...args]: unknown[]) =>
      timer(sandbox, IMMEDIATE_MS, callback, args)
    ),
    ...promisified("setImmediate"),
  },
  setInterval: routed((sandbox, [callback, ms, ...args]: unknown[]) =>
    timer(sandbox, delayOf(sandbox, ms), callback, args, true)
  ),
  clearTimeout: CLEAR,
  clearImmediate: CLEAR,
  clearInterval: CLEAR,
});

type Paused = [ms: unknown, value: unknown, options?: TimerOptions];

const WITH_PROMISES = Object.entries({
  setTimeout: routed((sandbox, [ms, ...rest]: Paused) =>
    pause(sandbox, delayOf(sandbox, ms), ...rest)
  ),
  setInterval: routed((sandbox, [ms, ...rest]: Paused) =>
    ticks(sandbox, delayOf(sandbox, ms), ...rest)
  ),
  setImmediate: routed((sandbox, args: [unknown, TimerOptions?]) =>
    pause(sandbox, IMMEDIATE_MS, args[0], args[1])
  ),
});
const WAIT = routed((sandbox, [ms, options]: [unknown, TimerOptions?]) =>
  pause(sandbox, delayOf(sandbox, ms), undefined, options)
);
const YIELD = routed((sandbox) => pause(sandbox, IMMEDIATE_MS, undefined));

const SIGNAL = routed((sandbox, [ms]: [number], real) => {
  if (!Number.isSafeInteger(ms) || ms < 0) return real(ms);
  const controller = new AbortController();
  const reason = () => new DOMException("The operation was aborted due to timeout", "TimeoutError");
  new VirtualTimer(sandbox, Math.max(1, ms), () => controller.abort(reason())).unref();
  return controller.signal;
});

/**
 * Queues a microtask with a promise. Some fake timers would hold the microtask back, and if a
 * native microtask throws, Node.js forgets which run it belonged to.
 */
const MICROTASK = routed((sandbox, [callback, ...args]: [Real, ...unknown[]]) => {
  // The callback's result is dropped, so that a promise which it returns is not awaited.
  const call = (): void => {
    callback(...args);
  };
  Promise.resolve().then(call).catch((error) => {
    if (!sandbox.fail(error)) throw error;
  });
});

export function routeTimers(): void {
  const { process } = globalThis;
  for (const [name, handler] of WITH_CALLBACKS) {
    wrap(globalThis, name, handler);
    wrap(timers, name, handler);
  }
  for (const [name, handler] of WITH_PROMISES) wrap(promises, name, handler);
  wrap(promises.scheduler, "wait", WAIT);
  wrap(promises.scheduler, "yield", YIELD);
  wrap(AbortSignal, "timeout", SIGNAL);
  wrap(globalThis, "queueMicrotask", MICROTASK);
  if ("clock" in process.nextTick) wrap(process, "nextTick", MICROTASK);
}
