/**
 * `deno task test` and `deno task test:long`: fetches what the tests need, and runs them. The first
 * leaves out the files named `*_long_test.ts`; the second, which passes `--long`, runs only those.
 * Other arguments go to `deno test`: `deno task test lib/dynamo --filter merge`.
 *
 * Without arguments the tests run in two lanes. Those with clusters and browsers run one at a time:
 * they need ports and answers in time, and leave the cores idle for half of the run. Those that only
 * compute run beside them, at a lower priority. Their output comes first.
 */
import { constants, getPriority, setPriority } from "node:os";
import { join } from "node:path";
import { bypassProxyForLoopback } from "../nodes/http/loopback_proxy.ts";
import { chromium, DEVELOPMENT_LOCK, fetchPackages, PROJECT } from "./set_up.ts";

/** Tests that start no cluster and no browser. */
const COMPUTING = [
  "lib",
  "islands",
  "components",
  "nodes/storage",
  "cli/bench/",
  "cli/exercise_test.ts",
  "cli/pbs_test.ts",
  "cli/simulate_test.ts",
];
const NOT_SOURCE = new Set([".git", "node_modules", "data", "dist", "out", "tmp"]);

async function* testFiles(folder = ""): AsyncGenerator<string> {
  for await (const { name, isDirectory } of Deno.readDir(join(PROJECT, folder))) {
    if (folder === "" && NOT_SOURCE.has(name)) continue;
    if (isDirectory) yield* testFiles(`${folder}${name}/`);
    else if (/_test\.tsx?$/.test(name)) yield folder + name;
  }
}

/** Starts `deno test` with these arguments. */
type Start = (args: readonly string[], stdout: "inherit" | "piped") => Deno.ChildProcess;

/** Runs all tests. Resolves with the exit code of the first lane that failed, or 0. */
async function runLanes(start: Start, files: readonly string[]): Promise<number> {
  const computes = (file: string) => COMPUTING.some((place) => file.startsWith(place));
  const computing = start(["--parallel", ...files.filter(computes)], "inherit");
  const { PRIORITY_BELOW_NORMAL, PRIORITY_LOW } = constants.priority;
  // Higher numbers are lower priorities.
  setPriority(computing.pid, Math.min(getPriority() + PRIORITY_BELOW_NORMAL, PRIORITY_LOW));
  const others = start(files.filter((file) => !computes(file)), "piped");
  const held = others.stdout.pipeThrough(new TransformStream({}, {}, { highWaterMark: Infinity }));
  const first = await computing.status;
  await held.pipeTo(Deno.stdout.writable, { preventClose: true });
  const second = await others.status;
  // The last summary must not be taken for that of all tests.
  if (!first.success && second.success) {
    console.error("error: not all tests passed: see the first part of the output");
  }
  return first.code || second.code;
}

async function main(): Promise<void> {
  bypassProxyForLoopback();
  const isLong = Deno.args[0] === "--long";
  const given = Deno.args.slice(isLong ? 1 : 0);
  const all = (await Array.fromAsync(testFiles())).toSorted();
  const wanted = all.filter((file) => /_long_test\.tsx?$/.test(file) === isLong);
  const ignored = all.filter((file) => !wanted.includes(file));
  await fetchPackages();
  const env = { CHROMIUM_PATH: await chromium() };
  const running = new Set<Deno.ChildProcess>();
  const start: Start = (args, stdout) => {
    const child = new Deno.Command(Deno.execPath(), {
      args: [
        "test",
        "-A",
        "--cached-only",
        DEVELOPMENT_LOCK,
        "--sanitize-ops",
        "--sanitize-resources",
        ...args,
      ],
      cwd: PROJECT,
      env,
      stdout,
    }).spawn();
    running.add(child);
    child.status.then(() => running.delete(child));
    return child;
  };
  // Ctrl-C also reaches the tests. They stop what they have started, and this process waits for
  // them.
  Deno.addSignalListener("SIGINT", () => {});
  Deno.addSignalListener("SIGTERM", () => running.forEach((child) => child.kill("SIGTERM")));
  Deno.exit(
    given.length === 0 && !isLong
      ? await runLanes(start, wanted)
      : (await start([`--ignore=${[...NOT_SOURCE, ...ignored]}`, ...given], "inherit").status).code,
  );
}

if (import.meta.main) await main();
