/**
 * Gives each start of a process its own `exitCode`. That property cannot be wrapped, so its value is swapped
 * whenever code of another process begins to run. The function of a run shares that of the test runner.
 */
import type { Surroundings } from "../../lib/own_code/surroundings.ts";
import { Hooks } from "./hooks.ts";
import { runs } from "./runs.ts";

type Code = NodeJS.Process["exitCode"];

const RUNNER = {};
/** Whose code is in `process.exitCode`. */
let owner: object = RUNNER;
/** The codes of all owners that are not running. */
const codes = new WeakMap<object, Code>();
/** The owners before the callbacks that are running, as one may call another. */
const outer: object[] = [];
const followed = new WeakSet<Surroundings>();

export function currentCode(): Code {
  const { exitCode } = globalThis.process;
  // `process.exitCode` does not follow Deno's own, which cannot be undefined.
  return "Deno" in globalThis && (Deno.exitCode || exitCode) ? Deno.exitCode : exitCode;
}

function ownerOf(run: Surroundings | undefined): object {
  return run?.processName === undefined ? RUNNER : run;
}

function switchTo(next: object): void {
  if (next === owner) return;
  const [saved, loaded] = [currentCode(), codes.get(next)];
  codes.set(owner, saved);
  owner = next;
  if (loaded !== saved) globalThis.process.exitCode = loaded;
}

const hooks = new Hooks({
  before() {
    outer.push(owner);
    switchTo(ownerOf(runs.getStore()));
  },
  after: () => switchTo(outer.pop() ?? RUNNER),
});

/** A callback that has thrown may not have given the code back. */
export function restoreExitCode(): void {
  outer.length = 0;
  switchTo(RUNNER);
}

export function withExitCodeOf<T>(run: Surroundings, act: () => T): T {
  const caller = owner;
  switchTo(ownerOf(run));
  try {
    return act();
  } finally {
    switchTo(caller);
  }
}

/** A real process that runs out of work ends with its code. So one that is left at the end goes to the runner. */
export function followExitCode(run: Surroundings): void {
  if (followed.has(run)) return;
  followed.add(run);
  hooks.enableFor(run.main);
  run.onEnd(() => {
    const code = withExitCodeOf(run, currentCode);
    if (!run.main.isEnding || !Number(code)) return;
    withExitCodeOf(run.main, () => globalThis.process.exitCode = code);
    run.live.warnings.add(
      "exitCode",
      `In seed ${run.live.scenario.seed}, process ${run.processName} has set exitCode to ${code}, which ` +
        "becomes that of the test runner. A simulated process never ends by itself: let it call exit()",
    );
  });
}
