/**
 * Simulates signals that code in a run sends to its own pid. A real one would end the test runner.
 * A signal is still sent for real if it is not fatal and nobody in the run listens for it, or if
 * only code outside the run does.
 */
import { constants } from "node:os";
import type { Sandbox } from "../../lib/own_code/sandbox.ts";
import { nodeProcess } from "./builtins.ts";
import { eventsOf, listenersOfModules } from "./process_events.ts";
import { callingSandbox } from "./real_work/races.ts";
import { type InRun, type Real, routed, scopeIn, wrap } from "./routing.ts";
import { sandboxContext } from "./sandbox_context.ts";

const FATAL = /^SIG(HUP|INT|QUIT|ABRT|KILL|USR2|ALRM|TERM)$/;
/** The exit code of a process that a signal has killed is this number plus the signal's. */
const KILLED = 128;

/**
 * Returns the listeners that receive a signal: those of the sender and of the user's function. If
 * that function is the sender, all processes receive the signal. Listeners that the application's
 * modules added outside the run are called in the sender's sandbox.
 */
function receiversOf(sender: Sandbox, name: string): { sandbox: Sandbox; listener: Real }[] {
  const { main } = sender;
  const inRun = [...eventsOf(sender).emitters]
    .filter(([sandbox]) =>
      !sandbox.hasEnded && (sandbox === sender || sandbox === main || sender === main)
    )
    .flatMap(([sandbox, emitter]) =>
      (emitter.rawListeners(name) as Real[]).map((listener) => ({ sandbox, listener }))
    );
  const inModules = listenersOfModules(name).filter((each) =>
    !inRun.some(({ listener }) => listener === each)
  );
  return [...inModules.map((listener) => ({ sandbox: sender, listener })), ...inRun];
}

/** True if only a library or the test runner listens for the signal. Also warns in that case. */
export function leavesRun(sandbox: Sandbox, name: string): boolean {
  if (sandbox.hasEnded || eventsOf(sandbox).listenedFor.has(name)) return false;
  if (listenersOfModules(name).length > 0) return false;
  if (sandboxContext.run(undefined, () => globalThis.process.listenerCount(name)) === 0) {
    return false;
  }
  sandbox.live.warnings.add(
    "real-signal",
    `Seed ${sandbox.live.scenario.seed} has sent ${name} to listeners outside the run, which may end the ` +
      "test runner. Add your listener in the start of its process",
    name,
  );
  return true;
}

/** Calls each listener for a signal in its own sandbox. Returns false if there is no listener. */
export function emitSignal(sender: Sandbox, name: string, args: unknown[]): boolean {
  const receivers = sender.hasEnded ? [] : receiversOf(sender, name);
  for (const { sandbox, listener } of receivers) {
    sandbox.deliver(() => scopeIn(sandbox)(() => listener.apply(globalThis.process, args)));
  }
  return receivers.length > 0;
}

const kill: InRun = (sandbox, args: [unknown, (string | number)?], real) => {
  const [pid, signal = "SIGTERM"] = args;
  const known = Object.entries(constants.signals).find((entry) => entry.includes(signal));
  if (Number(pid) !== nodeProcess.pid || known === undefined) return real(...args);
  const [name, number] = known;
  // A listener that existed earlier counts too: the process to be signalled may just be down.
  const isAwaited = sandbox === sandbox.main && eventsOf(sandbox).listenedFor.has(name);
  if (isAwaited || receiversOf(sandbox, name).length > 0) {
    sandbox.after(0, () => emitSignal(sandbox, name, [name, number]));
    return true;
  }
  if (leavesRun(sandbox, name) || !FATAL.test(name)) return real(...args);
  throw sandbox.exit(KILLED + number);
};

export function routeSignals(): void {
  for (const owner of [globalThis.process, nodeProcess, globalThis.Deno]) {
    wrap(owner, "kill", routed(kill, callingSandbox));
  }
}
