/**
 * Keeps the `process` listeners of simulated processes apart from those of the test runner.
 *
 * All code shares one `process` object. So each start of a simulated process gets a private
 * emitter, which takes its listeners for signals, exit and uncaught errors. On the real object
 * those listeners would outlive the process, and could swallow the error of a failed test.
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
  /** The private emitter of each sandbox: the user's function, and every start of a process. */
  readonly emitters: Map<Surroundings, EventEmitter>;
  /** The names of the events that any sandbox of the run has ever listened for. */
  readonly awaited: Set<unknown>;
}

const ERRORS = /^(uncaughtException|unhandledRejection)$/;
const ENDS = /^(exit|beforeExit)$/;
const OF_DENO = /^(error|unhandledrejection|unload|beforeunload)$/;

/**
 * The signal listeners that the application's own modules have added outside a run. Those of the
 * test runner and of libraries are not included.
 */
const ofModules = new EventEmitter().setMaxListeners(0);
const eventsByRun = new WeakMap<Surroundings, RunEvents>();
/**
 * The exit listeners of processes that were still running when their run ended. They are called
 * when the test runner exits, since they may remove temporary files.
 */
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

/**
 * Defers a process's exit listeners until the test runner exits. They then run in the process's
 * ended sandbox, where they cannot change the test runner's exit code.
 */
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

/** Returns the caller's sandbox if sandboxes keep their own listeners for this event. */
function ownerOf([event, listener]: unknown[]): Surroundings | undefined {
  const isOwn = isSignal(event) || ERRORS.test(String(event)) || ENDS.test(String(event));
  return isOwn && typeof listener !== "object" ? runs.getStore() : undefined;
}

/**
 * Returns the wrapper for a method that adds a listener. `once` needs none, because it calls `on`.
 */
function adding(method: "on" | "prependListener"): ProxyHandler<Real> {
  return {
    apply: function add(real, self, args: [string, Real]): unknown {
      const [run, event] = [ownerOf(args), String(args[0])];
      if (run !== undefined) {
        emitterOf(run)[method](...args);
        if (run !== run.main || ERRORS.test(event)) return self;
        // The user's function is part of the test runner, so it also listens for real signals and
        // the real exit. Register that outside the run, where `exit` ends the runner. Otherwise
        // Ctrl-C would not work.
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

/**
 * Wraps a method that lists listeners: a process sees only its own, the user's function sees all.
 */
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

/**
 * Adds a listener to Deno's real global object, where a test may dispatch events to it. Listeners
 * for errors and unloading are removed again when their sandbox ends.
 */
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
  // Clear the callback first: another process may have set one, and Node.js refuses a second.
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
