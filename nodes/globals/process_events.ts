/**
 * A run shares `process` with the test runner. So each start of a process has an emitter of its own, which
 * gets its listeners for signals, for its exit and for uncaught errors. On the real one they would outlive
 * it, and could swallow the error of a failed test.
 */
import { EventEmitter } from "node:events";
import { constants } from "node:os";
import type { Surroundings } from "../../lib/own_code/surroundings.ts";
import { nodeProcess } from "./builtins.ts";
import { currentCode } from "./exit_code.ts";
import { framesBelow } from "./frames.ts";
import { callingRun, excuse } from "./real_work/races.ts";
import { type InRun, type Real, routed, scopeIn, wrap } from "./routing.ts";
import { runs } from "./runs.ts";

interface RunEvents {
  /** Those of the function and of all starts of the processes. */
  readonly emitters: Map<Surroundings, EventEmitter>;
  /** The events that any of them has ever listened for. */
  readonly awaited: Set<unknown>;
}

const ERRORS = /^(uncaughtException|unhandledRejection)$/;
const ENDS = /^(exit|beforeExit)$/;
const OF_DENO = /^(error|unhandledrejection|unload|beforeunload)$/;

/** Listeners that the application's own files have added outside a run, unlike a runner or a library. */
const ofModules = new EventEmitter().setMaxListeners(0);
const eventsByRun = new WeakMap<Surroundings, RunEvents>();
/** Listeners for the exit of processes that ended with their run. They may remove temporary files. */
const leftOver: (() => void)[] = [];

export function isSignal(event: unknown): boolean {
  return Object.hasOwn(constants.signals, String(event));
}

export function eventsOf({ main }: Surroundings): RunEvents {
  const events = eventsByRun.get(main) ?? { emitters: new Map(), awaited: new Set() };
  eventsByRun.set(main, events);
  return events;
}

function emitterOf(run: Surroundings): EventEmitter {
  const { emitters, awaited } = eventsOf(run);
  const known = emitters.get(run);
  if (known !== undefined) return known;
  const emitter = new EventEmitter().setMaxListeners(0).on(
    "newListener",
    (name) => awaited.add(name),
  );
  emitters.set(run, emitter);
  if (run !== run.main) run.onEnd(() => run.main.isEnding && leaveExitListeners(run));
  return emitter;
}

export function exitListenersOf(run: Surroundings): (() => void)[] {
  const listeners = (event: string) => emitterOf(run).listeners(event);
  return [
    ...listeners("exit").map((each) => () => each.call(nodeProcess, Number(currentCode() ?? 0))),
    ...listeners("unload").map((each) => () => each(new Event("unload"))),
  ];
}

/** They run when the runner exits, but in their dead process, where they cannot change the runner's code. */
function leaveExitListeners(run: Surroundings): void {
  for (const listener of exitListenersOf(run)) {
    if (leftOver.length === 0) {
      runs.run(
        undefined,
        () => globalThis.process.on("exit", () => leftOver.forEach((call) => call())),
      );
    }
    leftOver.push(() => {
      excuse(run);
      scopeIn(run)(listener);
    });
  }
}

export function listenersOfModules(event: string): Real[] {
  return ofModules.rawListeners(event) as Real[];
}

/** The calling code, if it is in a run and has its own listeners for this event. */
function ownerOf([event, listener]: unknown[]): Surroundings | undefined {
  const isOwn = isSignal(event) || ERRORS.test(String(event)) || ENDS.test(String(event));
  return isOwn && typeof listener !== "object" ? runs.getStore() : undefined;
}

/** `once` needs no wrapper, as it calls `on`. */
function adding(method: "on" | "prependListener"): ProxyHandler<Real> {
  return {
    apply: function add(real, self, args: [string, Real]): unknown {
      const [run, event] = [ownerOf(args), String(args[0])];
      if (run !== undefined) {
        emitterOf(run)[method](...args);
        if (run !== run.main || ERRORS.test(event)) return self;
        // The function is the runner's own code, so it also hears of real signals and the real exit. They
        // must arrive outside the run, where an exit ends the runner, or Ctrl-C would not work.
        return runs.run(undefined, Reflect.apply, real, self, args);
      }
      const result = Reflect.apply(real, self, args);
      if (isSignal(event) && isApplication(framesBelow(add))) ofModules[method](...args);
      return result;
    },
  };
}

function isApplication(callers: readonly NodeJS.CallSite[]): boolean {
  const file = callers.map((each) => each.getFileName())
    .find((each) => !/^(node|ext):.*events/.test(each ?? ""));
  return !!file && !/^(node|ext):|node_modules/.test(file);
}

/** Without a listener, it removes all. Returns whether it has removed any. */
function remove(emitter: EventEmitter, event: string, listener?: Real): boolean {
  const count = emitter.listenerCount(event);
  if (typeof listener === "function") emitter.off(event, listener);
  else emitter.removeAllListeners(event);
  return emitter.listenerCount(event) < count;
}

/** The function can remove any listener. A process removes its own, or one of a module that it names. */
const REMOVE: ProxyHandler<Real> = {
  apply(real, self, args: [string, Real?]) {
    const run = ownerOf(args);
    if (run?.processName !== undefined) {
      if (remove(emitterOf(run), ...args) || args[1] === undefined) return self;
    } else if (run !== undefined) {
      for (const emitter of eventsOf(run).emitters.values()) remove(emitter, ...args);
    }
    remove(ofModules, ...args);
    return runs.run(undefined, Reflect.apply, real, self, args);
  },
};

/** A process sees its own listeners, and the function sees all. */
function listing(method: "listeners" | "rawListeners" | "listenerCount"): ProxyHandler<Real> {
  return {
    apply(real, self, args: [string]) {
      const run = ownerOf(args);
      if (run === undefined) return Reflect.apply(real, self, args);
      if (run !== run.main) return emitterOf(run)[method](...args);
      const hidden = [...eventsOf(run).emitters]
        .filter(([each]) => !each.hasEnded && (each !== run || ERRORS.test(args[0])))
        .map(([, emitter]) => emitter[method](...args));
      const all = [runs.run(undefined, Reflect.apply, real, self, args), ...hidden];
      return method === "listenerCount" ? all.reduce((sum, count) => sum + count) : all.flat();
    },
  };
}

/** Deno's listeners stay on the global object, where a test may dispatch events, until their code ends. */
const addEventListenerInRun: InRun = (run, args: Parameters<typeof addEventListener>, real) => {
  const [type, listener] = args;
  real(...args);
  if (!OF_DENO.test(type) || (run === run.main && type.endsWith("unload"))) return;
  if (type === "unload" && typeof listener === "function") emitterOf(run).on(type, listener);
  run.onEnd(() => runs.run(undefined, () => removeEventListener(...args)));
};

const removeEventListenerInRun: InRun = (run, args: [string, unknown], real) => {
  const [type, listener] = args;
  real(...args);
  if (type === "unload" && typeof listener === "function") {
    emitterOf(run).off(type, listener as Real);
  }
};

const setCaptureCallback: InRun = (run, [callback]: [unknown], real) => {
  // Another process may have set one, and a second one is refused.
  real(null);
  real(callback);
  run.onEnd(() => real(null));
};

export function routeProcessEvents(): void {
  for (const owner of [globalThis.process, nodeProcess]) {
    for (const name of ["on", "addListener"]) wrap(owner, name, adding("on"));
    wrap(owner, "prependListener", adding("prependListener"));
    for (const name of ["off", "removeListener", "removeAllListeners"]) wrap(owner, name, REMOVE);
    for (const name of ["listeners", "rawListeners", "listenerCount"] as const) {
      wrap(owner, name, listing(name));
    }
    wrap(owner, "setUncaughtExceptionCaptureCallback", routed(setCaptureCallback));
  }
  if (!("Deno" in globalThis)) return;
  wrap(globalThis, "addEventListener", routed(addEventListenerInRun, callingRun));
  wrap(globalThis, "removeEventListener", routed(removeEventListenerInRun, callingRun));
  wrap(Deno, "addSignalListener", adding("on"));
  wrap(Deno, "removeSignalListener", REMOVE);
}
