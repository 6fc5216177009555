/**
 * Keeps the `process` listeners of simulated processes apart from those of the test runner.
 *
 * All code shares one `process` object. So each start of a simulated process gets a private
 * emitter, which takes its listeners for signals, exit and uncaught errors. On the real object
 * those listeners would outlive the process, and could swallow the error of a failed test.
 */
import { EventEmitter } from "node:events";
import { constants } from "node:os";
import type { Sandbox } from "../../lib/own_code/sandbox.ts";
import { nodeProcess } from "./builtins.ts";
import { currentCode } from "./exit_code.ts";
import { framesBelow } from "./frames.ts";
import { callingSandbox, expectWakeUp } from "./real_work/races.ts";
import { type InRun, type Real, routed, scopeIn, wrap } from "./routing.ts";
import { sandboxContext } from "./sandbox_context.ts";

interface RunEvents {
  /** The private emitter of each sandbox: the user's function, and every start of a process. */
  readonly emitters: Map<Sandbox, EventEmitter>;
  /** The names of the events that any sandbox of the run has ever listened for. */
  readonly listenedFor: Set<unknown>;
}

const ERRORS = /^(uncaughtException|unhandledRejection)$/;
const ENDS = /^(exit|beforeExit)$/;
const DENO_EVENTS = /^(error|unhandledrejection|unload|beforeunload)$/;

/**
 * The signal listeners that the application's own modules have added outside a run. Those of the
 * test runner and of libraries are not included.
 */
const moduleListeners = new EventEmitter().setMaxListeners(0);
const eventsByRun = new WeakMap<Sandbox, RunEvents>();
/**
 * The exit listeners of processes that were still running when their run ended. They are called
 * when the test runner exits, since they may remove temporary files.
 */
const deferredExitListeners: (() => void)[] = [];

export function isSignal(event: unknown): boolean {
  return Object.hasOwn(constants.signals, String(event));
}

export function eventsOf({ main }: Sandbox): RunEvents {
  const events = eventsByRun.get(main) ?? { emitters: new Map(), listenedFor: new Set() };
  eventsByRun.set(main, events);
  return events;
}

function emitterOf(sandbox: Sandbox): EventEmitter {
  const { emitters, listenedFor } = eventsOf(sandbox);
  const known = emitters.get(sandbox);
  if (known !== undefined) return known;
  const emitter = new EventEmitter().setMaxListeners(0).on(
    "newListener",
    (name) => listenedFor.add(name),
  );
  emitters.set(sandbox, emitter);
  if (sandbox !== sandbox.main) {
    sandbox.onEnd(() => {
      if (sandbox.main.isEnding) deferExitListeners(sandbox);
    });
  }
  return emitter;
}

export function exitListenersOf(sandbox: Sandbox): (() => void)[] {
  const listeners = (event: string) => emitterOf(sandbox).listeners(event);
  return [
    ...listeners("exit").map((each) => () => each.call(nodeProcess, Number(currentCode() ?? 0))),
    ...listeners("unload").map((each) => () => each(new Event("unload"))),
  ];
}

/**
 * Defers a process's exit listeners until the test runner exits. They then run in the process's
 * ended sandbox, where they cannot change the test runner's exit code.
 */
function deferExitListeners(sandbox: Sandbox): void {
  for (const listener of exitListenersOf(sandbox)) {
    if (deferredExitListeners.length === 0) {
      sandboxContext.run(
        undefined,
        () => globalThis.process.on("exit", () => deferredExitListeners.forEach((call) => call())),
      );
    }
    deferredExitListeners.push(() => {
      expectWakeUp(sandbox);
      scopeIn(sandbox)(listener);
    });
  }
}

export function listenersOfModules(event: string): Real[] {
  return moduleListeners.rawListeners(event) as Real[];
}

/** Returns the caller's sandbox if sandboxes keep their own listeners for this event. */
function ownerOf([event, listener]: unknown[]): Sandbox | undefined {
  const isOwn = isSignal(event) || ERRORS.test(String(event)) || ENDS.test(String(event));
  return isOwn && typeof listener !== "object" ? sandboxContext.getStore() : undefined;
}

/**
 * Returns the wrapper for a method that adds a listener. `once` needs none, because it calls `on`.
 */
function adding(method: "on" | "prependListener"): ProxyHandler<Real> {
  return {
    apply: function add(real, self, args: [string, Real]): unknown {
      const sandbox = ownerOf(args);
      const event = String(args[0]);
      if (sandbox !== undefined) {
        emitterOf(sandbox)[method](...args);
        if (sandbox !== sandbox.main || ERRORS.test(event)) return self;
        // The test function, unlike a simulated process, belongs to the test runner's real process.
        // So its listener is also added to the real `process`, outside the sandbox, where `exit`
        // ends the runner. Otherwise Ctrl-C would not stop the runner.
        return sandboxContext.run(undefined, Reflect.apply, real, self, args);
      }
      const result = Reflect.apply(real, self, args);
      if (isSignal(event) && isApplication(framesBelow(add))) moduleListeners[method](...args);
      return result;
    },
  };
}

function isApplication(callers: readonly NodeJS.CallSite[]): boolean {
  const file = callers.map((each) => each.getFileName())
    .find((each) => !/^(node|ext):.*events/.test(each ?? ""));
  return !!file && !/^(node|ext):|node_modules/.test(file);
}

/**
 * Removes one listener, or all of the event's if none is given. Returns true if any was removed.
 */
function remove(emitter: EventEmitter, event: string, listener?: Real): boolean {
  const count = emitter.listenerCount(event);
  if (typeof listener === "function") emitter.off(event, listener);
  else emitter.removeAllListeners(event);
  return emitter.listenerCount(event) < count;
}

/**
 * Wraps the methods that remove listeners. The user's function can remove any listener. A process
 * can remove its own, or a module's listener that it passes explicitly.
 */
const REMOVE: ProxyHandler<Real> = {
  apply(real, self, args: [string, Real?]) {
    const sandbox = ownerOf(args);
    if (sandbox?.processName !== undefined) {
      if (remove(emitterOf(sandbox), ...args) || args[1] === undefined) return self;
    } else if (sandbox !== undefined) {
      for (const emitter of eventsOf(sandbox).emitters.values()) remove(emitter, ...args);
    }
    remove(moduleListeners, ...args);
    return sandboxContext.run(undefined, Reflect.apply, real, self, args);
  },
};

/**
 * Wraps a method that lists listeners: a process sees only its own, the user's function sees all.
 */
function listing(method: "listeners" | "rawListeners" | "listenerCount"): ProxyHandler<Real> {
  return {
    apply(real, self, args: [string]) {
      const sandbox = ownerOf(args);
      if (sandbox === undefined) return Reflect.apply(real, self, args);
      if (sandbox !== sandbox.main) return emitterOf(sandbox)[method](...args);
      const hidden = [...eventsOf(sandbox).emitters]
        .filter(([each]) => !each.hasEnded && (each !== sandbox || ERRORS.test(args[0])))
        .map(([, emitter]) => emitter[method](...args));
      const all = [sandboxContext.run(undefined, Reflect.apply, real, self, args), ...hidden];
      return method === "listenerCount" ? all.reduce((sum, count) => sum + count) : all.flat();
    },
  };
}

/**
 * Adds a listener to Deno's real global object, where a test may dispatch events to it. Listeners
 * for errors and unloading are removed again when their sandbox ends.
 */
const addEventListenerInRun: InRun = (sandbox, args: Parameters<typeof addEventListener>, real) => {
  const [type, listener] = args;
  real(...args);
  if (!DENO_EVENTS.test(type) || (sandbox === sandbox.main && type.endsWith("unload"))) return;
  if (type === "unload" && typeof listener === "function") emitterOf(sandbox).on(type, listener);
  sandbox.onEnd(() => sandboxContext.run(undefined, () => removeEventListener(...args)));
};

const removeEventListenerInRun: InRun = (sandbox, args: [string, unknown], real) => {
  const [type, listener] = args;
  real(...args);
  if (type === "unload" && typeof listener === "function") {
    emitterOf(sandbox).off(type, listener as Real);
  }
};

const setCaptureCallback: InRun = (sandbox, [callback]: [unknown], real) => {
  // Clear the callback first: another process may have set one, and Node.js refuses a second.
  real(null);
  real(callback);
  sandbox.onEnd(() => real(null));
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
  wrap(globalThis, "addEventListener", routed(addEventListenerInRun, callingSandbox));
  wrap(globalThis, "removeEventListener", routed(removeEventListenerInRun, callingSandbox));
  wrap(Deno, "addSignalListener", adding("on"));
  wrap(Deno, "removeSignalListener", REMOVE);
}
