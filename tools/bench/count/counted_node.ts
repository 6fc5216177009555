/** A node under valgrind that runs only when it is given a turn. It needs Linux's `/proc`. */
import { fileURLToPath } from "node:url";
import { sendSignal } from "../../../cluster/launcher/node_process.ts";
import { NODE_V8_FLAGS } from "../../../cluster/launcher/node_runtime.ts";
import { countedDeno, countsIn } from "./valgrind.ts";

const CLOCKWORK = fileURLToPath(new URL("clockwork.ts", import.meta.url));
const V8_FLAGS = [
  ...NODE_V8_FLAGS.replace("--v8-flags=", "").split(","),
  // TurboFan keeps compiling during the first 60,000 puts, and would dominate a shorter count.
  "--no-turbofan",
  // Maglev, the mid-tier compiler, optimises a function after 40 calls instead of 400.
  "--invocation-count-for-maglev=40",
  // A large heap avoids full collections, which are rare and long and would distort a count at
  // random.
  "--initial-old-space-size=1024",
];
export const SECRET = crypto.randomUUID();

export class CountedNode {
  private readonly child: Deno.ChildProcess;
  private readonly input: WritableStreamDefaultWriter<Uint8Array>;
  private output = "";
  private hasEnded = false;

  /** Starts the node. `args` are the path of the node's program, followed by its flags. */
  constructor(checkout: string, args: readonly string[]) {
    const [program = "", ...deno] = countedDeno(V8_FLAGS);
    this.child = new Deno.Command(program, {
      args: [...deno, "--preload", CLOCKWORK, ...args],
      cwd: checkout,
      env: { DYNAMO_SECRET: SECRET },
      stdin: "piped",
      stdout: "piped",
      stderr: "piped",
    }).spawn();
    this.input = this.child.stdin.getWriter();
    for (const stream of [this.child.stdout, this.child.stderr]) this.listen(stream);
    this.child.status.then(() => this.hasEnded = true);
  }

  get isReady(): boolean {
    return this.output.includes('"ready":true');
  }

  /** Resumes the node's process, waits until it is idle, and stops it again. */
  async turn(): Promise<void> {
    sendSignal(this.child, "SIGCONT");
    let before: string | null = null;
    let now = this.idleSnapshot();
    while (now === null || now !== before) {
      before = now;
      await new Promise((resolve) => setTimeout(resolve, 1));
      now = this.idleSnapshot();
    }
    sendSignal(this.child, "SIGSTOP");
  }

  /** Advances the node's clock by `ms`. This takes effect in the node's next turn. */
  pass(ms: number): Promise<void> {
    return this.sendLine(`${ms}`);
  }

  /** Returns the number of instructions that the node has executed since it started. */
  async count(): Promise<number> {
    const known = countsIn(this.output).length;
    await this.sendLine("count");
    while (countsIn(this.output).length === known) await this.turn();
    return countsIn(this.output)[known] as number;
  }

  async close(): Promise<void> {
    sendSignal(this.child, "SIGKILL");
    await this.child.status;
    await this.input.abort();
  }

  private sendLine(line: string): Promise<void> {
    return this.input.write(new TextEncoder().encode(`${line}\n`));
  }

  private async listen(stream: Deno.SubprocessReadableStream): Promise<void> {
    for await (
      const text of stream.pipeThrough(new TextDecoderStream("utf-8", { ignoreBOM: true }))
    ) this.output += text;
  }

  /**
   * Returns null if a thread of the node is awake. Otherwise returns the threads' counts of context
   * switches as text: two equal results mean that no thread ran in between.
   */
  private idleSnapshot(): string | null {
    if (this.hasEnded) throw new Error(`A node has ended:\n${this.output}`);
    const threads = `/proc/${this.child.pid}/task`;
    let switches = "";
    try {
      for (const { name } of Deno.readDirSync(threads)) {
        const status = Deno.readTextFileSync(`${threads}/${name}/status`);
        if (!/^State:\s+S/m.test(status)) return null;
        switches += /^voluntary_ctxt_switches.*/m.exec(status)?.[0];
      }
    } catch {
      // A thread ended while its status was being read, so the node is not idle.
      return null;
    }
    return switches;
  }
}
