/** Runs the programs of a checkout by their paths. Their files go to a scratch directory. */
import { existsSync } from "node:fs";
import { join } from "node:path";

export interface Server extends AsyncDisposable {
  /** The text in the server's output that showed it was ready. */
  readonly announced: string;
  readonly signal: (signal: Deno.Signal) => void;
}

export class Checkout {
  constructor(
    readonly project: string,
    readonly scratch: string,
    private readonly variables: Readonly<Record<string, string>> = {},
  ) {}

  /** Returns a copy of this checkout whose programs also get these environment variables. */
  with(variables: Readonly<Record<string, string>>): Checkout {
    return new Checkout(this.project, this.scratch, { ...this.variables, ...variables });
  }

  has(path: string): boolean {
    return existsSync(join(this.project, path));
  }

  /** Runs `deno` in the project's directory. */
  async deno(args: readonly string[]): Promise<{ code: number; out: string; err: string }> {
    const { code, stdout, stderr } = await this.command(args).output();
    const decoder = new TextDecoder();
    return { code, out: decoder.decode(stdout), err: decoder.decode(stderr) };
  }

  /**
   * Runs a program and returns its output. Throws if the program rejects its input or prints
   * nothing.
   */
  async run(program: string, args: readonly string[]): Promise<string> {
    const { code, out, err } = await this.deno(["run", "-A", "-q", program, ...args]);
    if (code > 1 || out === "") throw new Error(`${program} ${args.join(" ")}: ${err}`);
    return out;
  }

  /** Starts a program, and resolves when its output matches. */
  async serve(program: string, args: readonly string[], pattern: RegExp): Promise<Server> {
    const child = this.command(["run", "-A", "-q", program, ...args]).spawn();
    const { promise, resolve, reject } = Promise.withResolvers<string>();
    let output = "";
    const read = async (stream: ReadableStream<Uint8Array<ArrayBuffer>>) => {
      for await (const text of stream.pipeThrough(new TextDecoderStream())) {
        output += text;
        const found = pattern.exec(output);
        if (found !== null) resolve(found[0]);
      }
    };
    let hasEnded = false;
    const ended = Promise.all([child.status, read(child.stdout), read(child.stderr)]).then(() => {
      hasEnded = true;
      reject(new Error(`${program} ended before it served: ${output}`));
    });
    return {
      announced: await promise,
      signal: (signal) => child.kill(signal),
      [Symbol.asyncDispose]: async () => {
        if (!hasEnded) { for (const signal of ["SIGCONT", "SIGTERM"] as const) child.kill(signal); }
        await ended;
      },
    };
  }

  private command(args: readonly string[]): Deno.Command {
    return new Deno.Command(Deno.execPath(), {
      args: [...args],
      cwd: this.project,
      env: { NO_COLOR: "1", ...this.variables },
      stdin: "null",
      stdout: "piped",
      stderr: "piped",
    });
  }
}
