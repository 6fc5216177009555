/** A signal that code of a run sends to its own pid stays in the run. A real one would end the test runner. */
import { constants } from "node:os";
import type { Surroundings } from "../../lib/own_code/surroundings.ts";
import { nodeProcess } from "./builtins.ts";
import { subscriptionsTo } from "./process_events.ts";
import { callingRun } from "./real_work/races.ts";
import { type InRun, type Real, routed, scopeIn, wrap } from "./routing.ts";

const FATAL = /^SIG(HUP|INT|QUIT|ABRT|KILL|USR2|ALRM|TERM)$/;
/** A shell adds this to the number of the signal that has ended a process. */
const KILLED = 128;

/** Those of the sender, or of all processes if it is the function. Listeners of a module count as its own. */
function receiversOf(sender: Surroundings, name: string): { run: Surroundings; listener: Real }[] {
  const inRuns = subscriptionsTo(name);
  const inModules = (globalThis.process.rawListeners(name) as Real[])
    .filter((each) => !inRuns.some(({ listener }) => listener === each));
  return [
    ...inModules.map((listener) => ({ run: sender, listener })),
    ...inRuns.filter(({ run }) => run === sender || run.main === sender || run === sender.main),
  ];
}

/** Calls each listener in its own process. False if there is none. */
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
  if (receiversOf(run, name).length > 0) {
    run.after(0, () => emitSignal(run, name, [name, number]));
    return true;
  }
  if (!FATAL.test(name)) return real(...args);
  throw run.exit(KILLED + number);
};

export function routeSignals(): void {
  for (const owner of [globalThis.process, nodeProcess, globalThis.Deno]) {
    wrap(owner, "kill", routed(kill, callingRun));
  }
}
