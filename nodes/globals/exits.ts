/** `process.exit` and `Deno.exit` end the simulated process that calls them, and never the test runner. */
import type { Surroundings } from "../../lib/own_code/surroundings.ts";
import { nodeProcess } from "./builtins.ts";
import { takeExitCode } from "./exit_code.ts";
import { callingRun } from "./real_work/races.ts";
import { type InRun, type Real, routed, wrap } from "./routing.ts";
import { runs } from "./runs.ts";

/** A loop may catch the exit and call it again. After so many calls it returns, and the loop goes on to a wait. */
const THROWS_MAX = 100;

/** By start of a process, its listeners for the event `exit`. */
const exitListeners = new WeakMap<Surroundings, Real[]>();
const calls = new WeakMap<Surroundings, number>();

/** JavaScript cannot be interrupted. An error at least skips the lines that follow the call. */
const exit: InRun = (run, [given]: [unknown]) => {
  const preset = takeExitCode(run);
  const code = Number(given ?? preset ?? 0);
  if (!Number.isInteger(code)) {
    throw new TypeError(`An exit code must be an integer: it is ${given}`);
  }
  const all = globalThis.process.rawListeners("exit");
  const listeners = exitListeners.get(run)?.filter((each) => !run.hasEnded && all.includes(each));
  const error = run.exit(code);
  // They can send nothing, but can still change files.
  for (const listener of listeners ?? []) listener(code);
  run.hasExited = run.processName !== undefined;
  const count = (calls.get(run) ?? 0) + 1;
  calls.set(run, count);
  if (count <= THROWS_MAX) throw error;
};

/**
 * A real signal is meant for the runner. Its listeners would be called in the run that has added the first
 * of them, where their exit ends nothing, so Ctrl-C would not work. Those of a process end with it.
 */
function listening(remove: string): ProxyHandler<Real> {
  return {
    apply(real, owner, args) {
      const run = runs.getStore();
      if (run?.processName !== undefined && args[0] === "exit") {
        exitListeners.set(run, [...exitListeners.get(run) ?? [], args[1]]);
        // One that lasts until the end of the run stays, as it may remove a library's temporary files.
        run.onEnd(() => run.isOver || owner.off(...args));
      }
      if (run === undefined || !/^SIG/.test(String(args[0]))) {
        return Reflect.apply(real, owner, args);
      }
      const result = runs.run(undefined, Reflect.apply, real, owner, args);
      if (run.processName !== undefined) run.onEnd(() => (owner ?? Deno)[remove](...args));
      return result;
    },
  };
}

export function routeExits(): void {
  for (const owner of [globalThis.process, nodeProcess]) {
    wrap(owner, "exit", routed(exit, callingRun));
    for (const name of ["on", "addListener", "prependListener"]) {
      wrap(owner, name, listening("off"));
    }
  }
  wrap(globalThis.Deno, "exit", routed(exit, callingRun));
  wrap(globalThis.Deno, "addSignalListener", listening("removeSignalListener"));
}
