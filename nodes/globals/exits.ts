/** `process.exit` and `Deno.exit` end the simulated process that calls them, and never the test runner. */
import type { Surroundings } from "../../lib/own_code/surroundings.ts";
import { nodeProcess } from "./builtins.ts";
import { takeExitCode } from "./exit_code.ts";
import { subscriptionsTo } from "./process_events.ts";
import { callingRun } from "./real_work/races.ts";
import { type InRun, routed, wrap } from "./routing.ts";

/** A loop may catch the exit and call it again. After so many calls it returns, and the loop goes on to a wait. */
const THROWS_MAX = 100;

const calls = new WeakMap<Surroundings, number>();

/** JavaScript cannot be interrupted. An error at least skips the lines that follow the call. */
const exit: InRun = (run, [given]: [unknown]) => {
  const preset = takeExitCode(run);
  const code = Number(given ?? preset ?? 0);
  if (!Number.isInteger(code)) {
    throw new TypeError(`An exit code must be an integer: it is ${given}`);
  }
  const own = subscriptionsTo("exit").filter((each) => each.run === run && run !== run.main);
  const error = run.exit(code);
  // They can send nothing, but can still change files.
  for (const { listener } of own) listener(code);
  run.hasExited = run.processName !== undefined;
  const count = (calls.get(run) ?? 0) + 1;
  calls.set(run, count);
  if (count <= THROWS_MAX) throw error;
};

export function routeExits(): void {
  for (const owner of [globalThis.process, nodeProcess, globalThis.Deno]) {
    wrap(owner, "exit", routed(exit, callingRun));
  }
}
