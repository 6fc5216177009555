/** Runs the tests of `tests/application`, with real libraries and runners, where the package is installed. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { runTask } from "../support/new_machine.ts";
import { PROJECT } from "../support/sources.ts";
import { type Installed, outputOf } from "./installed_package.ts";
import { EXAMPLES_NEED } from "./installed_testing.ts";
import { examplesOf } from "./user_project.ts";

const LIBRARIES = [
  "fastify@5.12.10",
  "got@14.6.6",
  "msw@2.15.0",
  "nock@14.0.17",
  "node-fetch@3.3.2",
  "undici@7.30.5",
  "hono@4.13.28",
  "p-limit@7.3.3",
  "p-retry@6.2.1",
  "p-timeout@7.0.2",
  "@sinonjs/fake-timers@15.5.0",
  "jest@29.7.0",
  "jest-environment-jsdom@29.7.0",
  "vitest@3.2.7",
];
const DENO = ["-A", "--no-config", "--no-check", "--node-modules-dir=manual"];

/** The application is a project of its own inside the user's, and finds the package there. */
export async function testsApplication(t: Deno.TestContext, user: Installed): Promise<void> {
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

  for (const name of ["globals", "answers", "shop", "sockets", "classic_bugs", "mocks"]) {
    await t.step(
      `${name} in Node.js`,
      async () => void await passes("node", "--test", `${name}.test.mjs`),
    );
    await t.step(`${name} in Deno`, async () => {
      await passes(
        Deno.execPath(),
        "test",
        ...DENO,
        "--preload=./preload.mjs",
        `${name}.test.mjs`,
      );
    });
  }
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
      const [config, setup] = await examplesOf("testing.md", "cjs");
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
      }, 60_000);`,
    );
    await passes("node", "node_modules/vitest/vitest.mjs", "run", "vitest.test.mjs");
  });
}
