/**
 * A run shares `process` with the test runner, so this notes who has added each listener for an exit, a
 * signal or an uncaught error. One that outlived its run could swallow the error of a failed test.
 */
import type { Surroundings } from "../../lib/own_code/surroundings.ts";
import { nodeProcess } from "./builtins.ts";
import { type Real, wrap } from "./routing.ts";
import { runs } from "./runs.ts";

export interface Subscription {
  readonly run: Surroundings;
  readonly event: string;
  readonly listener: Real;
  /** Undefined for Deno's own listeners. */
  readonly emitter: NodeJS.EventEmitter | undefined;
}

const ERRORS = /^(uncaughtException|unhandledRejection|error)$/i;
const ENDS = /^(SIG\w+|exit|beforeExit)$/;

/** Those of the processes and runs that have not ended. */
const subscriptions = new Set<Subscription>();

export function subscriptionsTo(name: string): Subscription[] {
  return [...subscriptions].filter(({ event, listener, emitter }) =>
    event === name && (emitter?.rawListeners(name).includes(listener) ?? true)
  );
}

/** Whether a listener stays when its code ends, as it may remove a library's temporary files. */
function stays({ run, event }: Subscription): boolean {
  if (ERRORS.test(event)) return false;
  return run.processName === undefined || (event === "exit" && run.isOver);
}

function subscribing(remove: Real, emitter?: NodeJS.EventEmitter): ProxyHandler<Real> {
  return {
    apply(real, self, args) {
      const [run, event] = [runs.getStore(), String(args[0])];
      if (run === undefined || !(ERRORS.test(event) || ENDS.test(event))) {
        return Reflect.apply(real, self, args);
      }
      // A real signal is meant for the runner. It would arrive in the run that has added the first listener,
      // where an exit ends nothing, so Ctrl-C would not work.
      const result = runs.run(undefined, Reflect.apply, real, self, args);
      const subscription = { run, event, listener: args[1], emitter };
      subscriptions.add(subscription);
      run.onEnd(() => {
        subscriptions.delete(subscription);
        if (!stays(subscription)) runs.run(undefined, Reflect.apply, remove, self, args);
      });
      return result;
    },
  };
}

/** Deno does not tell which of its listeners are left. */
const UNSUBSCRIBE: ProxyHandler<Real> = {
  apply(real, self, args) {
    for (const each of subscriptionsTo(args[0])) {
      if (each.run === runs.getStore() && each.listener === args[1]) subscriptions.delete(each);
    }
    return Reflect.apply(real, self, args);
  },
};

export function routeProcessEvents(): void {
  for (const emitter of [globalThis.process, nodeProcess]) {
    for (const name of ["on", "addListener", "prependListener"]) {
      wrap(emitter, name, subscribing(emitter.off as Real, emitter));
    }
  }
  if (!("Deno" in globalThis)) return;
  wrap(globalThis, "addEventListener", subscribing(removeEventListener as Real));
  wrap(Deno, "addSignalListener", subscribing(Deno.removeSignalListener as Real));
  wrap(Deno, "removeSignalListener", UNSUBSCRIBE);
}
