/** Wraps global functions. A call from inside a run is simulated, and any other call is real. */
import { AsyncResource } from "node:async_hooks";
import type { Sandbox } from "../../lib/own_code/sandbox.ts";
import { withExitCodeOf } from "./exit_code.ts";
import { callingSandbox } from "./real_work/races.ts";
import { sandboxContext } from "./sandbox_context.ts";

export type Real = (...args: unknown[]) => unknown;
/**
 * Simulates a call that came from a sandbox. `real` calls the original function outside the run,
 * because the original may itself use wrapped functions.
 */
export type InRun = (sandbox: Sandbox, args: never, real: Real, self: object) => unknown;

const wrappers = new WeakSet<object>();

/**
 * Returns the calling code's sandbox, unless its run is over. A real socket or file may outlive the
 * run that opened it, and must then get the real timers again.
 */
export function liveSandbox(): Sandbox | undefined {
  const sandbox = callingSandbox();
  return sandbox?.isOver ? undefined : sandbox;
}

/** Runs a callback of the application in its sandbox. If the callback throws, the run fails. */
export type Scope = (callback: () => unknown) => void;

/** Returns a `Scope` for a sandbox. It also restores the application's current async contexts. */
export function scopeIn(sandbox: Sandbox): Scope {
  const context = sandboxContext.run(sandbox, () => new AsyncResource("DynamoSimulator"));
  return (callback) => {
    try {
      context.runInAsyncScope(withExitCodeOf, undefined, sandbox, callback);
    } catch (error) {
      sandbox.fail(error);
    }
  };
}

export function isWrapper(value: object): boolean {
  return wrappers.has(value);
}

/**
 * Replaces `owner[name]` with a proxy, which keeps the function's properties. Does nothing if there
 * is no such function, or if it is already wrapped.
 */
export function wrap(
  owner: object | undefined,
  name: string | symbol,
  handler: ProxyHandler<Real>,
): void {
  const real = (owner as Record<string | symbol, unknown> | undefined)?.[name];
  if (typeof real !== "function" || wrappers.has(real)) return;
  const wrapper = new Proxy(real as Real, handler);
  wrappers.add(wrapper);
  if (Reflect.set(owner as object, name, wrapper)) return;
  Reflect.defineProperty(owner as object, name, {
    value: wrapper,
    writable: true,
    configurable: true,
  });
}

/** Like `wrap`, for the getter of a property that `owner` has or inherits. */
export function wrapGetter(
  owner: object | undefined,
  name: string,
  handler: ProxyHandler<Real>,
): void {
  if (owner === undefined || !(name in owner)) return;
  const property = Object.getOwnPropertyDescriptor(owner, name);
  if (property === undefined) return wrapGetter(Object.getPrototypeOf(owner), name, handler);
  wrap(property, "get", handler);
  Reflect.defineProperty(owner, name, property);
}

/**
 * Returns a proxy handler that calls `inRun` for code in a run, and the real function otherwise.
 */
export function routed(
  inRun: InRun,
  sandboxOf: (args: unknown[]) => Sandbox | undefined = liveSandbox,
): ProxyHandler<Real> {
  return {
    apply(real, self, args) {
      const sandbox = sandboxOf(args);
      if (sandbox === undefined) return Reflect.apply(real, self, args);
      return inRun(
        sandbox,
        args as never,
        (...given) => sandboxContext.run(undefined, Reflect.apply, real, self, given),
        self,
      );
    },
  };
}

/** Returns a proxy handler that calls `note` for code in a run, and then the real function. */
export function noted(
  note: (sandbox: Sandbox, args: never[], self: object) => void,
): ProxyHandler<Real> {
  return {
    apply(real, self, args) {
      const sandbox = liveSandbox();
      if (sandbox !== undefined) note(sandbox, args as never[], self);
      return Reflect.apply(real, self, args);
    },
  };
}
