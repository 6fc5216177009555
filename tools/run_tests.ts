/**
 * `deno task test`: runs all tests, with a browser for those that need one.
 *
 * The tests of the dashboard need a real Chromium. This command uses an installed one
 * (`CHROMIUM_PATH`, then PATH). As root on a Debian-like machine, it installs the smallest one
 * otherwise. Arguments are passed to `deno test`: `deno task test lib/dynamo --filter merge`.
 *
 * Without arguments the tests run in two lanes. Those with clusters and browsers run one at a time:
 * they need ports and answers in time, and leave the cores idle for half of the run. Those that only
 * compute run beside them, at a lower priority. Their output comes first.
 */
import { constants, getPriority, setPriority } from "node:os";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { bypassProxyForLoopback } from "../nodes/http/loopback_proxy.ts";
import { findChromium, isFile } from "./find_chromium.ts";

const PROJECT = dirname(dirname(fileURLToPath(import.meta.url)));
/** Tests that start no cluster and no browser. */
const COMPUTING = [
  "lib",
  "islands",
  "components",
  "nodes/storage",
  "cli/bench",
  "cli/exercise_test.ts",
  "cli/pbs_test.ts",
  "cli/simulate_test.ts",
];
const PACKAGE = "chromium-headless-shell";

async function chromium(): Promise<string> {
  const given = Deno.env.get("CHROMIUM_PATH");
  if (given !== undefined && given !== "" && !await isFile(given)) {
    fail(`CHROMIUM_PATH must be the path of Chromium or Chrome: there is no file '${given}'`);
  }
  return await findChromium() ?? await installChromium();
}

async function installChromium(): Promise<string> {
  const install = ["apt-get", "install", "--yes", "--no-install-recommends", PACKAGE];
  const advice = `Install it with\n  sudo apt-get update && sudo ${install.join(" ")}\n` +
    "or set CHROMIUM_PATH to an installed Chromium or Chrome";
  if (Deno.build.os !== "linux" || Deno.uid() !== 0 || !await isFile("/usr/bin/apt-get")) {
    fail(`The dashboard's tests need Chromium, and none was found. ${advice}`);
  }
  console.error(`No Chromium was found: installing ${PACKAGE}`);
  const env = { DEBIAN_FRONTEND: "noninteractive" };
  if (await run(install, env) !== 0) {
    // The package lists may be missing or outdated.
    await run(["apt-get", "update"], env);
    if (await run(install, env) !== 0) fail(`Installing ${PACKAGE} failed. ${advice}`);
  }
  return await findChromium() ?? fail(`${PACKAGE} is installed but not on PATH. ${advice}`);
}

/** Runs a command on this terminal. Resolves with its exit code. */
async function run(command: readonly string[], env: Record<string, string>): Promise<number> {
  const [program = "", ...args] = command;
  const child = new Deno.Command(program, { args, env, stdin: "null" }).spawn();
  return (await child.status).code;
}

function fail(message: string): never {
  console.error(`error: ${message}`);
  Deno.exit(2);
}

/** Starts `deno test` with these arguments. */
type Start = (args: readonly string[], stdout: "inherit" | "piped") => Deno.ChildProcess;

/** Runs all tests. Resolves with the exit code of the first lane that failed, or 0. */
async function runLanes(start: Start): Promise<number> {
  const computing = start(["--parallel", ...COMPUTING], "inherit");
  const { PRIORITY_BELOW_NORMAL, PRIORITY_LOW } = constants.priority;
  // Higher numbers are lower priorities.
  setPriority(computing.pid, Math.min(getPriority() + PRIORITY_BELOW_NORMAL, PRIORITY_LOW));
  const others = start([`--ignore=${COMPUTING}`], "piped");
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
  const env = { CHROMIUM_PATH: await chromium() };
  const running = new Set<Deno.ChildProcess>();
  const start: Start = (args, stdout) => {
    const child = new Deno.Command(Deno.execPath(), {
      args: ["test", "-A", "--cached-only", "--sanitize-ops", "--sanitize-resources", ...args],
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
    Deno.args.length === 0
      ? await runLanes(start)
      : (await start(Deno.args, "inherit").status).code,
  );
}

if (import.meta.main) await main();
