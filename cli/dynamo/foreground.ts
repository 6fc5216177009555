/** Runs a program in place of this process: with the same terminal, signals and exit code. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { constants } from "node:os";
import process from "node:process";
import { isatty } from "node:tty";

const IS_WINDOWS = process.platform === "win32";
const FORWARDED = ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT", "SIGUSR2"] as const;
const SHELL = "/bin/sh";
/**
 * A shell that runs a program with SIGHUP ignored. The signal stays ignored until the program
 * installs its own listener.
 */
const IGNORE_HANGUP = [SHELL, "-c", 'trap "" HUP; exec "$@"', "dynamo"] as const;

type Command = readonly [program: string, ...args: string[]];

interface ForegroundOptions {
  /**
   * True if the program reloads its files on SIGHUP. That signal must then not kill the program
   * while it is still starting.
   */
  readonly reloadsOnHangup: boolean;
}

/**
 * Replaces this process with the program. Where that is impossible, runs the program as a child,
 * and resolves with its exit code. Rejects if the program cannot be started.
 */
export async function runInForeground(
  given: Command,
  env: NodeJS.ProcessEnv,
  { reloadsOnHangup }: ForegroundOptions,
): Promise<number> {
  // A closing terminal also sends SIGHUP, and the program must not outlive its terminal.
  const ignoresHangup = reloadsOnHangup && !isatty(0) && !IS_WINDOWS && existsSync(SHELL);
  const command: Command = ignoresHangup ? [...IGNORE_HANGUP, ...given] : given;
  // Windows and Deno have no `execve`. The first process of a container must stay, because the
  // kernel drops the signals that it does not listen for: SIGTERM would not end a simulation.
  if (IS_WINDOWS || process.execve === undefined || process.pid === 1) {
    return await runAsChild(command, env, ignoresHangup);
  }
  // Node.js makes pipes non-blocking. The program would inherit that, and fail on a full pipe.
  for (const stream of [process.stdin, process.stdout, process.stderr]) {
    Reflect.get(stream, "_handle")?.setBlocking(true);
  }
  return process.execve(command[0], command, env);
}

async function runAsChild(
  [program, ...args]: Command,
  env: NodeJS.ProcessEnv,
  ignoresHangup: boolean,
): Promise<number> {
  let child: ChildProcess;
  let isAskedToEnd = false;
  const forward = (name: NodeJS.Signals) => {
    isAskedToEnd ||= name !== "SIGHUP";
    signalTo(child, name);
  };
  // On Windows nothing is forwarded. The child gets Ctrl-C by itself, and `kill` would end it
  // without its cleanup.
  if (IS_WINDOWS) process.on("SIGINT", () => {});
  else for (const name of FORWARDED) process.on(name, () => forward(name));
  let code: number, signal: NodeJS.Signals | null;
  do {
    child = spawn(program, args, { env, stdio: "inherit" });
    [code, signal] = await once(child, "exit");
    // A SIGHUP can kill the shell before the shell has begun to ignore it. The program has done
    // nothing by then, so it is simply started again.
  } while (ignoresHangup && signal === "SIGHUP" && !isAskedToEnd);
  // For a signal, the exit code is the one that a shell reports.
  return signal === null ? code : 128 + constants.signals[signal];
}

/**
 * Sends a signal to the child if it still runs. `child.kill` is not used, because under Deno, which
 * runs this file in a clone, it sends only the first signal.
 */
function signalTo({ pid, exitCode, signalCode }: ChildProcess, signal: NodeJS.Signals): void {
  try {
    if (pid !== undefined && exitCode === null && signalCode === null) process.kill(pid, signal);
  } catch {
    // The signal failed because the child has just ended.
  }
}
