/**
 * `process.exitCode` cannot be wrapped, and a test runner sets it too. So a change counts as that of a run
 * if it happens within one of its turns.
 */
import type { Surroundings } from "../../lib/own_code/surroundings.ts";

type Code = NodeJS.Process["exitCode"];

/** By run, the runner's code that it has overwritten. */
const overwritten = new WeakMap<Surroundings, Code>();
let atStartOfTurn: Code;

const currentCode = (): Code => (globalThis.Deno ?? globalThis.process).exitCode;

function noteChange(main: Surroundings): void {
  if (currentCode() !== atStartOfTurn && !overwritten.has(main)) {
    overwritten.set(main, atStartOfTurn);
  }
}

/** Call it when a turn begins, and its result when the turn ends. */
export function watchExitCode(main: Surroundings): () => void {
  atStartOfTurn = currentCode();
  return () => {
    noteChange(main);
    if (!main.hasEnded || !overwritten.has(main) || !currentCode()) return;
    main.live.warnings.add(
      "exitCode",
      `Seed ${main.live.scenario.seed} has set exitCode to ${currentCode()}, which is that of the test runner. ` +
        "A simulated process never ends by itself: let it call exit()",
    );
  };
}

/** Returns the code that the run has set, if any, and gives the runner its own back. */
export function takeExitCode({ main, isOver }: Surroundings): Code {
  // Also outside a turn: the code that exits may have been woken by a child process.
  if (!isOver) noteChange(main);
  if (!overwritten.has(main)) return undefined;
  const code = currentCode();
  globalThis.process.exitCode = atStartOfTurn = overwritten.get(main);
  overwritten.delete(main);
  return code;
}
