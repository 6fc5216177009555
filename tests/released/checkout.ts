/** Runs the programs of a checkout by their paths. Their files go to a scratch directory. */

interface Dashboard extends AsyncDisposable {
  readonly url: string;
}

export class Checkout {
  constructor(readonly project: string, readonly scratch: string) {}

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

  /** Starts a dashboard without a cluster, which keeps its runs in the directory `data`. */
  async serveDashboard(data: string): Promise<Dashboard> {
    const flags = ["--port", "0", "--no-cluster", "--data", data];
    const child = this.command(["run", "-A", "-q", "main.ts", ...flags]).spawn();
    const { promise, resolve, reject } = Promise.withResolvers<string>();
    let output = "";
    const read = async (stream: ReadableStream<Uint8Array<ArrayBuffer>>) => {
      for await (const text of stream.pipeThrough(new TextDecoderStream())) {
        output += text;
        const found = /http:\/\/127\.0\.0\.1:\d+(?=\/)/.exec(output);
        if (found !== null) resolve(found[0]);
      }
    };
    let hasEnded = false;
    const ended = Promise.all([child.status, read(child.stdout), read(child.stderr)]).then(() => {
      hasEnded = true;
      reject(new Error(`The dashboard ended before it served: ${output}`));
    });
    return {
      url: await promise,
      [Symbol.asyncDispose]: async () => {
        if (!hasEnded) child.kill("SIGTERM");
        await ended;
      },
    };
  }

  private command(args: readonly string[]): Deno.Command {
    return new Deno.Command(Deno.execPath(), {
      args: [...args],
      cwd: this.project,
      env: { NO_COLOR: "1" },
      stdin: "null",
      stdout: "piped",
      stderr: "piped",
    });
  }
}
