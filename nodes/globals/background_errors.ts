/**
 * Makes an uncaught error or an unhandled rejection fail the run that it comes from. Errors from
 * outside any run are left to the runtime and the test runner.
 */
import { nodeProcess } from "./builtins.ts";
import { isSignal } from "./process_events.ts";
import { callingSandbox, expectWakeUp } from "./real_work/races.ts";
import { type Real, wrap } from "./routing.ts";
import { sandboxContext } from "./sandbox_context.ts";
import { emitSignal, leavesRun } from "./signals.ts";

const EVENTS: readonly unknown[] = ["unhandledRejection", "uncaughtException"];

/** Fails the calling code's run with the error. Returns false if no run takes the error. */
function failCallingRun(error: unknown): boolean {
  const sandbox = sandboxContext.getStore();
  // An error after the end of the run shows a race with real work, which this call records.
  if (sandbox?.isOver && !sandbox.hasExited) callingSandbox();
  // After an error in a `nextTick` callback, Node.js runs the remaining callbacks only when the
  // turn is over. That late wake-up is not a race.
  expectWakeUp(sandbox);
  return sandbox?.fail(error) ?? false;
}

const EMIT: ProxyHandler<Real> = {
  apply(real, self, args) {
    const sandbox = sandboxContext.getStore();
    if (
      sandbox !== undefined && (isSignal(args[0]) || args[0] === "beforeExit") &&
      !leavesRun(sandbox, args[0])
    ) {
      return emitSignal(sandbox, args[0], args.slice(1));
    }
    // Deno's named export `exit` cannot be wrapped. It emits "exit", and then calls `Deno.exit`,
    // which is wrapped. Swallow the event, so that the test runner's listeners do not run.
    if (args[0] === "exit" && "Deno" in globalThis && sandbox !== undefined) {
      self._exiting = false;
      return false;
    }
    if (EVENTS.includes(args[0]) && failCallingRun(args[1])) return true;
    return Reflect.apply(real, self, args);
  },
};

/**
 * Wraps `process.emit`, because an added listener could not hide an error from the test runner's
 * listeners. Libraries such as signal-exit remove the wrapper, so this is called before each turn.
 */
export function routeProcessErrors(): void {
  for (const owner of [globalThis.process, nodeProcess]) wrap(owner, "emit", EMIT);
}

export function routeDenoErrors(): void {
  if (!("Deno" in globalThis)) return;
  for (const [type, field] of [["unhandledrejection", "reason"], ["error", "error"]] as const) {
    addEventListener(type, (event) => {
      if (!failCallingRun(Reflect.get(event, field))) return;
      event.preventDefault();
      event.stopImmediatePropagation();
    }, { capture: true });
  }
}
