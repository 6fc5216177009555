/**
 * Gives each start of a simulated process its own `process.exitCode`.
 *
 * That property cannot be wrapped, so its value is swapped whenever the code of another process
 * begins to run. The user's function shares the test runner's exit code.
 */
import type { Sandbox } from "../../lib/own_code/sandbox.ts";
import { Hooks } from "./hooks.ts";
import { sandboxContext } from "./sandbox_context.ts";

type Code = NodeJS.Process["exitCode"];

const RUNNER = {};
/** The owner of the value that is in `process.exitCode`: a process's sandbox, or `RUNNER`. */
let owner: object = RUNNER;
/** The saved exit code of each owner whose code is not running at the moment. */
const codes = new WeakMap<object, Code>();
/**
 * The stack of exit code owners to restore when the running callbacks return. Callbacks can nest.
 */
const outer: object[] = [];
const followed = new WeakSet<Sandbox>();

export function currentCode(): Code {
  const { exitCode } = globalThis.process;
  // `process.exitCode` misses changes of `Deno.exitCode`, so prefer Deno's. But Deno's is 0 when
  // unset, and an unset code must stay undefined.
  return "Deno" in globalThis && (Deno.exitCode || exitCode) ? Deno.exitCode : exitCode;
}

function ownerOf(sandbox: Sandbox | undefined): object {
  return sandbox?.processName === undefined ? RUNNER : sandbox;
}

function switchTo(next: object): void {
  if (next === owner) return;
  const saved = currentCode();
  const loaded = codes.get(next);
  codes.set(owner, saved);
  owner = next;
  if (loaded !== saved) globalThis.process.exitCode = loaded;
}

const hooks = new Hooks({
  before() {
    outer.push(owner);
    switchTo(ownerOf(sandboxContext.getStore()));
  },
  after: () => switchTo(outer.pop() ?? RUNNER),
});

/** Puts the test runner's exit code back, in case a callback threw before the swap was undone. */
export function restoreExitCode(): void {
  outer.length = 0;
  switchTo(RUNNER);
}

export function withExitCodeOf<T>(sandbox: Sandbox, callback: () => T): T {
  const caller = owner;
  switchTo(ownerOf(sandbox));
  try {
    return callback();
  } finally {
    switchTo(caller);
  }
}

/**
 * Tracks the `exitCode` of a process. A real process that runs out of work exits with that code,
 * but a simulated one never does. So a non-zero code that is left when the run ends is passed on to
 * the test runner, with a warning.
 */
export function followExitCode(sandbox: Sandbox): void {
  if (followed.has(sandbox)) return;
  followed.add(sandbox);
  hooks.enableFor(sandbox.main);
  sandbox.onEnd(() => {
    const code = withExitCodeOf(sandbox, currentCode);
    if (!sandbox.main.isEnding || !Number(code)) return;
    withExitCodeOf(sandbox.main, () => globalThis.process.exitCode = code);
    sandbox.live.warnings.add(
      "exit-code",
      `In seed ${sandbox.live.scenario.seed}, process ${sandbox.processName} has set exitCode to ${code}, which ` +
        "becomes that of the test runner. A simulated process never ends by itself: let it call exit()",
    );
  });
}
