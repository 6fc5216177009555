/**
 * A run shares `process` with the test runner, so this notes who has added each listener for an exit, a
 * signal or an uncaught error. One that outlived its run could swallow the error of a failed test.
 */
import type { Surroundings } from "../../lib/own_code/surroundings.ts";
import { nodeProcess } from "./builtins.ts";
import { currentCode } from "./exit_code.ts";
import { excuse } from "./real_work/races.ts";
import { type Real, scopeIn, wrap } from "./routing.ts";
import { runs } from "./runs.ts";

interface Subscription {
  readonly run: Surroundings;
  readonly event: string;
  readonly listener: Real;
  /** Undefined for Deno's own listeners. */
  readonly emitter: NodeJS.EventEmitter | undefined;
}

const ERRORS = /^(uncaughtException|unhandledRejection|error)$/i;
const ENDS = /^(SIG\w+|exit|beforeExit|(before)?unload)$/;
const EXITS = ["exit", "unload"];

/** Those of the processes and runs that have not ended. */
const subscriptions = new Set<Subscription>();

/** Listeners for the exit of processes that ended with their run. They may remove temporary files. */
const leftOver: Subscription[] = [];

function isListening({ event, listener, emitter }: Subscription): boolean {
  return emitter?.rawListeners(event).includes(listener) ?? true;
}

export function subscriptionsTo(name: string): Subscription[] {
  return [...subscriptions].filter((each) => each.event === name && isListening(each));
}

function tellOfExit({ event, listener, emitter }: Subscription): void {
  const told = event === "exit" ? Number(currentCode() ?? 0) : new Event(event);
  if (typeof listener === "function") listener.call(emitter, told);
  else (listener as EventListenerObject).handleEvent(told as Event);
}

export function exitListenersOf(run: Surroundings): (() => void)[] {
  return EXITS.flatMap(subscriptionsTo)
    .filter((each) => each.run === run)
    .map((each) => () => tellOfExit(each));
}

/** Each runs in its dead process, where it cannot change the runner's code. */
function callLeftOver(): void {
  for (const each of leftOver) {
    excuse(each.run);
    scopeIn(each.run)(() => tellOfExit(each));
  }
}

/** The function's listeners for signals and for the exit stay, as it is the runner's own code. */
function endSubscription(subscription: Subscription, remove: () => void): void {
  const { run, event } = subscription;
  if (!subscriptions.delete(subscription) || (run === run.main && !ERRORS.test(event))) return;
  if (EXITS.includes(event) && run.main.isEnding && isListening(subscription)) {
    if (leftOver.push(subscription) === 1) globalThis.process.on("exit", callLeftOver);
  }
  remove();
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
      const removeThis = (): void => void Reflect.apply(remove, self, args);
      run.onEnd(() => runs.run(undefined, endSubscription, subscription, removeThis));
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
  wrap(globalThis, "removeEventListener", UNSUBSCRIBE);
  wrap(Deno, "removeSignalListener", UNSUBSCRIBE);
}
