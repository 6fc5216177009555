/** An error that nobody catches fails the run that it comes from. Any other takes its usual way. */
import { nodeProcess } from "./builtins.ts";
import { isSignal } from "./process_events.ts";
import { callingRun, excuse } from "./real_work/races.ts";
import { type Real, wrap } from "./routing.ts";
import { runs } from "./runs.ts";
import { emitSignal, leavesRun } from "./signals.ts";

const EVENTS: readonly unknown[] = ["unhandledRejection", "uncaughtException"];

function isTaken(error: unknown): boolean {
  const run = runs.getStore();
  // A process that has ended reports no error, but this one shows that it has raced.
  if (run?.isOver && !run.hasExited) callingRun();
  // After an error in a tick, Node.js runs the other ticks when the turn is over.
  excuse(run);
  return run?.fail(error) ?? false;
}

const EMIT: ProxyHandler<Real> = {
  apply(real, self, args) {
    const run = runs.getStore();
    if (
      run !== undefined && (isSignal(args[0]) || args[0] === "beforeExit") &&
      !leavesRun(run, args[0])
    ) {
      return emitSignal(run, args[0], args.slice(1));
    }
    // Deno's named export `exit` cannot be wrapped. It tells the runner's listeners, and then calls `Deno.exit`.
    if (args[0] === "exit" && "Deno" in globalThis && run !== undefined) {
      return self._exiting = false;
    }
    return (EVENTS.includes(args[0]) && isTaken(args[1])) || Reflect.apply(real, self, args);
  },
};

/** A listener could not keep the error from those of a test runner. Libraries such as signal-exit undo this. */
export function routeProcessErrors(): void {
  for (const owner of [globalThis.process, nodeProcess]) wrap(owner, "emit", EMIT);
}

export function routeDenoErrors(): void {
  if (!("Deno" in globalThis)) return;
  for (const [type, field] of [["unhandledrejection", "reason"], ["error", "error"]] as const) {
    addEventListener(type, (event) => {
      if (!isTaken(Reflect.get(event, field))) return;
      event.preventDefault();
      event.stopImmediatePropagation();
    }, { capture: true });
  }
}
