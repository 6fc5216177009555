/**
 * A run shares `process` with the test runner. So each start of a process has an emitter of its own, which
 * gets its listeners for signals, for its exit and for uncaught errors. On the real one they would outlive
 * it, and could swallow the error of a failed test.
 */
import { EventEmitter } from "node:events";
import type { Surroundings } from "../../lib/own_code/surroundings.ts";
import { nodeProcess } from "./builtins.ts";
import { currentCode } from "./exit_code.ts";
import { excuse } from "./real_work/races.ts";
import { type InRun, type Real, routed, scopeIn, wrap } from "./routing.ts";
import { runs } from "./runs.ts";

interface RunEvents {
  /** Those of the function and of all starts of the processes. */
  readonly emitters: Map<Surroundings, EventEmitter>;
  /** The events that any of them has ever listened for. */
  readonly awaited: Set<unknown>;
}

const ERRORS = /^(uncaughtException|unhandledRejection)$/;
const ENDS = /^(SIG\w+|exit|beforeExit|unload)$/;
const METHODS = "on once addListener prependListener prependOnceListener off removeListener " +
  "removeAllListeners listeners rawListeners listenerCount";

const eventsByRun = new WeakMap<Surroundings, RunEvents>();
/** Listeners for the exit of processes that ended with their run. They may remove temporary files. */
const leftOver: (() => void)[] = [];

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

/** Turns a call into this method of the caller's own emitter. */
function toOwnEmitter(method: string): ProxyHandler<Real> {
  return {
    apply(real, self, args) {
      const [run, event] = [runs.getStore(), String(args[0])];
      const isOwn = (ERRORS.test(event) || ENDS.test(event)) && typeof args[1] !== "object";
      if (run === undefined || !isOwn) return Reflect.apply(real, self, args);
      const emitter = emitterOf(run);
      const result = Reflect.apply(Reflect.get(emitter, method), emitter, args);
      // The function is the runner's own code, so it also hears of real signals and the real exit. They must
      // arrive outside the run, where an exit ends the runner, or Ctrl-C would not work.
      if (run === run.main && !ERRORS.test(event)) {
        return runs.run(undefined, Reflect.apply, real, self, args);
      }
      return result === emitter ? self : result;
    },
  };
}

/** Deno's listeners for errors stay on the global object, until their process or run ends. */
const ADD_EVENT_LISTENER: ProxyHandler<Real> = {
  apply(real, self, args: Parameters<typeof addEventListener>) {
    toOwnEmitter("on").apply?.(real, self, args);
    if (args[0] !== "error" && args[0] !== "unhandledrejection") return;
    runs.getStore()?.onEnd(() => removeEventListener(...args));
  },
};

const setCaptureCallback: InRun = (run, [callback]: [unknown], real) => {
  // Another process may have set one, and a second one is refused.
  real(null);
  real(callback);
  run.onEnd(() => real(null));
};

export function routeProcessEvents(): void {
  for (const owner of [globalThis.process, nodeProcess]) {
    for (const name of METHODS.split(" ")) wrap(owner, name, toOwnEmitter(name));
    wrap(owner, "setUncaughtExceptionCaptureCallback", routed(setCaptureCallback));
  }
  if (!("Deno" in globalThis)) return;
  wrap(globalThis, "addEventListener", ADD_EVENT_LISTENER);
  wrap(globalThis, "removeEventListener", toOwnEmitter("off"));
  wrap(Deno, "addSignalListener", toOwnEmitter("on"));
  wrap(Deno, "removeSignalListener", toOwnEmitter("off"));
}
