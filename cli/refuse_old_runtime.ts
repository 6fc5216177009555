/**
 * Ends the process on a runtime that is too old, and prints the command that does the same on a
 * newer one. Each command and task imports this module first, so that none of its other code runs
 * there.
 */
import { quoted } from "../lib/text/command.ts";
import { oldRuntime } from "../nodes/system/runtimes.ts";

/** The tasks that are not named after their first program. */
const TASKS: Readonly<Record<string, string>> = {
  main: "start",
  run_tests: "test",
  refuse_old_runtime: "ok",
};

/** Returns the arguments with which the runtime runs a program of the clone or of the package. */
function argumentsFor(program: string): string[] {
  if (!("Deno" in globalThis)) return [program];
  const [, name = "dynamo"] = /(\w+)\.ts$/.exec(program) ?? [];
  return name === "dynamo" ? ["run", "-A", program] : ["task", TASKS[name] ?? name];
}

const old = oldRuntime();
if (old !== null) {
  const [, program = "", ...args] = globalThis.process.argv;
  const words = [...argumentsFor(program), ...args].map(quoted).join(" ");
  console.error(`error: ${old.reason} Upgrade it, or run:\n  ${old.npx} ${words}`);
  globalThis.process.exit(2);
}
