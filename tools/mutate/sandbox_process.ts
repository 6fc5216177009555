/** Runs a program in a sandbox as a child process, and exchanges lines of JSON with it. */
import { DEVELOPMENT_LOCK } from "../set_up.ts";

/**
 * The child's heap limits. A mutation may use up all memory; the process then ends, and the
 * mutation is considered caught. The young generation is as large as for `deno task fuzz`.
 */
const MEMORY = "--v8-flags=--max-old-space-size=2048,--max-semi-space-size=64";

export class SandboxProcess {
  private text = "";

  private constructor(
    private readonly child: Deno.ChildProcess,
    private readonly output: ReadableStreamDefaultReader<string>,
    private readonly input: WritableStreamDefaultWriter<Uint8Array>,
  ) {}

  /**
   * Starts the process. `program` has the path of its file within `folder`, and then its arguments.
   */
  static start(folder: string, program: readonly string[], signal: AbortSignal): SandboxProcess {
    const child = new Deno.Command(Deno.execPath(), {
      args: ["run", "-A", "--cached-only", DEVELOPMENT_LOCK, MEMORY, ...program],
      cwd: folder,
      stdin: "piped",
      stdout: "piped",
      stderr: "inherit",
      signal,
    }).spawn();
    const output = child.stdout.pipeThrough(new TextDecoderStream("utf-8", { ignoreBOM: true }))
      .getReader();
    return new SandboxProcess(child, output, child.stdin.getWriter());
  }

  /**
   * Sends a question and returns the answer. Returns null if the process ends, or is killed after
   * `limitMs`.
   */
  async ask<T>(question: unknown, limitMs: number): Promise<T | null> {
    await this.input.write(new TextEncoder().encode(`${JSON.stringify(question)}\n`));
    return this.line<T>(limitMs);
  }

  async end(): Promise<void> {
    await this.input.abort().catch(() => {});
    this.kill();
    await this.output.cancel();
    await this.child.status;
  }

  /**
   * Returns the process's next line, parsed. Returns null if the process ends, or is killed after
   * `limitMs`.
   */
  async line<T>(limitMs: number): Promise<T | null> {
    const timer = setTimeout(() => this.kill(), limitMs);
    try {
      while (!this.text.includes("\n")) {
        const { value, done } = await this.output.read();
        if (done) return null;
        this.text += value;
      }
    } finally {
      clearTimeout(timer);
    }
    const end = this.text.indexOf("\n");
    const line = this.text.slice(0, end);
    this.text = this.text.slice(end + 1);
    return JSON.parse(line) as T;
  }

  private kill(): void {
    try {
      this.child.kill("SIGKILL");
    } catch {
      // The process has already ended.
    }
  }
}
