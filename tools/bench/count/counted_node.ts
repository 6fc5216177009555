/** A node under valgrind that runs only when it is given a turn. It needs Linux's `/proc`. */
import { fileURLToPath } from "node:url";
import { sendSignal } from "../../../cluster/launcher/node_process.ts";
import { NODE_V8_FLAGS } from "../../../cluster/launcher/node_runtime.ts";
import { countedDeno, countsIn } from "./valgrind.ts";

const CLOCKWORK = fileURLToPath(new URL("clockwork.ts", import.meta.url));
const V8_FLAGS = [
  ...NODE_V8_FLAGS.replace("--v8-flags=", "").split(","),
  // V8's last compiler is busy for the first 60,000 puts, and would be most of a shorter count.
  "--no-turbofan",
  // The other one takes a function after 40 calls in place of 400.
  "--invocation-count-for-maglev=40",
  // A full collection is rare and long, and would fall into a count by chance.
  "--initial-old-space-size=1024",
];
const SECRET = crypto.randomUUID();

export class CountedNode {
  private readonly child: Deno.ChildProcess;
  private readonly input: WritableStreamDefaultWriter<Uint8Array>;
  private output = "";
  private hasEnded = false;

  /** `args`: the node's program and its flags. */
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

  /** Lets the node do all that it has to do, and stops it again. */
  async turn(): Promise<void> {
    sendSignal(this.child, "SIGCONT");
    let before: string | null = null;
    for (let now = this.rest(); now === null || now !== before; now = this.rest()) {
      before = now;
      await new Promise((resolve) => setTimeout(resolve, 1));
    }
    sendSignal(this.child, "SIGSTOP");
  }

  /** The time passes in the node's next turn. */
  pass(ms: number): Promise<void> {
    return this.tell(`${ms}`);
  }

  /** The node's instructions since its start. */
  async count(): Promise<number> {
    const known = countsIn(this.output).length;
    await this.tell("count");
    while (countsIn(this.output).length === known) await this.turn();
    return countsIn(this.output)[known] as number;
  }

  async close(): Promise<void> {
    sendSignal(this.child, "SIGKILL");
    await this.child.status;
    await this.input.abort();
  }

  private tell(line: string): Promise<void> {
    return this.input.write(new TextEncoder().encode(`${line}\n`));
  }

  private async listen(stream: Deno.SubprocessReadableStream): Promise<void> {
    for await (
      const text of stream.pipeThrough(new TextDecoderStream("utf-8", { ignoreBOM: true }))
    ) this.output += text;
  }

  /** If all threads sleep, a text that changes whenever one of them runs; otherwise null. */
  private rest(): string | null {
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
      // A thread has just ended.
      return null;
    }
    return switches;
  }
}
