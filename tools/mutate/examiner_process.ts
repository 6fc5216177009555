/** The parent's side of an examiner (`examiner.ts`). */
import { DEVELOPMENT_LOCK } from "../set_up.ts";
import type { Answer, Orders, Readiness } from "./examiner.ts";

const EXAMINER = "tools/mutate/examiner.ts";
/** A mistake may use all memory: then the process ends, which is noticed. */
const MEMORY_MAX = "--v8-flags=--max-old-space-size=2048";

export class ExaminerProcess {
  private text = "";

  private constructor(
    private readonly child: Deno.ChildProcess,
    private readonly output: ReadableStreamDefaultReader<string>,
    private readonly input: WritableStreamDefaultWriter<Uint8Array>,
  ) {}

  static start(folder: string, orders: Orders, signal: AbortSignal): ExaminerProcess {
    const child = new Deno.Command(Deno.execPath(), {
      args: [
        "run",
        "-A",
        "--cached-only",
        DEVELOPMENT_LOCK,
        MEMORY_MAX,
        EXAMINER,
        JSON.stringify(orders),
      ],
      cwd: folder,
      stdin: "piped",
      stdout: "piped",
      stderr: "inherit",
      signal,
    }).spawn();
    const output = child.stdout.pipeThrough(new TextDecoderStream("utf-8", { ignoreBOM: true }))
      .getReader();
    return new ExaminerProcess(child, output, child.stdin.getWriter());
  }

  /** Its first line; null when it ended, or was ended after `limitMs`. */
  readiness(limitMs: number): Promise<Readiness | null> {
    return this.line<Readiness>(limitMs);
  }

  /** What it finds about a mistake; null when it ended, or was ended after `limitMs`. */
  async examine(mistake: number, limitMs: number): Promise<Answer | null> {
    await this.input.write(new TextEncoder().encode(`${mistake}\n`));
    return this.line<Answer>(limitMs);
  }

  async end(): Promise<void> {
    await this.input.abort().catch(() => {});
    this.kill();
    await this.output.cancel();
    await this.child.status;
  }

  private async line<T>(limitMs: number): Promise<T | null> {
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
      // It has ended already.
    }
  }
}
