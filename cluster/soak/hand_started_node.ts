/**
 * One node that is started as a person starts it: with a command line, which may differ from start to
 * start. The launcher's nodes always get the same complete one.
 */
import { join } from "node:path";
import { LaunchError, type NodeProcess } from "../launcher/launcher.ts";
import { HOST } from "../launcher/cluster_ports.ts";
import { NODE_DATABASE } from "../launcher/node_process.ts";
import { NODE_SOURCE } from "../launcher/node_program.ts";
import { NODE_V8_FLAGS } from "../launcher/node_runtime.ts";
import { quoted } from "../launcher/start_failures.ts";
import { startTimeoutMs } from "../launcher/start_timeout.ts";
import { readLines } from "../launcher/text_lines.ts";
import { CACHED_ONLY } from "../../nodes/system/installation.ts";

const STDERR_LINES_MAX = 10;
/** How long a node may take to stop before it is killed. */
const STOP_GRACE_MS = 10_000;

interface NodeOptions {
  readonly id: string;
  readonly port: number;
  /** The path of `cli/node.ts` or of its bundle. */
  readonly program: string;
  readonly directory: string;
  readonly secretFile: string;
  readonly onOutput: (line: string) => void;
  readonly onState: () => void;
}

export class HandStartedNode {
  readonly id: string;
  /** Both apply from the next start. */
  port: number;
  program: string;
  private state: NodeProcess["state"] = "stopped";
  private child: Deno.ChildProcess | null = null;
  private exited: Promise<unknown> = Promise.resolve();
  private isEnding = false;

  constructor(private readonly options: NodeOptions) {
    ({ id: this.id, port: this.port, program: this.program } = options);
  }

  get url(): string {
    return `http://${HOST}:${this.port}`;
  }

  get process(): NodeProcess {
    const { id, url, state } = this;
    const pid = this.child?.pid ?? null;
    return { id, url, state, pid, data: this.options.directory, exit: null };
  }

  /**
   * Starts it with its id, port, data and secret, and with `flags`. Resolves when it serves. Throws
   * {@link LaunchError} with the flags and what the node printed.
   */
  async start(flags: readonly string[]): Promise<void> {
    const { directory, secretFile, onOutput } = this.options;
    if (this.child !== null) throw new LaunchError("unfit", `Node ${this.id} runs already`);
    const database = join(directory, NODE_DATABASE);
    const given = ["--id", this.id, "--port", `${this.port}`, ...flags];
    // With --child the node ends when this process does, however that ends.
    const always = ["--kv", database, "--secret-file", secretFile, "--allow-faults", "--child"];
    const child = this.child = new Deno.Command(Deno.execPath(), {
      args: [...runByHand(this.program), ...given, ...always],
      env: { NO_COLOR: "1" },
      stdin: "piped",
      stdout: "piped",
      stderr: "piped",
    }).spawn();
    this.isEnding = false;
    this.become("starting");
    const ready = Promise.withResolvers<null>();
    const lines: string[] = [];
    const exited = this.exited = this.untilGone(child, [
      readLines(child.stdout, (line) => line.includes('"ready":true') && ready.resolve(null)),
      readLines(child.stderr, (line) => {
        if (lines.push(line) > STDERR_LINES_MAX) lines.shift();
        onOutput(line);
      }),
    ]);
    const timeoutMs = startTimeoutMs(database, 0);
    const late = Promise.withResolvers<string>();
    const timer = setTimeout(late.resolve, timeoutMs, `did not serve within ${timeoutMs} ms`);
    const failure = await Promise.race([ready.promise, exited, late.promise]);
    clearTimeout(timer);
    if (failure === null && this.child === child) return this.become("running");
    await this.end("SIGKILL");
    throw new LaunchError(
      "failed",
      `Node ${this.id} ${failure ?? await exited} when started with ${given.join(" ")}. ` +
        quoted(lines.join("\n")),
    );
  }

  /** Resolves when the process is gone. Does nothing without one. */
  async end(signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    if (this.child === null) return;
    this.isEnding = true;
    // Its connections break before the process is gone.
    this.become(signal === "SIGTERM" ? "stopped" : "killed");
    // On Windows, SIGTERM would kill the node. It stops in the same way when its pipe closes.
    if (signal === "SIGTERM") this.child.stdin.close().catch(() => {});
    else this.kill();
    const timer = setTimeout(() => this.kill(), STOP_GRACE_MS);
    await this.exited;
    clearTimeout(timer);
  }

  private kill(): void {
    try {
      this.child?.kill("SIGKILL");
    } catch {
      // The process has ended by itself.
    }
  }

  /** Resolves with how the process ended. */
  private async untilGone(child: Deno.ChildProcess, outputs: Promise<void>[]): Promise<string> {
    const [{ code, signal }] = await Promise.all([child.status, ...outputs]);
    // Closing the pipe of an ended process may fail, which does no harm.
    await child.stdin.close().catch(() => {});
    this.child = null;
    if (!this.isEnding) this.become("crashed");
    return `ended with ${signal ?? `exit code ${code}`}`;
  }

  private become(state: NodeProcess["state"]): void {
    this.state = state;
    this.options.onState();
  }
}

/** Deno's arguments for a node. A program of another version finds its own `deno.json`. */
export function runByHand(program: string): string[] {
  const libraries = program === NODE_SOURCE ? CACHED_ONLY : ["--cached-only"];
  return ["run", "-A", ...libraries, NODE_V8_FLAGS, program];
}
