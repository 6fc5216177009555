/** For tests: a node as a process, started from the command line. */
import { fileURLToPath } from "node:url";
import { withDirectory } from "../../tests/support/live_cluster.ts";
import { until } from "../../tests/support/until.ts";
import { nodeProgram } from "../../cluster/launcher/node_program.ts";

/** The node's program as a bundle, which starts faster than the source. */
const PROGRAM = await nodeProgram();
const CONFIG = fileURLToPath(new URL("../../deno.json", import.meta.url));
/** A node that is not ready within this time has failed to start. */
const READY_MS = 60_000;

export interface Started {
  readonly child: Deno.ChildProcess;
  /** The JSON line that the node writes to stdout when it is ready. */
  readonly ready: {
    readonly ready: boolean;
    id: string;
    url: string;
    pid: number;
    advertisedUrl: string;
  };
  /** Resolves when the node has ended, with everything that it wrote to stderr. */
  readonly stderr: Promise<string>;
  /** Returns what the node has written to stderr so far. */
  logged(): string;
  /** Sends a signal, waits for the end, and returns the exit code. */
  end(signal: Deno.Signal | null): Promise<number>;
}

function command(
  directory: string,
  args: readonly string[],
  denoFlags: readonly string[] = [],
): Deno.Command {
  return new Deno.Command(Deno.execPath(), {
    args: [
      "run",
      "--no-prompt",
      `--config=${CONFIG}`,
      // With TLS a node also listens on a Unix socket, whose name is random.
      args.includes("--cert") ? "--allow-net" : "--allow-net=127.0.0.1,0.0.0.0",
      `--allow-read=${directory}`,
      `--allow-write=${directory}`,
      // The node may read the variables with its lane's ports and the suite's seed. A list would
      // override a bare `--allow-env`, so none is added then.
      ...denoFlags.includes("--allow-env")
        ? []
        : ["--allow-env=DYNAMO_FREE_PORTS_SHARE,DYNAMO_TEST_SEED"],
      ...denoFlags,
      PROGRAM,
      "--kv",
      `${directory}/node.sqlite3`,
      ...args,
    ],
    stdin: "piped",
    stdout: "piped",
    stderr: "piped",
  });
}

export async function start(
  directory: string,
  args: readonly string[],
  denoFlags: readonly string[] = [],
): Promise<Started> {
  const child = command(directory, args, denoFlags).spawn();
  let logged = "";
  const stderr = child.stderr.pipeThrough(new TextDecoderStream())
    .pipeTo(new WritableStream({ write: (text) => void (logged += text) })).then(() => logged);
  const reader = child.stdout.pipeThrough(new TextDecoderStream()).getReader();
  let hasEnded = false;
  child.status.then(() => hasEnded = true);
  let output = "";
  const timer = setTimeout(() => child.kill("SIGKILL"), READY_MS);
  while (!output.includes("\n")) {
    const { value, done } = await reader.read();
    if (done) {
      clearTimeout(timer);
      await child.stdin.close().catch(() => {});
      await child.status;
      throw new Error(`the node ended before it was ready: ${await stderr}`);
    }
    output += value;
  }
  clearTimeout(timer);
  return {
    child,
    ready: JSON.parse(output),
    stderr,
    logged: () => logged,
    end: async (signal) => {
      if (signal !== null && !hasEnded) child.kill(signal);
      await child.stdin.close().catch(() => {});
      const { code } = await child.status;
      await reader.cancel();
      await stderr;
      return code;
    },
  };
}

/** Starts a node that is expected to fail. Returns its exit code and its stderr. */
export async function refusal(
  directory: string,
  args: readonly string[],
): Promise<{ code: number; stderr: string }> {
  const child = command(directory, args).spawn();
  const timer = setTimeout(() => child.kill("SIGKILL"), READY_MS);
  const { code, stderr } = await child.output();
  clearTimeout(timer);
  await child.stdin.close().catch(() => {});
  return { code, stderr: new TextDecoder().decode(stderr) };
}

/** Writes each text to a file with the name of its flag, and returns the flags. */
export function filesIn(directory: string, texts: Record<string, string>): string[] {
  Deno.mkdirSync(directory, { recursive: true });
  return Object.entries(texts).flatMap(([flag, text]) => {
    Deno.writeTextFileSync(`${directory}/${flag}`, text);
    return [`--${flag}`, `${directory}/${flag}`];
  });
}

/** Makes the node reload its credentials, and resolves with the line that it logs about that. */
export async function reload(node: Started): Promise<string> {
  const lines = () => node.logged().match(/the credentials .*/g) ?? [];
  const { length } = lines();
  node.child.kill("SIGHUP");
  await until("the node has read its files", () => lines().length > length);
  return lines().at(-1) as string;
}

/** Registers tests that each get a new temporary directory. */
export const inDirectory = {
  test: (name: string, use: (directory: string) => Promise<void>) =>
    Deno.test(name, () => withDirectory(use)),
};
