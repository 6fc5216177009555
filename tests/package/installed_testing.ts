/** Checks of `dynamo-simulator/testing` and of the examples, in a project that has the package. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { type Installed, outputOf } from "./installed_package.ts";
import { isAlive, withDirectory } from "../support/live_cluster.ts";
import { until } from "../support/until.ts";
import { runTask, type Task } from "../support/new_machine.ts";
import { lastManual } from "../released/manual.ts";
import { PROJECT } from "../support/sources.ts";
import { type Example, examplesOf } from "./user_project.ts";

const IMPORT = 'import { startCluster } from "dynamo-simulator/testing";';
export const EXAMPLES_NEED = ["axios@1.23.0", "express@5.3.0", "supertest@7.3.2"];
const NODE = ["node"];
/**
 * The command that runs a program with Deno. It needs `--no-config`, because the user's `deno.json`
 * is broken on purpose.
 */
const DENO = [Deno.execPath(), "run", "-A", "--no-config", "--node-modules-dir=manual"];

const CONTRACT = `${IMPORT}
  import assert from "node:assert/strict";
  import { readdirSync } from "node:fs";
  for (const [options, message] of [
    [3, /options must be an object: current value is 3/],
    [{ node: 3 }, /no option 'node': there are nodes, n, r, w/],
    [{ nodes: "3" }, /nodes must be a whole number: current value is '3'/],
    [{ nodes: 0 }, /nodes must be a whole number from 1 to 100/],
    [{ nodes: 2, n: 3 }, /n must be at most nodes/],
    [{ w: 4 }, /w must be a whole number from 1 to 3/],
  ]) await assert.rejects(startCluster(options), message);
  const cluster = await startCluster({ nodes: 2, w: 1, r: undefined });
  const statusOf = async (node, path, init) => (await fetch(cluster.urls[node] + path, init)).status;
  async function requireServing() {
    for (const node of [0, 1]) assert.equal(await statusOf(node, "/ready?quorum"), 200);
  }
  await requireServing();
  await assert.rejects(cluster.kill("n3"), /no node 'n3'.*there are n1, n2/);
  await cluster.kill("n2");
  await assert.rejects(statusOf(1, "/health"));
  assert.equal(await statusOf(0, "/kv/key", { method: "PUT", body: "value" }), 200);
  assert.equal(await statusOf(0, "/kv/key"), 503);
  await cluster.restart("n2");
  await requireServing();
  await Promise.all([cluster.kill("n1"), cluster.kill("n2")]);
  await cluster.restart("n1");
  assert.equal(await statusOf(0, "/kv/key?r=1"), 200);
  await Promise.all([cluster.stop(), cluster.stop()]);
  assert.deepEqual(readdirSync(process.env.TMPDIR), []);
  await assert.rejects(statusOf(0, "/health"));
  await assert.rejects(cluster.restart("n1"), /has been stopped/);
  {
    await using disposed = await startCluster({ nodes: 1 });
    assert.equal((await fetch(disposed.urls[0] + "/health")).status, 200);
  }
  assert.deepEqual(readdirSync(process.env.TMPDIR), []);`;

/** Writes the code to a file in the user's project, and starts it. */
function startProgram(
  { cwd }: Installed,
  [program = "", ...flags]: readonly string[],
  code: string,
  env: Record<string, string>,
  extension = "mjs",
): Task {
  const file = `${crypto.randomUUID()}.${extension}`;
  Deno.writeTextFileSync(join(cwd, file), code);
  return runTask(program, { args: [...flags, file], cwd, env: { NO_COLOR: "1", ...env } });
}

export function keepsContract(user: Installed): Promise<void> {
  return withDirectory(async (TMPDIR) => {
    const hook = 'if (globalThis.Deno) throw new Error("A hook of the test runner is loaded");';
    await Deno.writeTextFile(join(user.cwd, "hook.cjs"), hook);
    const task = startProgram(user, NODE, CONTRACT, {
      TMPDIR,
      NODE_OPTIONS: "--require ./hook.cjs",
    });
    assert.equal((await task.ended).code, 0, task.stderr());
  });
}

/**
 * Checks that a test cluster ends with the program that started it. None of the programs calls
 * `stop`. They all run at once. Each is then either killed, or gets SIGUSR2, at which it finishes
 * or throws.
 */
export async function endsWithTest(user: Installed): Promise<void> {
  const wait = `const timer = setInterval(() => {}, 1_000);
    const signalled = new Promise((resolve) => process.once("SIGUSR2", resolve));`;
  const program = (
    last: string,
    load = IMPORT,
  ) => `${load} ${wait} startCluster({ nodes: 1 }).then(() => console.log("serves"))
      .then(() => signalled).then(() => { ${last} });`;
  const required = 'const { startCluster } = require("dynamo-simulator/testing");';
  const cases = [
    { runtime: NODE, code: program("clearInterval(timer)"), exit: 0 },
    { runtime: DENO, code: program("clearInterval(timer)"), exit: 0 },
    { runtime: NODE, code: program("throw new Error()", required), exit: 1, extension: "cjs" },
    { runtime: NODE, code: program(""), exit: 137 },
    { runtime: DENO, code: program(""), exit: 137 },
    { runtime: NODE, code: program(""), exit: 137, whileStarting: true },
  ];
  const results = await Promise.allSettled(cases.map((each) =>
    withDirectory(async (TMPDIR) => {
      const task = startProgram(user, each.runtime, each.code, { TMPDIR }, each.extension);
      const hasNode = async () => (await outputOf(TMPDIR, "ps", "-Awwo", "args")).includes(TMPDIR);
      const left = () => [...Deno.readDirSync(TMPDIR)].map(({ name }) => name);
      try {
        if (!each.whileStarting) await task.untilOutput(/serves/);
        await until("a node has its process", hasNode);
        const data = left().filter((name) => !name.endsWith(".lock"));
        const launcher = Number(await Deno.readTextFile(join(TMPDIR, ...data, "launcher.lock")));
        assert.ok(await isAlive(launcher));
        // Kill the whole process group, as a CI runner would.
        if (each.exit === 137) Deno.kill(-task.pid, "SIGKILL");
        else Deno.kill(task.pid, "SIGUSR2");
        await until("the test has ended", async () => !await isAlive(task.pid));
        assert.equal((await task.ended).code, each.exit, task.stderr());
        await until("the launcher has ended", async () => !await isAlive(launcher));
        assert.deepEqual([await hasNode(), left()], [false, []]);
      } finally {
        await task.end();
      }
    })
  ));
  for (const result of results) if (result.status === "rejected") throw result.reason;
}

const examplesIn = (folder: string) =>
  [...Deno.readDirSync(join(folder, "examples"))].map(({ name }) => name).toSorted();

/**
 * The programs that have already passed. Most appear unchanged in the last release's manual, and
 * each runs only once.
 */
const passed = new Set<string>();

async function runOnce(program: readonly string[], run: () => Promise<void>): Promise<void> {
  const key = JSON.stringify(program);
  if (!passed.has(key)) await run();
  passed.add(key);
}

/** Runs the example files in the folder. They check their own results. */
async function runsFiles({ cwd }: Installed, folder: string, TMPDIR: string): Promise<void> {
  for (const name of examplesIn(folder).filter((name) => name.endsWith(".mjs"))) {
    const copy = join(cwd, name);
    await Deno.copyFile(join(folder, "examples", name), copy);
    const code = await Deno.readTextFile(copy);
    const imported = [...code.matchAll(/"(\.\/[^"]+)"/g)]
      .map(([, file = ""]) => Deno.readTextFileSync(join(folder, "examples", file)));
    await runOnce([name, code, ...imported], async () => {
      const task = runTask("node", { args: [copy], cwd, env: { TMPDIR } });
      assert.equal((await task.ended).code, 0, `${name}: ${task.stdout()}${task.stderr()}`);
    });
  }
}

async function assertPrint(user: Installed, examples: Example[], TMPDIR: string): Promise<void> {
  assert.notDeepEqual(examples, []);
  for (const { code, prints } of examples) {
    await runOnce([code], async () => {
      const task = startProgram(user, NODE, code, { TMPDIR });
      assert.equal((await task.ended).code, 0, task.stderr());
      assert.equal(task.stdout(), prints.map((line) => `${line}\n`).join(""));
    });
  }
}

/** Runs the examples of a manual. The first example of `testing.md` must fail. */
async function runsManual(user: Installed, folder: string, TMPDIR: string): Promise<void> {
  const page = (name: string) => join(folder, "docs", name);
  await runsFiles(user, folder, TMPDIR);
  const [first, ...others] = await examplesOf(page("testing.md"));
  const [{ code: error }] = await examplesOf(page("testing.md"), "text");
  const failing = startProgram(user, NODE, first.code, { TMPDIR });
  assert.equal((await failing.ended).code, 1);
  // A seed draws the same faults only within one release, so for an earlier manual only the
  // assertion's text must match.
  const [shown] = error.split(folder === user.files ? "/tmp/" : /\d+ fails/);
  assert.ok(failing.stderr().includes(shown), failing.stderr());
  await assertPrint(user, [...others, ...await examplesOf(page("scenarios.md"))], TMPDIR);
  await assertPrint(user, await examplesOf(page("testing-reference.md")), TMPDIR);
}

/** Installs the packages that the examples import. */
async function installForExamples(user: Installed): Promise<void> {
  // Install in the folder above the project, so that npm leaves the installed package alone.
  await outputOf(
    join(user.cwd, ".."),
    "npm",
    "install",
    "--prefix=.",
    "--no-audit",
    ...EXAMPLES_NEED,
  );
}

export async function runsExamples(user: Installed): Promise<void> {
  assert.deepEqual(examplesIn(user.files), examplesIn(PROJECT));
  await installForExamples(user);
  // Failing runs save their files in this temporary directory.
  return withDirectory((TMPDIR) => runsManual(user, user.files, TMPDIR));
}

/**
 * Checks that the example programs of the last release run. `manual_examples.ts` checks the client's
 * examples.
 */
export function runsReleasedExamples(user: Installed): Promise<void> {
  return withDirectory(async (TMPDIR) => runsManual(user, await lastManual(), TMPDIR));
}
