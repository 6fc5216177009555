/**
 * Runs one node as a child process of the launcher. The child starts with the fewest permissions
 * possible, reports when it serves, and ends when the launcher ends.
 *
 * A child's stdin is a pipe that only the launcher holds. However the launcher ends, even by
 * SIGKILL, the system closes the pipe and the child ends. A child that is stopped by SIGSTOP cannot
 * notice that, so {@link PauseWatchdog} resumes it. See `parent_pipe.ts` for the child's side.
 */
import { dirname, join, relative, resolve } from "node:path";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import { KV_VARIABLES } from "../../nodes/storage/disk/database_path.ts";
import { memoryFlagsOfChild } from "../../nodes/system/memory_budget.ts";
import { operatingSystem } from "../../nodes/system/operating_system.ts";
import { ORDERS, PAUSED_LINE } from "../../nodes/system/parent_pipe.ts";
import { LaunchError } from "./launch_error.ts";
import { RUN_NODE } from "./node_runtime.ts";
import { explain, quoted, withoutColours } from "./start_failures.ts";
import { startTimeoutMs } from "./start_timeout.ts";
import { readLines } from "./text_lines.ts";
import type { ZoneSpecs } from "../../lib/random/zone_latency.ts";

/**
 * How to start a node: from the launcher's settings, or with a ready-made list of arguments for
 * Deno.
 */
export type NodeStart = LaunchedStart | NodePlace & { readonly args: string[] };

interface NodePlace {
  readonly id: NodeId;
  /** The address at which the node listens, as `http://host:port`. */
  readonly url: string;
  /** The node's data directory, which is the only place that a launched node may write to. */
  readonly directory: string;
}

interface LaunchedStart extends NodePlace {
  /** The path of the node's program: see `node_program.ts`. */
  readonly program: string;
  readonly initialConfigFile: string;
  readonly secretFile: string;
  readonly latency?: string | undefined;
  readonly restored?: string | undefined;
  readonly zoneMatrix?: ZoneSpecs | undefined;
  readonly loss?: number | undefined;
  readonly allowFaults?: boolean | undefined;
  readonly listKeys?: boolean | undefined;
  readonly allowOrigins?: readonly string[] | undefined;
  readonly profileDir?: string | undefined;
}

/** How a process ended. */
export interface NodeExit {
  readonly pid: number;
  /**
   * The exit code. If a signal ended the process, it is 128 plus the signal's number, as in a
   * shell.
   */
  readonly code: number;
  readonly signal: string | null;
  /** The last lines that the process wrote to stderr. */
  readonly stderrTail: string;
}

const STDERR_LINES_MAX = 30;
/** The name of a node's database file inside its data directory. */
export const NODE_DATABASE = "node.sqlite3";

/**
 * The two ways to ask a node to stop. Closing its stdin pipe stops it promptly. After SIGTERM it
 * first drains, and also waits for clients that pause between requests.
 */
export type StopRequest = "pipe" | "signal";

export class NodeChild {
  readonly pid: number;
  /**
   * Resolves when the node serves. Rejects with {@link LaunchError} if the process ends first or
   * takes too long.
   */
  readonly ready: Promise<void>;
  /** Resolves when the process is gone and its pipes are closed. */
  readonly exited: Promise<NodeExit>;
  private readonly child: Deno.ChildProcess;
  private readonly stderrLines: string[] = [];
  private onReadyLine: () => void = () => {};
  private onPausedLine: () => void = () => {};
  private isEndedByLauncher = false;
  private watchdog: PauseWatchdog | null = null;
  private watchdogStopped: Promise<void> = Promise.resolve();
  private readonly stdin: WritableStreamDefaultWriter<Uint8Array>;

  /**
   * Starts the process. `onOutput` gets each line that it writes to stderr. `others` is the number
   * of other nodes that start at the same time, which extends the timeout.
   */
  constructor(start: NodeStart, onOutput: (line: string) => void, others = 0) {
    this.child = new Deno.Command(Deno.execPath(), {
      ...commandOf(start),
      stdin: "piped",
      stdout: "piped",
      stderr: "piped",
    }).spawn();
    this.pid = this.child.pid;
    this.stdin = this.child.stdin.getWriter();
    const readyLine = new Promise<void>((resolve) => this.onReadyLine = resolve);
    this.exited = this.watch(onOutput);
    this.ready = this.untilReady(start, readyLine, startTimeoutMs(databaseOf(start), others));
    // Nobody has to handle a rejection of `ready`, as `exited` also shows that the process ended.
    this.ready.catch(() => {});
  }

  /** Ends the process at once. Does nothing if it is gone already. */
  kill(): void {
    this.isEndedByLauncher = true;
    // The watchdog is stopped before the kill, so that it cannot signal a process id that has been
    // reused.
    this.stopWatchdog();
    sendSignal(this.child, "SIGKILL");
  }

  /**
   * Asks the node to complete its requests and end. Windows always uses the pipe, as SIGTERM would
   * kill the node there.
   */
  stop(by: StopRequest): void {
    this.isEndedByLauncher = true;
    if (by === "signal" && operatingSystem().hasUnixSignals) sendSignal(this.child, "SIGTERM");
    else this.closeStdin();
  }

  /** Suspends the node. Resolves when it answers nothing any more, or is gone. */
  pause(): Promise<unknown> {
    if (operatingSystem().hasUnixSignals) {
      this.watchdog = new PauseWatchdog(this.pid);
      return Promise.resolve(sendSignal(this.child, "SIGSTOP"));
    }
    const paused = new Promise<void>((resolve) => this.onPausedLine = resolve);
    this.order("pause");
    return Promise.race([paused, this.exited]);
  }

  async resume(): Promise<void> {
    if (!operatingSystem().hasUnixSignals) return await this.order("resume");
    sendSignal(this.child, "SIGCONT");
    await this.stopWatchdog();
  }

  /**
   * Sends the node a one-byte command on its stdin. Errors are ignored: the pipe fails only if the
   * process has ended, which `exited` reports.
   */
  private order(name: keyof typeof ORDERS): Promise<void> {
    return this.stdin.write(Uint8Array.of(ORDERS[name])).catch(() => {});
  }

  /**
   * Closes the node's stdin. Errors are ignored, as they only mean that the pipe is already closed
   * or the process has ended.
   */
  private closeStdin(): Promise<void> {
    return this.stdin.close().catch(() => {});
  }

  private stopWatchdog(): Promise<void> {
    if (this.watchdog !== null) this.watchdogStopped = this.watchdog.stop();
    this.watchdog = null;
    return this.watchdogStopped;
  }

  private async watch(onOutput: (line: string) => void): Promise<NodeExit> {
    const outputs = [
      readLines(this.child.stdout, (line) => {
        if (isReadyLine(line)) this.onReadyLine();
        if (line === PAUSED_LINE) this.onPausedLine();
      }),
      readLines(this.child.stderr, (coloured) => {
        const line = withoutColours(coloured);
        this.stderrLines.push(line);
        if (this.stderrLines.length > STDERR_LINES_MAX) this.stderrLines.shift();
        onOutput(line);
      }),
    ];
    const { code, signal } = await this.child.status;
    await Promise.all([...outputs, this.stopWatchdog(), this.closeStdin()]);
    return { pid: this.pid, code, signal, stderrTail: this.stderrLines.join("\n") };
  }

  private async untilReady(
    start: NodeStart,
    readyLine: Promise<void>,
    timeoutMs: number,
  ): Promise<void> {
    let timer: ReturnType<typeof setTimeout> | undefined;
    const late = new Promise<"late">((resolve) => {
      timer = setTimeout(() => resolve("late"), timeoutMs);
    });
    const first = await Promise.race([readyLine, this.exited, late]);
    clearTimeout(timer);
    if (first === undefined) return;
    const isEndedByLauncher = this.isEndedByLauncher && first !== "late";
    if (first === "late") this.kill();
    throw isEndedByLauncher
      ? new LaunchError("failed", `Node ${start.id} was stopped before it served`)
      : failureOf(start, first === "late" ? timeoutMs : first, this.stderrLines.join("\n"));
  }
}

/**
 * Returns an error that says why a node did not start, and what to do about it. `end` is the
 * process's exit, or else the timeout in milliseconds that it exceeded.
 */
function failureOf(start: NodeStart, end: NodeExit | number, output: string): LaunchError {
  const explained = (why: string, rest: string) =>
    `Node ${start.id} could not start: ${why}.\n${rest}`;
  if (typeof end === "number") {
    const why = `it did not serve within ${end / 1_000} s, and was killed`;
    const advice = "The machine may be too busy: start fewer nodes, or try again.";
    return new LaunchError("failed", `${explained(why, advice)}\n\n${quoted(output)}`);
  }
  const { port } = new URL(start.url);
  const known = explain(output, { port, directory: start.directory });
  if (known !== null) {
    return new LaunchError("failed", explained(known.why, known.advice), known.cause);
  }
  if (end.signal === "SIGKILL") {
    const why = "the system killed it (SIGKILL), most likely because memory ran out";
    const advice = "Close other programs, or start fewer nodes.";
    return new LaunchError("failed", explained(why, advice), "out-of-memory");
  }
  const why = `it ended with ${describeExit(end)}`;
  return new LaunchError("failed", explained(why, `\n${quoted(output)}`));
}

export function sendSignal(child: Deno.ChildProcess, signal: Deno.Signal): void {
  try {
    child.kill(signal);
  } catch (error) {
    // For a child that has ended, Deno throws TypeError or NotFound, depending on timing.
    if (!(error instanceof TypeError || error instanceof Deno.errors.NotFound)) throw error;
  }
}

function commandOf(start: NodeStart): Deno.CommandOptions {
  const env: Record<string, string> = { ...Deno.env.toObject(), NO_COLOR: "1" };
  if ("args" in start) return { args: start.args, env };
  if (!start.directory.includes(",")) return { args: argumentsOf(start, (path) => path), env };
  // The directory's path has a comma. Commas separate the paths of a Deno permission, and cannot be
  // escaped. So the node runs inside the cluster's directory with relative permissions. Deno
  // compares those with the real path of that directory, so symbolic links are resolved here.
  const base = dirname(start.directory);
  const cwd = Deno.realPathSync(base);
  const real = (path: string) => join(cwd, relative(base, path));
  const moved: LaunchedStart = {
    ...start,
    directory: real(start.directory),
    initialConfigFile: real(start.initialConfigFile),
    secretFile: real(start.secretFile),
    profileDir: start.profileDir === undefined ? undefined : resolve(start.profileDir),
  };
  if (env.DENO_DIR) env.DENO_DIR = resolve(env.DENO_DIR);
  return { args: argumentsOf(moved, (path) => relative(cwd, path)), env, cwd };
}

/**
 * Returns Deno's arguments for a launched node. `permitted` converts a path to the form in which a
 * permission flag names it.
 */
function argumentsOf(start: LaunchedStart, permitted: (path: string) => string): string[] {
  const pathList = (...paths: string[]) => paths.map(permitted).join(",");
  const { hostname, port } = new URL(start.url);
  return [
    ...RUN_NODE,
    ...(start.profileDir === undefined ? [] : ["--cpu-prof", `--cpu-prof-dir=${start.profileDir}`]),
    // All ports of the host are allowed, because the ports of nodes that join later are not known
    // yet.
    `--allow-net=${hostname}`,
    `--allow-read=${pathList(start.directory, start.initialConfigFile, start.secretFile)}`,
    `--allow-write=${pathList(start.directory)}`,
    // The node reads the disk's size and free space for the store's reserve, and the memory size
    // for its limit of keys.
    "--allow-sys=statfs,systemMemoryInfo",
    // The node removes these variables from its environment.
    `--allow-env=${KV_VARIABLES}`,
    start.program,
    "--child",
    "--id",
    start.id,
    "--host",
    hostname,
    "--port",
    port,
    "--kv",
    databaseOf(start),
    "--initial-config",
    start.initialConfigFile,
    "--secret-file",
    start.secretFile,
    ...memoryFlagsOfChild(),
    ...(start.latency === undefined ? [] : ["--latency", start.latency]),
    ...(start.zoneMatrix ? ["--zone-matrix", JSON.stringify(start.zoneMatrix)] : []),
    ...(start.loss === undefined ? [] : ["--loss", `${start.loss}`]),
    ...(start.restored === undefined ? [] : ["--restored", start.restored]),
    ...(start.allowFaults ? ["--allow-faults"] : []),
    ...(start.listKeys ? ["--list-keys"] : []),
    ...(start.allowOrigins ?? []).flatMap((origin) => ["--allow-origin", origin]),
  ];
}

const databaseOf = ({ directory }: NodeStart) => join(directory, NODE_DATABASE);

function isReadyLine(line: string): boolean {
  try {
    return JSON.parse(line).ready === true;
  } catch {
    return false;
  }
}

/** Describes how a process ended, such as "SIGKILL" or "exit code 2". */
export function describeExit(exit: NodeExit): string {
  return exit.signal ?? `exit code ${exit.code}`;
}

/**
 * Resumes a paused node if the launcher dies, so that the node can end. A process stopped by
 * SIGSTOP cannot notice that its stdin closes. So a shell waits on a pipe of its own from the
 * launcher, and sends SIGCONT when that pipe closes.
 */
class PauseWatchdog {
  private readonly shell: Deno.ChildProcess;

  constructor(pid: number) {
    this.shell = new Deno.Command("sh", {
      // The shell ignores signals, because Ctrl-C in a terminal reaches it too and it must outlive
      // the launcher.
      args: ["-c", `trap "" HUP INT TERM; read -r _; kill -CONT ${pid} 2>/dev/null`],
      stdin: "piped",
      stdout: "null",
      stderr: "null",
    }).spawn();
  }

  /**
   * Kills the shell before it can signal the node. Called when the launcher itself resumes or ends
   * the node.
   */
  async stop(): Promise<void> {
    sendSignal(this.shell, "SIGKILL");
    await this.shell.status;
    await this.shell.stdin.close().catch(() => {});
  }
}
