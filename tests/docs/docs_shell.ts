/**
 * A shell that runs a page's commands as its reader would: in order, in one directory, and with
 * `dynamo` on the PATH. A server is moved to the background once it is ready, and fixed ports are
 * replaced by free ones.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { freePorts } from "../../nodes/system/ports.ts";
import { PROJECT } from "../support/sources.ts";

interface Outcome {
  readonly exitCode: number;
  /** Standard output and standard error. */
  readonly output: string;
  /** The status of curl's last request; null if there was none. */
  readonly status: number | null;
}

/** The commands that run until Ctrl-C: their default port, and what they print when they are ready. */
const SERVERS: Readonly<Record<string, { port: number; ready: string }>> = {
  "start --no-cluster": { port: 8000, ready: "start a cluster" },
  "start": { port: 8000, ready: "Its secret" },
  "cluster": { port: 9100, ready: 'Ctrl-C ends\\|"ready":true' },
  "node": { port: 9101, ready: '"ready":true' },
};
/**
 * The first of the ports that pages use for nodes. The free ports that replace them must be
 * consecutive too.
 */
const FIRST_NODE_PORT = 9100;
const NODE_PORTS = 20;
const FIXED_PORT = /(?<=(?:127\.0\.0\.1|localhost):|--port[ =])\d{4}\b/g;
const COMMAND_MS_MAX = 180_000;

const quoted = (text: string) => `'${text.replaceAll("'", "'\\''")}'`;

/** The program and arguments that run `dynamo` from a clone. */
export const DYNAMO = [
  Deno.execPath(),
  ...["run", "-A", "--cached-only", "--config", join(PROJECT, "deno.json")],
  join(PROJECT, "cli", "dynamo.ts"),
] as const;

/**
 * Splits a code block into commands, each of which may span several lines. Bash decides where a
 * command ends.
 */
export async function commandsIn(code: string): Promise<string[]> {
  const commands: string[] = [];
  let open = "";
  for (const line of code.split("\n")) {
    if (open === "" && /^\s*(#|$)/.test(line)) continue;
    open += `${line}\n`;
    if (line.endsWith("\\")) continue;
    const { stderr } = await new Deno.Command("bash", { args: ["-n", "-c", open] }).output();
    if (stderr.length > 0) continue;
    commands.push(open.trim());
    open = "";
  }
  assert.equal(open, "", "a command is incomplete");
  return commands;
}

/**
 * Asserts that a command succeeded, unless its trailing comment expects `# 503` or `# exit code 1`.
 * With `# prints TEXT`, the output must contain TEXT.
 */
export function assertAsCommented(command: string, { exitCode, output, status }: Outcome): void {
  const comment = /\s# (.*)$/.exec(command)?.[1] ?? "";
  const report = `${command}\nexit code ${exitCode}, status ${status}:\n${output.slice(-2_000)}`;
  assert.equal(exitCode, Number(/^exit code (\d+)/.exec(comment)?.[1] ?? 0), report);
  const expected = /^[2-5]\d\d\b/.exec(comment)?.[0];
  if (status !== null && expected !== undefined) assert.equal(status, Number(expected), report);
  // Only a top-level curl must get a 2xx: a nested one that fetches a context may get 300 for
  // siblings.
  else if (status !== null && command.startsWith("curl")) assert.ok(status < 300, report);
  assert.ok(output.includes(/^prints (.*)/.exec(comment)?.[1] ?? ""), report);
}

export class DocsShell implements AsyncDisposable {
  /** The working directory, empty at first. */
  readonly directory: string;
  private readonly bash: Deno.ChildProcess;
  private readonly input: WritableStreamDefaultWriter<Uint8Array>;
  private readonly exitCodes: ReadableStreamDefaultReader<Uint8Array>;
  private readonly ports = new Map<number, number>();
  private count = 0;

  /** `root` is an empty directory. */
  constructor(private readonly root: string) {
    this.directory = join(root, "work");
    Deno.mkdirSync(this.directory);
    const program = `#!/bin/sh\nexec ${DYNAMO.map(quoted).join(" ")} "$@"\n`;
    Deno.writeTextFileSync(join(root, "dynamo"), program, { mode: 0o755 });
    consecutivePorts().forEach((port, i) => this.ports.set(FIRST_NODE_PORT + i, port));
    this.bash = new Deno.Command("bash", {
      cwd: this.directory,
      env: { PATH: `${root}:${Deno.env.get("PATH")}`, NO_COLOR: "1", no_proxy: "*" },
      stdin: "piped",
      stdout: "piped",
      stderr: "null",
      // The shell gets its own process group, so that one signal reaches every process it has
      // started.
      detached: true,
    }).spawn();
    this.input = this.bash.stdin.getWriter();
    this.exitCodes = this.bash.stdout.getReader();
    void this.type(`trap : TERM; curl() { command curl --verbose "$@" 2>>"$curl_log"; }`);
  }

  async run(command: string): Promise<Outcome> {
    const log = join(this.root, `${++this.count}.log`);
    const curlLog = `${log}.curl`;
    for (const file of [log, curlLog]) await Deno.writeTextFile(file, "");
    await this.type(
      `curl_log=${quoted(curlLog)}\n${this.scriptFor(command, quoted(log))}\necho $?`,
    );
    const timer = setTimeout(() => Deno.kill(-this.bash.pid, "SIGKILL"), COMMAND_MS_MAX);
    const { value } = await this.exitCodes.read().finally(() => clearTimeout(timer));
    const output = await Deno.readTextFile(log);
    assert.ok(value !== undefined, `${command}\ndid not end, or ended the shell:\n${output}`);
    const statuses = [...(await Deno.readTextFile(curlLog)).matchAll(/< HTTP\/[\d.]+ (\d+)/g)];
    const status = statuses.at(-1)?.[1];
    const exitCode = Number(new TextDecoder().decode(value));
    return { exitCode, output, status: status === undefined ? null : Number(status) };
  }

  /** The end of each command's output, including what its background processes have written since. */
  get transcript(): string {
    const logOf = (i: number) => Deno.readTextFileSync(join(this.root, `${i + 1}.log`));
    return Array.from({ length: this.count }, (_, i) => logOf(i).slice(-2_000)).join("\n");
  }

  private scriptFor(command: string, log: string): string {
    const server = Object.entries(SERVERS)
      .find(([words]) => new RegExp(`^dynamo ${words}\\b(?!.*--help)`, "s").test(command))?.[1];
    if (server === undefined) return `{ ${this.withFreePorts(command)}\n} >${log} 2>&1 </dev/null`;
    // A node that is started with `--kv` needs no `--port`, because its store remembers the port.
    const port = /--(port|kv)[ =]/.test(command) ? "" : ` --port ${server.port}`;
    // Without `--data`, the dashboard would save its runs in the clone.
    const data = /^dynamo start(?!.*--data)/s.test(command) ? " --data dashboard" : "";
    const line = this.withFreePorts(command.replace(/(\s+&)?(\s+#.*)?$/, "") + port + data);
    const isReady = `grep -q ${quoted(server.ready)} ${log}`;
    return `${line} >${log} 2>&1 </dev/null &
      until ${isReady} || ! kill -0 $!; do sleep 0.05; done; ${isReady}`;
  }

  withFreePorts(command: string): string {
    return command.replaceAll(FIXED_PORT, (text) => {
      if (!this.ports.has(+text)) this.ports.set(+text, freePorts("127.0.0.1", 1)[0]);
      return `${this.ports.get(+text)}`;
    });
  }

  private async type(text: string): Promise<void> {
    await this.input.write(new TextEncoder().encode(`${text}\n`));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    try {
      Deno.kill(-this.bash.pid, "SIGTERM");
      await this.type("until wait; do :; done");
    } catch {
      // The shell has ended already, which `run` has reported.
    }
    await this.input.close().catch(() => {});
    await this.exitCodes.cancel();
    await this.bash.status;
  }
}

function consecutivePorts(): number[] {
  for (;;) {
    const ports = freePorts("127.0.0.1", NODE_PORTS);
    if (ports.every((port, i) => i === 0 || ports[i - 1] === port - 1)) return ports;
  }
}
