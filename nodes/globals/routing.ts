/** Wraps a function, so that a call goes to the run that it comes from, and otherwise to the function. */
import { AsyncResource } from "node:async_hooks";
import type { Surroundings } from "../../lib/own_code/surroundings.ts";
import { withExitCodeOf } from "./exit_code.ts";
import { callingRun } from "./real_work/races.ts";
import { runs } from "./runs.ts";

export type Real = (...args: unknown[]) => unknown;
/** `real` calls the wrapped function, outside the run: it may use other wrapped ones. */
export type InRun = (run: Surroundings, args: never, real: Real) => unknown;

const wrappers = new WeakSet<object>();

/** A real socket or a file may outlive the run that opened it, and then has the real timers again. */
export function liveRun(): Surroundings | undefined {
  const run = callingRun();
  return run?.isOver ? undefined : run;
}

/** Calls back into the application. An error that it throws fails the run. */
export type Scope = (act: () => unknown) => void;

/** A callback has the application's own async contexts of this moment too. */
export function scopeIn(run: Surroundings): Scope {
  const context = runs.run(run, () => new AsyncResource("DynamoSimulator"));
  return (act) => {
    try {
      context.runInAsyncScope(withExitCodeOf, undefined, run, act);
    } catch (error) {
      run.fail(error);
    }
  };
}

export function isWrapper(value: object): boolean {
  return wrappers.has(value);
}

/** Does nothing if the owner lacks the function, or has a wrapper already. A proxy keeps its properties. */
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

export function routed(
  inRun: InRun,
  runOf: (args: unknown[]) => Surroundings | undefined = liveRun,
): ProxyHandler<Real> {
  return {
    apply(real, self, args) {
      const run = runOf(args);
      if (run === undefined) return Reflect.apply(real, self, args);
      return inRun(
        run,
        args as never,
        (...given) => runs.run(undefined, Reflect.apply, real, self, given),
      );
    },
  };
}
