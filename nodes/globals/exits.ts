/**
 * Makes `process.exit` and `Deno.exit` end the calling simulated process, never the test runner.
 */
import type { Sandbox } from "../../lib/own_code/sandbox.ts";
import { nodeProcess } from "./builtins.ts";
import { currentCode, withExitCodeOf } from "./exit_code.ts";
import { exitListenersOf } from "./process_events.ts";
import { callingSandbox } from "./real_work/races.ts";
import { type InRun, routed, wrap } from "./routing.ts";

/**
 * How often `exit` throws in one sandbox. A loop may catch the error and call `exit` again for
 * ever. After this many calls `exit` returns instead, so the loop goes on to an `await` that never
 * ends.
 */
const THROWS_MAX = 100;

const calls = new WeakMap<Sandbox, number>();

/**
 * Runs the exit listeners, and returns the final exit code. As in a real process, a listener can
 * change the code, and a listener that calls `exit` skips the remaining ones.
 */
function callListeners(sandbox: Sandbox, listeners: readonly (() => void)[]): number {
  try {
    for (const listener of listeners) listener();
  } catch (error) {
    if (!sandbox.hasExited) sandbox.main.fail(error);
  }
  return Number(currentCode() ?? 0);
}

/**
 * Ends the process, and throws, up to `THROWS_MAX` times. JavaScript cannot be interrupted, but the
 * error at least skips the lines after the call of `exit`. Outside a process, the run fails.
 */
function exit(sandbox: Sandbox, given: unknown): void {
  const code = Number(given ?? currentCode() ?? 0);
  if (!Number.isInteger(code)) {
    throw new TypeError(`An exit code must be an integer: it is ${given}`);
  }
  if (sandbox !== sandbox.main) globalThis.process.exitCode = code;
  const listeners = exitListenersOf(sandbox);
  const error = sandbox.exit(code, () => callListeners(sandbox, listeners));
  const count = (calls.get(sandbox) ?? 0) + 1;
  calls.set(sandbox, count);
  if (count <= THROWS_MAX) throw error;
}

export function routeExits(): void {
  const inRun: InRun = (sandbox, [code]: [unknown]) =>
    withExitCodeOf(sandbox, () => exit(sandbox, code));
  for (const owner of [globalThis.process, nodeProcess, globalThis.Deno]) {
    wrap(owner, "exit", routed(inRun, callingSandbox));
  }
}
