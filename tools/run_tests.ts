/**
 * `deno task test`, `test:long`, `test:release` and `test:outside`: fetches what the tests need,
 * and runs them. With `--long` it runs the files named `*_long_test.ts`, likewise with `--release`
 * and `--outside`, and without a flag all the rest. Other arguments go to a single `deno test`:
 * `deno task test lib/dynamo --filter merge`.
 *
 * Types are not checked. Without arguments, the files are grouped into *batches*, and several
 * *lanes* run batches in parallel. Each lane has its own temporary directory, and its own ports for
 * the batches that need them. CPU-bound batches run at a lower priority, so that they use the time
 * that clusters and browsers leave. Each batch's output ends with its wall and CPU time, and the
 * whole run ends with the ten slowest batches. The last line is `N passed, N failed`.
 */
import "../cli/refuse_old_runtime.ts";
import { existsSync } from "node:fs";
import { constants, getPriority, setPriority } from "node:os";
import { join, relative, resolve } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { HEAP_GROWTH_FLAG } from "../cluster/launcher/node_runtime.ts";
import { plural } from "../lib/text/format.ts";
import { bypassProxyForLoopback } from "../nodes/http/loopback_proxy.ts";
import { SHARED_FOLDER_VARIABLE } from "../tests/support/made_once.ts";
import { TEST_SEED } from "../tests/support/seed.ts";
import { codeToSaveCpuTime, takeCpuMs } from "./batch_cpu_time.ts";
import { claimPortShare } from "./port_shares.ts";
import { terminateTree } from "./process_tree.ts";
import {
  chromium,
  CHROMIUM_ADVICE,
  DEVELOPMENT_LOCK,
  fail,
  fetchBundler,
  fetchPackages,
  PROJECT,
} from "./set_up.ts";
import {
  type Batch,
  type Counts,
  countsOf,
  isTest,
  moduleImporting,
  nameOf,
  NOT_SOURCE,
  pathsIn,
  pathsWithoutTests,
  planOf,
  projectFiles,
  suiteOf,
} from "./test_plan.ts";
import { type BatchTime, slowestLines, timeLine } from "./test_times.ts";

const TEST = ["test", "-A", "--no-check", "--cached-only", DEVELOPMENT_LOCK];
const SANITIZERS = ["--sanitize-ops", "--sanitize-resources"];
/** With this flag, simulations spend less time collecting their short-lived garbage. */
const LARGE_YOUNG_GENERATION = "--v8-flags=--max-semi-space-size=64";
/**
 * The number of lanes for batches that mostly wait. One further lane runs only CPU-bound batches.
 * More lanes would gain little.
 */
const LANES = Math.min(navigator.hardwareConcurrency, 4);
/**
 * The niceness of CPU-bound batches. With a much higher value, other programs would starve them.
 */
const NICENESS = 5;
/** The folders whose tests need the installed package, and so are not run here. */
const NEED_PACKAGE = ["examples", "tests/application"];
const EXIT_STOPPED = 130;
/** The most lines of a failed batch's errors that are repeated at the end. */
const REASON_LINES = 40;
const SEED_NOTE = `The seed was TEST_SEED=${TEST_SEED}.`;

interface Result extends Counts, BatchTime {
  readonly output: string;
}

const running = new Set<Deno.ChildProcess>();
let isStopped = false;

/**
 * Prints a line, and ignores a closed terminal or pipe: the run must still end its tests, clean up
 * and return its exit code.
 */
function print(text: string): void {
  try {
    console.log(text);
  } catch {
    // The output is closed, so the line is dropped.
  }
}

function startTests(args: readonly string[], options: Deno.CommandOptions): Deno.ChildProcess {
  const child = new Deno.Command(Deno.execPath(), {
    args: [...TEST, ...SANITIZERS, ...args],
    cwd: PROJECT,
    ...options,
  }).spawn();
  running.add(child);
  child.status.then(() => running.delete(child));
  return child;
}

function lowerPriority(pid: number): void {
  // Higher numbers are lower priorities.
  setPriority(pid, Math.min(getPriority() + NICENESS, constants.priority.PRIORITY_LOW));
}

/** Takes batches from the queue until it is empty. A batch's output is printed when it ends. */
async function runLane(queue: Batch[], isComputing: boolean): Promise<Result[]> {
  const results: Result[] = [];
  using ports = isComputing ? null : await claimPortShare(() => queue.length > 0 && !isStopped);
  const TMPDIR = await Deno.makeTempDir({ prefix: "t-" });
  const env = { TMPDIR, ...ports?.env };
  const module = join(TMPDIR, "batch.js");
  const cpuFile = join(TMPDIR, "batch.stat");
  for (let batch = queue.shift(); batch !== undefined && !isStopped; batch = queue.shift()) {
    const pipes = { stdin: "null", stdout: "piped", stderr: "piped" } as const;
    const heap = isComputing ? [LARGE_YOUNG_GENERATION] : [];
    await Deno.writeTextFile(module, moduleImporting(batch) + codeToSaveCpuTime(cpuFile));
    const startMs = performance.now();
    const child = startTests([...heap, "--config=deno.json", module], { env, ...pipes });
    if (isComputing) lowerPriority(child.pid);
    const { success, stdout, stderr } = await child.output();
    const time = { batch, wallMs: performance.now() - startMs, cpuMs: takeCpuMs(cpuFile) };
    const output = [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes)).join("")
      .replaceAll(relative(PROJECT, module), nameOf(batch));
    print(`${output.trimEnd()}\n${timeLine(time)}`);
    results.push({ ...time, output, ...countsOf(stripVTControlCharacters(output), success) });
  }
  await Deno.remove(TMPDIR, { recursive: true });
  return results;
}

/** Runs the files in parallel lanes, prints the summary, and resolves with the exit code. */
async function runLanes(suite: string, files: readonly string[]): Promise<number> {
  const startMs = performance.now();
  const { waiting, computing } = planOf(files);
  const compute = () => runLane(computing, true);
  const waitThenCompute = async () => [...await runLane(waiting, false), ...await compute()];
  const lanes = [compute(), ...Array.from({ length: LANES }, waitThenCompute)];
  const results = (await Promise.all(lanes)).flat();
  if (isStopped) return EXIT_STOPPED;
  print(`\n${slowestLines(results, performance.now() - startMs).join("\n")}`);
  for (const { batch, output } of results.filter(({ failed }) => failed > 0)) {
    const lines = stripVTControlCharacters(output).split("\n");
    const errors = lines.indexOf(" ERRORS ");
    const names = lines.indexOf(" FAILURES ");
    const reasons = errors < 0
      ? ["These files ended badly, or ran no test:", ...batch]
      : lines.slice(errors + 1, names).slice(0, REASON_LINES);
    print(
      ["\nFailed:", SEED_NOTE, ...reasons, ...lines.slice(names < 0 ? -REASON_LINES : names)].join(
        "\n",
      ),
    );
  }
  const total = (count: keyof Counts) => results.reduce((sum, each) => sum + each[count], 0);
  reportLeftOut(total("leftOut"));
  if (total("passed") + total("failed") === 0) {
    fail(`No test ran: there is no ${suite} test, or all were ignored.`);
  }
  print(`\n${total("passed")} passed, ${total("failed")} failed`);
  return total("failed") === 0 ? 0 : 1;
}

/**
 * Runs one `deno test` with the given arguments. It ignores the files in `otherSuites` unless an
 * argument names them. If several folders are given, Deno 2.9 ignores files only in the first.
 */
async function runGiven(given: readonly string[], otherSuites: readonly string[]): Promise<number> {
  // Without a path, `test.include` in deno.json would limit the run to the core.
  const args = pathsIn(given).length > 0 ? given : [".", ...given];
  const missing = pathsIn(args).find((path) => !path.includes("*") && !existsSync(path));
  if (missing !== undefined) fail(`There is no file or folder '${missing}' in ${PROJECT}`);
  const isGiven = (file: string) => given.some((path) => resolve(path) === resolve(file));
  const ignored = [...NOT_SOURCE, ...NEED_PACKAGE, ...otherSuites.filter((file) => !isGiven(file))];
  using ports = await claimPortShare(() => !isStopped);
  if (ports === null) return EXIT_STOPPED;
  const env = { TMPDIR: await Deno.makeTempDir({ prefix: "t-" }), ...ports.env };
  const child = startTests([`--ignore=${ignored}`, ...args], { env, stdout: "piped" });
  const [shown, kept] = child.stdout.tee();
  // The output may be closed, as by `| head`. `shown` must not be cancelled then: that would wait for
  // `kept`, which is read only afterwards, and so hang.
  await shown.pipeTo(Deno.stdout.writable, { preventClose: true, preventCancel: true }).catch(
    () => {},
  );
  const output = stripVTControlCharacters(await new Response(kept).text());
  const { code } = await child.status;
  // Keep the temporary directory after a failure: the test may have left a file there, such as a
  // seed's scenario.
  const isNeeded = code !== 0 && !isStopped && [...Deno.readDirSync(env.TMPDIR)].length > 0;
  if (!isNeeded) await Deno.remove(env.TMPDIR, { recursive: true });
  if (isStopped) return EXIT_STOPPED;
  if (code !== 0) {
    print(SEED_NOTE);
    return code;
  }
  reportLeftOut(countsOf(output, true).leftOut);
  const idle = pathsWithoutTests(args, output);
  if (idle.length === 0) return 0;
  fail(
    `No test ran in '${idle.join("', '")}': there is none, or all were filtered out or ignored. ` +
      "Long, release and outside tests need their own task, or the name of their file.",
  );
}

function reportLeftOut(count: number): void {
  if (count === 0) return;
  print(`\nLeft out for want of a browser: ${plural(count, "test")}. ${CHROMIUM_ADVICE}`);
}

async function main(): Promise<number> {
  bypassProxyForLoopback();
  const suite = Deno.args[0]?.match(/^--(long|release|outside)$/)?.[1] ?? "quick";
  const given = Deno.args.slice(suite === "quick" ? 0 : 1);
  const files = projectFiles().filter(isTest);
  await fetchPackages();
  await fetchBundler();
  Deno.env.set("DENO_NO_UPDATE_CHECK", "1");
  // Set the nodes' V8 flag for all processes. Deno caches compiled code for only one set of flags,
  // so nodes and commands would otherwise evict each other's cached code.
  const v8Flags = [HEAP_GROWTH_FLAG, Deno.env.get("DENO_V8_FLAGS")].filter(Boolean);
  Deno.env.set("DENO_V8_FLAGS", v8Flags.join());
  const browser = suite === "quick" || suite === "long" ? await chromium() : null;
  if (browser !== null) Deno.env.set("CHROMIUM_PATH", browser);
  else if (suite === "long") fail(`The long tests need Chromium. ${CHROMIUM_ADVICE}`);
  // Ctrl-C also reaches the tests. They stop what they have started, and this process waits for
  // them.
  Deno.addSignalListener("SIGINT", () => isStopped = true);
  for (const signal of ["SIGTERM", "SIGHUP"] as const) {
    Deno.addSignalListener(signal, () => {
      isStopped = true;
      running.forEach(({ pid }) => terminateTree(pid));
    });
  }
  const shared = await Deno.makeTempDir({ prefix: "t-" });
  addEventListener("unload", () => Deno.removeSync(shared, { recursive: true }));
  Deno.env.set(SHARED_FOLDER_VARIABLE, shared);
  if (given.length > 0) return runGiven(given, files.filter((file) => suiteOf(file) !== suite));
  return runLanes(suite, files.filter((file) => suiteOf(file) === suite));
}

if (import.meta.main) Deno.exit(await main());
