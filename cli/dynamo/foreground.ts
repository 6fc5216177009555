/** Runs a program in place of this process, as far as Node.js 20 allows: it has no `exec`. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { constants } from "node:os";
import process from "node:process";

const FORWARDED = ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT", "SIGUSR2"] as const;

/**
 * Forwards signals to the program, and resolves with its exit code. If a signal ends the program, the
 * same signal ends this process. Rejects if the program cannot be started.
 */
export async function runInForeground(
  program: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv,
): Promise<number> {
  const isWindows = process.platform === "win32";
  // Windows sends Ctrl-C to the child too, and `kill` would end the child without its clean-up.
  if (isWindows) process.on("SIGINT", () => {});
  else for (const name of FORWARDED) process.on(name, () => child.kill(name));
  const child = spawn(program, args, { env, stdio: "inherit" });
  // On Windows, Node.js puts its children in a job that ends with it.
  const stopWatching = isWindows || child.pid === undefined ? null : endWithThisProcess(child.pid);
  const [code, signal] = await once(child, "exit") as [number, NodeJS.Signals | null];
  await stopWatching?.();
  if (signal === null) return code;
  process.removeAllListeners(signal);
  process.kill(process.pid, signal);
  // Node.js ignores some signals, such as SIGPIPE. A shell reports them with this code.
  return 128 + constants.signals[signal];
}

/**
 * SIGKILL cannot be forwarded. A shell waits on a pipe from this process, and asks the child to end if
 * the pipe closes without a line. Returns a function that sends the line.
 */
function endWithThisProcess(pid: number): () => Promise<unknown> {
  const script = `trap "" HUP INT QUIT TERM USR2; read -r _ || kill -TERM ${pid}`;
  const shell = spawn("/bin/sh", ["-c", script], { stdio: ["pipe", "ignore", "ignore"] });
  // The command also works on a system without a shell.
  const ended = once(shell, "exit").catch(() => {});
  shell.stdin.on("error", () => {});
  return () => {
    shell.stdin.end("\n");
    return ended;
  };
}
