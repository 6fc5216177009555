/** `process.exit` and `Deno.exit` end the simulated process that calls them, and never the test runner. */
import type { Surroundings } from "../../lib/own_code/surroundings.ts";
import { nodeProcess } from "./builtins.ts";
import { currentCode, withExitCodeOf } from "./exit_code.ts";
import { exitListenersOf } from "./process_events.ts";
import { callingRun } from "./real_work/races.ts";
import { type InRun, routed, wrap } from "./routing.ts";

/** A loop may catch the exit and call it again. After so many calls it returns, and the loop goes on to a wait. */
const THROWS_MAX = 100;

const calls = new WeakMap<Surroundings, number>();

/** Returns the final code. As in a real process, a listener can change it, and its own exit skips the others. */
function callListeners(run: Surroundings, listeners: readonly (() => void)[]): number {
  try {
    for (const listener of listeners) listener();
  } catch (error) {
    if (!run.hasExited) run.main.fail(error);
  }
  return Number(currentCode() ?? 0);
}

/** JavaScript cannot be interrupted. An error at least skips the lines that follow the call. */
function exit(run: Surroundings, given: unknown): void {
  const code = Number(given ?? currentCode() ?? 0);
  if (!Number.isInteger(code)) {
    throw new TypeError(`An exit code must be an integer: it is ${given}`);
  }
  if (run !== run.main) globalThis.process.exitCode = code;
  const listeners = exitListenersOf(run);
  const error = run.exit(code, () => callListeners(run, listeners));
  const count = (calls.get(run) ?? 0) + 1;
  calls.set(run, count);
  if (count <= THROWS_MAX) throw error;
}

export function routeExits(): void {
  const inRun: InRun = (run, [code]: [unknown]) => withExitCodeOf(run, () => exit(run, code));
  for (const owner of [globalThis.process, nodeProcess, globalThis.Deno]) {
    wrap(owner, "exit", routed(inRun, callingRun));
  }
}
