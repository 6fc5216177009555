/** Runs a program in place of this process, as far as Node.js 20 allows: it has no `exec`. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { constants } from "node:os";
import process from "node:process";
import { isatty } from "node:tty";

const FORWARDED = ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT", "SIGUSR2"] as const;
const SHELL = "/bin/sh";
/** Runs its arguments with SIGHUP ignored, which lasts until the program listens for that signal. */
const IGNORE_HANGUP = ["-c", 'trap "" HUP; exec "$@"', "dynamo"];

interface ForegroundOptions {
  /** SIGHUP tells the program to read its files again, and so must not end it while it loads. */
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
    // A terminal that closes sends SIGHUP too, and the program must not outlive it.
    const sent = isReload && hadTerminal && !isatty(0) ? "SIGINT" : name;
    isAskedToEnd ||= sent !== "SIGHUP";
    signalTo(child, sent);
  };
  // Windows sends Ctrl-C to the child too, and `kill` would end the child without its clean-up.
  if (isWindows) process.on("SIGINT", () => {});
  else for (const name of FORWARDED) process.on(name, () => forward(name));
  let code: number, signal: NodeJS.Signals | null;
  do {
    child = reloadsOnHangup && !isWindows && existsSync(SHELL)
      ? spawn(SHELL, [...IGNORE_HANGUP, program, ...args], { env, stdio: "inherit" })
      : spawn(program, args, { env, stdio: "inherit" });
    // On Windows, Node.js puts its children in a job that ends with it.
    const stopWatching = isWindows || child.pid === undefined
      ? null
      : endWithThisProcess(child.pid);
    [code, signal] = await once(child, "exit");
    await stopWatching?.();
    // SIGHUP can still come before the shell ignores it. The program has then done nothing yet.
  } while (reloadsOnHangup && signal === "SIGHUP" && !isAskedToEnd);
  if (signal === null) return code;
  process.removeAllListeners(signal);
  process.kill(process.pid, signal);
  // Node.js ignores some signals, such as SIGPIPE. A shell reports them with this code.
  return 128 + constants.signals[signal];
}

/** Deno runs this file in a clone, and its `child.kill` sends only the first signal. */
function signalTo({ pid, exitCode, signalCode }: ChildProcess, signal: NodeJS.Signals): void {
  try {
    if (pid !== undefined && exitCode === null && signalCode === null) process.kill(pid, signal);
  } catch {
    // The child has just ended.
  }
}

/**
 * SIGKILL cannot be forwarded. A shell waits on a pipe from this process, and asks the child to end if
 * the pipe closes without a line. Returns a function that sends the line.
 */
function endWithThisProcess(pid: number): () => Promise<unknown> {
  const script = `trap "" HUP INT QUIT TERM USR2; read -r _ || kill -TERM ${pid}`;
  const shell = spawn(SHELL, ["-c", script], { stdio: ["pipe", "ignore", "ignore"] });
  // The command also works on a system without a shell.
  const ended = once(shell, "exit").catch(() => {});
  shell.stdin.on("error", () => {});
  return () => {
    shell.stdin.end("\n");
    return ended;
  };
}
