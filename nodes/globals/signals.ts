/**
 * Simulates signals that code in a run sends to its own pid. A real one would end the test runner.
 */
import { constants } from "node:os";
import type { Surroundings } from "../../lib/own_code/surroundings.ts";
import { nodeProcess } from "./builtins.ts";
import { eventsOf, listenersOfModules } from "./process_events.ts";
import { callingRun } from "./real_work/races.ts";
import { type InRun, type Real, routed, scopeIn, wrap } from "./routing.ts";
import { runs } from "./runs.ts";

const FATAL = /^SIG(HUP|INT|QUIT|ABRT|KILL|USR2|ALRM|TERM)$/;
/** The exit code of a process that a signal has killed is this number plus the signal's. */
const KILLED = 128;

/**
 * Returns the listeners that receive a signal: those of the sender and of the user's function. If
 * that function is the sender, all processes receive the signal. Listeners that the application's
 * modules added outside the run are called in the sender's sandbox.
 */
function receiversOf(sender: Surroundings, name: string): { run: Surroundings; listener: Real }[] {
  const { main } = sender;
  const inRun = [...eventsOf(sender).emitters]
    .filter(([run]) => !run.hasEnded && (run === sender || run === main || sender === main))
    .flatMap(([run, emitter]) =>
      (emitter.rawListeners(name) as Real[]).map((listener) => ({ run, listener }))
    );
  const inModules = listenersOfModules(name).filter((each) =>
    !inRun.some(({ listener }) => listener === each)
  );
  return [...inModules.map((listener) => ({ run: sender, listener })), ...inRun];
}

/** True if only a library or the test runner listens for the signal. Also warns in that case. */
export function leavesRun(run: Surroundings, name: string): boolean {
  if (run.hasEnded || eventsOf(run).awaited.has(name)) return false;
  if (listenersOfModules(name).length > 0) return false;
  if (runs.run(undefined, () => globalThis.process.listenerCount(name)) === 0) return false;
  run.live.warnings.add(
    `signal ${name}`,
    `Seed ${run.live.scenario.seed} has sent ${name} to listeners outside the run, which may end the ` +
      "test runner. Add your listener in the start of its process",
  );
  return true;
}

/** Calls each listener for a signal in its own sandbox. Returns false if there is no listener. */
export function emitSignal(sender: Surroundings, name: string, args: unknown[]): boolean {
  const receivers = sender.hasEnded ? [] : receiversOf(sender, name);
  for (const { run, listener } of receivers) {
    run.deliver(() => scopeIn(run)(() => listener.apply(globalThis.process, args)));
  }
  return receivers.length > 0;
}

const kill: InRun = (run, args: [unknown, (string | number)?], real) => {
  const [pid, signal = "SIGTERM"] = args;
  const known = Object.entries(constants.signals).find((entry) => entry.includes(signal));
  if (Number(pid) !== nodeProcess.pid || known === undefined) return real(...args);
  const [name, number] = known;
  // A listener that existed earlier counts too: the process to be signalled may just be down.
  const isAwaited = run === run.main && eventsOf(run).awaited.has(name);
  if (isAwaited || receiversOf(run, name).length > 0) {
    run.after(0, () => emitSignal(run, name, [name, number]));
    return true;
  }
  if (leavesRun(run, name) || !FATAL.test(name)) return real(...args);
  throw run.exit(KILLED + number);
};

export function routeSignals(): void {
  for (const owner of [globalThis.process, nodeProcess, globalThis.Deno]) {
    wrap(owner, "kill", routed(kill, callingRun));
  }
}
