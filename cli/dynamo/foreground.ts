/**
 * Runs a child program as if it had replaced this process: with the same terminal, signals and exit
 * code. Node.js 20 has no `exec` that would really do so.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { constants } from "node:os";
import process from "node:process";
import { isatty } from "node:tty";

const FORWARDED = ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT", "SIGUSR2"] as const;
const SHELL = "/bin/sh";
/**
 * Arguments for a shell that runs a program with SIGHUP ignored. The signal stays ignored until the
 * program installs its own listener.
 */
const IGNORE_HANGUP = ["-c", 'trap "" HUP; exec "$@"', "dynamo"];

interface ForegroundOptions {
  /**
   * True if the program reloads its files on SIGHUP. That signal must then not kill the program
   * while it is still starting.
   */
  readonly reloadsOnHangup: boolean;
}

/**
 * Forwards signals to the program, and resolves with its exit code. If a signal ends the program, the
 * same signal ends this process. Rejects if the program cannot be started.
 */
export async function runInForeground(
  program: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv,
  { reloadsOnHangup }: ForegroundOptions,
): Promise<number> {
  const isWindows = process.platform === "win32";
  const hadTerminal = isatty(0);
  let child: ChildProcess;
  let isAskedToEnd = false;
  const forward = (name: NodeJS.Signals) => {
    const isReload = reloadsOnHangup && name === "SIGHUP";
    // A closing terminal also sends SIGHUP. That one is forwarded as SIGINT, as the program must
    // not outlive its terminal.
    const sent = isReload && hadTerminal && !isatty(0) ? "SIGINT" : name;
    isAskedToEnd ||= sent !== "SIGHUP";
    signalTo(child, sent);
  };
  // On Windows nothing is forwarded. The child gets Ctrl-C by itself, and `kill` would end it
  // without its cleanup.
  if (isWindows) process.on("SIGINT", () => {});
  else for (const name of FORWARDED) process.on(name, () => forward(name));
  let code: number, signal: NodeJS.Signals | null;
  do {
    child = reloadsOnHangup && !isWindows && existsSync(SHELL)
      ? spawn(SHELL, [...IGNORE_HANGUP, program, ...args], { env, stdio: "inherit" })
      : spawn(program, args, { env, stdio: "inherit" });
    // Windows needs no watcher: there, Node.js puts its children in a job object that ends with the
    // parent.
    const stopWatching = isWindows || child.pid === undefined
      ? null
      : endWithThisProcess(child.pid);
    [code, signal] = await once(child, "exit");
    await stopWatching?.();
    // A SIGHUP can kill the shell before the shell has begun to ignore it. The program has done
    // nothing by then, so it is simply started again.
  } while (reloadsOnHangup && signal === "SIGHUP" && !isAskedToEnd);
  if (signal === null) return code;
  process.removeAllListeners(signal);
  process.kill(process.pid, signal);
  // This line is reached if Node.js ignores the signal, as it does SIGPIPE. The exit code is the
  // one that a shell reports for that signal.
  return 128 + constants.signals[signal];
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

/**
 * Makes sure that the child ends even if this process gets SIGKILL, which cannot be forwarded. A
 * watcher shell reads a pipe from this process, and sends SIGTERM to the child if the pipe closes
 * without a line. Returns a function that sends that line, and so dismisses the watcher.
 */
function endWithThisProcess(pid: number): () => Promise<unknown> {
  const script = `trap "" HUP INT QUIT TERM USR2; read -r _ || kill -TERM ${pid}`;
  const shell = spawn(SHELL, ["-c", script], { stdio: ["pipe", "ignore", "ignore"] });
  // A failure to start the watcher is ignored, so that the command also works on a system without a
  // shell.
  const ended = once(shell, "exit").catch(() => {});
  shell.stdin.on("error", () => {});
  return () => {
    shell.stdin.end("\n");
    return ended;
  };
}
