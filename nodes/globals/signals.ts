/** A signal that code of a run sends to its own pid stays in the run. A real one would end the test runner. */
import type { EventEmitter } from "node:events";
import { constants } from "node:os";
import type { Surroundings } from "../../lib/own_code/surroundings.ts";
import { nodeProcess } from "./builtins.ts";
import { eventsOf } from "./process_events.ts";
import { callingRun } from "./real_work/races.ts";
import { type InRun, routed, scopeIn, wrap } from "./routing.ts";
import { runs } from "./runs.ts";

const FATAL = /^SIG(HUP|INT|QUIT|ABRT|KILL|USR2|ALRM|TERM)$/;
/** A shell adds this to the number of the signal that has ended a process. */
const KILLED = 128;

/** Those that listen: the sender and the function, and all processes if the function is the sender. */
function receiversOf(sender: Surroundings, name: string): [Surroundings, EventEmitter][] {
  return [...eventsOf(sender).emitters].filter(([run, emitter]) =>
    (run === sender || run === sender.main || sender === sender.main) &&
    !run.hasEnded && emitter.listenerCount(name) > 0
  );
}

/** Whether only code outside the run listens, with a warning if so. It may be a module, or the test runner. */
export function leavesRun(run: Surroundings, name: string): boolean {
  if (run.hasEnded || eventsOf(run).awaited.has(name)) return false;
  if (runs.run(undefined, () => globalThis.process.listenerCount(name)) === 0) return false;
  run.live.warnings.add(
    `signal ${name}`,
    `Seed ${run.live.scenario.seed} has sent ${name} to listeners outside the run, which may end the ` +
      "test runner. Add your listener in the start of its process",
  );
  return true;
}

/** Calls each listener in its own process. False if there is none. */
export function emitSignal(sender: Surroundings, name: string, args: unknown[]): boolean {
  const receivers = sender.hasEnded ? [] : receiversOf(sender, name);
  for (const [run, emitter] of receivers) {
    run.deliver(() => scopeIn(run)(() => emitter.emit(name, ...args)));
  }
  return receivers.length > 0;
}

const kill: InRun = (run, args: [unknown, (string | number)?], real) => {
  const [pid, signal = "SIGTERM"] = args;
  const known = Object.entries(constants.signals).find((entry) => entry.includes(signal));
  if (Number(pid) !== nodeProcess.pid || known === undefined) return real(...args);
  const [name, number] = known;
  // The process that the function means may be down.
  const isHeard = run === run.main
    ? eventsOf(run).awaited.has(name)
    : receiversOf(run, name).length > 0;
  if (isHeard) {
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
