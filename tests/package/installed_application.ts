/** Runs the tests of `tests/application`, with real libraries and runners, where the package is installed. */
import assert from "node:assert/strict";
import { join } from "node:path";
import process from "node:process";
import { runTask } from "../support/new_machine.ts";
import { PROJECT } from "../support/sources.ts";
import { type Installed, outputOf } from "./installed_package.ts";
import { EXAMPLES_NEED } from "./installed_testing.ts";
import { examplesOf } from "./user_project.ts";

const LIBRARIES = [
  "fastify@5.12.13",
  "got@16.4.0",
  "msw@3.0.13",
  "nock@15.0.7",
  "node-fetch@3.3.2",
  "undici@8.14.1",
  "node-cron@4.7.0",
  "hono@5.0.10",
  "p-limit@7.3.3",
  "p-retry@9.0.0",
  "p-timeout@8.1.0",
  "@sinonjs/fake-timers@16.0.1",
  "mockdate@3.0.5",
  "timekeeper@2.3.1",
  "jest@30.5.2",
  "jest-environment-jsdom@30.5.2",
  "vitest@5.1.2",
];
/** The test files that run on the simulated clock and network alone. */
const SIMULATED = ["globals", "dates", "answers", "shop", "classic_bugs"];
/** The test files that use libraries, and may also open real sockets. */
const WITH_SOCKETS = ["sockets", "mocks"];
/**
 * These test files depend on a runtime's internals, so they run on the pinned Node.js.
 */
const PROBES = ["socket_probes", "work_probes", "races", "exits", "exit_codes", "process_events"];
/** The census classes the names of this release of Node.js, and of the Deno that the package pins. */
const PINNED_NODE = "26.15.1";
const UNSTABLE = ["kv", "cron", "net", "webgpu", "bundle"].map((name) => `--unstable-${name}`);
const DENO = ["-A", "--no-config", "--no-check", "--node-modules-dir=manual"];
const DENO_TEST = [Deno.execPath(), "test", ...DENO];

/** Installs a release of Node.js from npm, and returns the path of the program. */
export async function installNode(folder: string, version: string): Promise<string> {
  await Deno.mkdir(folder);
  const name = `node-${process.platform}-${process.arch}`;
  const flags = ["--prefix=.", "--no-audit", "--ignore-scripts", "--no-bin-links"];
  await outputOf(folder, "npm", "install", ...flags, `${name}@${version}`);
  return join(folder, "node_modules", name, "bin", "node");
}

/** Returns the path of the Deno that npm has installed as the package's optional dependency. */
function pinnedDeno({ files }: Installed): string {
  const folder = join(files, "..", "@deno");
  const [installed] = Deno.readDirSync(folder);
  assert.ok(installed, "npm has installed no Deno with the package");
  return join(folder, installed.name, "deno");
}

/**
 * Installs the application, and returns functions that run programs in it. The application is a
 * nested project inside the user's, and resolves the package from there.
 */
async function installApplication(t: Deno.TestContext, user: Installed) {
  const cwd = join(user.cwd, "application");
  const write = (name: string, text: string) => Deno.writeTextFileSync(join(cwd, name), text);
  await Deno.mkdir(cwd);
  const source = join(PROJECT, "tests", "application");
  for (const { name } of Deno.readDirSync(source)) {
    await Deno.copyFile(join(source, name), join(cwd, name));
  }
  write("package.json", "{}");
  write("preload.mjs", 'import "dynamo-simulator/globals";');
  await outputOf(
    cwd,
    "npm",
    "install",
    "--no-audit",
    "--ignore-scripts",
    ...LIBRARIES,
    ...EXAMPLES_NEED,
  );
  await Deno.symlink(user.files, join(cwd, "node_modules", "dynamo-simulator"));
  const passes = async (program: string, ...args: string[]) => {
    const task = runTask(program, { args, cwd, env: { NO_COLOR: "1", TMPDIR: cwd } });
    assert.equal((await task.ended).code, 0, `${args}\n${task.stdout()}${task.stderr()}`);
    return task.stdout();
  };

  const passAll = async (
    runtime: string,
    names: readonly string[],
    program: string,
    ...args: string[]
  ) => {
    for (const name of names) {
      await t.step(
        `${name} in ${runtime}`,
        async () => void await passes(program, ...args, `${name}.test.mjs`),
      );
    }
  };
  return { cwd, write, passes, passAll };
}

/** Runs those of the application's tests that use real sockets or real time. */
export async function testsRuntimes(t: Deno.TestContext, user: Installed): Promise<void> {
  const { cwd, passAll } = await installApplication(t, user);
  await passAll("Node.js", WITH_SOCKETS, "node", "--test");
  const node = await installNode(join(cwd, "pinned-node"), PINNED_NODE);
  await passAll(`Node.js ${PINNED_NODE}`, [...PROBES, "census"], node, "--test");
  const inDeno = [...WITH_SOCKETS, ...PROBES, "deno_serve"];
  await passAll("Deno", inDeno, ...DENO_TEST, "--preload=./preload.mjs");
  const unstable = ["test", ...DENO, ...UNSTABLE, "--preload=./preload.mjs"];
  await passAll("the pinned Deno", ["census", "deno_kv"], pinnedDeno(user), ...unstable);
}

/** Runs those of the application's tests that only simulate, under each test runner. */
export async function testsSimulations(t: Deno.TestContext, user: Installed): Promise<void> {
  const { cwd, write, passes, passAll } = await installApplication(t, user);
  await passAll("Node.js", SIMULATED, "node", "--test");
  await passAll("Deno", SIMULATED, ...DENO_TEST, "--preload=./preload.mjs");
  await t.step("the manual's test for Deno passes, and finds a wrong confirmation", async () => {
    const [{ code }] = await examplesOf("testing.md", "ts");
    write("votes_test.ts", code);
    await passes(...DENO_TEST, "votes_test.ts");
    write("votes_test.ts", code.replace("503", "201"));
    await assert.rejects(passes(...DENO_TEST, "votes_test.ts"), /vote is lost\n\nSeed \d+ fails/);
  });
  await t.step("a run that hangs prints its seed", async () => {
    write(
      "hang.mjs",
      `import { simulate } from "dynamo-simulator/simulation";
      await simulate({ seed: 7 }, async () => { for (;;) await null; });`,
    );
    await Promise.all(
      [["node"], [Deno.execPath(), "run", ...DENO]].map(async ([program, ...args]) => {
        const signal = AbortSignal.timeout(120_000);
        await using child = new Deno.Command(program, {
          args: [...args, "hang.mjs"],
          cwd,
          stderr: "piped",
          signal,
        }).spawn();
        let told = "";
        for await (const text of child.stderr.pipeThrough(new TextDecoderStream())) {
          if ((told += text).includes("The test goes on")) break;
        }
        assert.match(told, /Seed 7 has been in one turn for 10 s/);
      }),
    );
  });
  await t.step(
    "under the fake timers of node:test and sinon, before the import and after",
    async () => {
      const globals = 'await import("dynamo-simulator/globals");';
      const fakes = [
        '(await import("node:test")).mock.timers.enable();',
        '(await import("@sinonjs/fake-timers")).default.install({ toFake: ALL });',
      ];
      for (const start of fakes.flatMap((fake) => [fake + globals, globals + fake])) {
        write(
          "fake.mjs",
          `import check from "./runners.cjs";
        import { writeSync } from "node:fs";
        const ALL = "setTimeout clearTimeout setImmediate Date performance hrtime queueMicrotask".split(" ");
        ${start} await check((name) => import(name)); writeSync(1, "passed");`,
        );
        assert.equal(await passes("node", "fake.mjs"), "passed\n", start);
      }
    },
  );
  await t.step(
    "under Jest with fake timers, and under jsdom as the manual sets it up",
    async () => {
      const [config, setup] = await examplesOf("testing-reference.md", "cjs");
      write("jest.config.cjs", config.code);
      write("jest.setup.cjs", setup.code);
      write(
        "jest.test.js",
        'test("it", () => (jest.useFakeTimers(), require("./runners.cjs")(require)), 60_000);',
      );
      for (
        const flags of [["--config={}"], ['--config={"fakeTimers":{"enableGlobally":true}}'], []]
      ) {
        await passes("node", "node_modules/jest/bin/jest.js", "jest.test.js", ...flags);
      }
    },
  );
  await t.step("under Vitest with fake timers, which work again afterwards", async () => {
    write(
      "vitest.test.mjs",
      `import "dynamo-simulator/globals";
      import { fuzz } from "dynamo-simulator/simulation";
      import { expect, test, vi } from "vitest";
      import check from "./runners.cjs";
      test("it", async () => {
        vi.useFakeTimers();
        await check((name) => import(name));
        const fired = vi.fn();
        setTimeout(fired, 1_000_000);
        vi.runAllTimers();
        expect(fired).toHaveBeenCalled();
        vi.useRealTimers();
        await new Promise((wake) => setTimeout(wake, 1));
      }, 60_000);
      test("a date that is set in a run holds", async () => {
        await fuzz({ seeds: 2, nodes: 1, kinds: [], strict: true }, async (cluster) => {
          vi.setSystemTime(7);
          cluster.onEnd(() => vi.useRealTimers());
          await cluster.client().put("k", "v");
          expect(Date.now()).toBe(7);
        });
      }, 60_000);`,
    );
    await passes("node", "node_modules/vitest/vitest.mjs", "run", "vitest.test.mjs");
  });
}
