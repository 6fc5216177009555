import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { withDirectory } from "../tests/support/live_cluster.ts";
import { copyCheckout } from "../tests/support/new_machine.ts";
import { runProgram } from "../tests/support/programs.ts";
import { until } from "../tests/support/until.ts";
import { PROJECT } from "./set_up.ts";
import { isTest, projectFiles, WITHOUT_BROWSER } from "./test_plan.ts";

const FILES = {
  "lib/dynamo/core_test.ts": 'Deno.test("good core", () => {});',
  "cli/good_test.ts": 'Deno.test("good command", () => console.log("output"));',
  "cli/empty_test.ts": "",
  "cli/page_test.ts": `Deno.test("page ${WITHOUT_BROWSER}", { ignore: ${true} }, () => {});`,
  "nodes/slow_long_test.ts": 'Deno.test("good node", () => {});',
  "cli/ignored_outside_test.ts": `Deno.test("outside", { ignore: ${true} }, () => {});`,
  "server/bad_long_test.ts": 'Deno.test("bad", () => Promise.reject());',
};
const CASES = [
  ["cli/good_test.ts nodes/slow_long_test.ts", 0, /2 passed/],
  ["./cli/ lib/*/*_test.ts", 0, /2 passed/],
  ["--filter good", 0, /2 passed/],
  ["cli lib --filter core", 0, /1 passed/],
  ["cli lib --parallel", 0, /2 passed/],
  ["cli --reporter tap", 0, /ok 1/],
  ["server/bad_long_test.ts", 1, /1 failed/],
  ["cli/god_test.ts", 2, /no file or folder 'cli\/god_test.ts'/],
  ["lib cli/god_test.ts", 2, /no file or folder 'cli\/god_test.ts'/],
  ["cli/empty_test.ts", 2, /No test ran in 'cli\/empty_test.ts'/],
  ["lib cli/empty_test.ts", 2, /No test ran in 'cli\/empty_test.ts'/],
  ["cli --filter god", 2, /No test ran in 'cli'/],
  ["lib cli/page_test.ts", 2, /CHROMIUM_PATH.*No test ran in 'cli\/page_test.ts'/s],
  ["nodes lib", 2, /No test ran in 'nodes'/],
  ["--release", 2, /No test ran: there is no release test/],
  ["--outside", 2, /No test ran: there is no outside test/],
] as const;

/** Makes a copy of the project that has only these tests, and returns its path. */
async function projectWith(directory: string, files: Record<string, string>): Promise<string> {
  const cwd = join(directory, "project");
  await copyCheckout(PROJECT, cwd);
  for (const file of projectFiles().filter(isTest)) await Deno.remove(join(cwd, file));
  for (const [file, text] of Object.entries(files)) Deno.writeTextFileSync(join(cwd, file), text);
  return cwd;
}

Deno.test("the test task runs what its arguments name, and fails if that is nothing", (t) =>
  withDirectory(async (directory) => {
    const cwd = await projectWith(directory, FILES);
    for (const [given, expected, pattern] of CASES) {
      await t.step(given, async () => {
        const args = ["task", "test", ...given.split(" ")];
        const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), { args, cwd })
          .output();
        assert.match(new TextDecoder().decode(stdout) + new TextDecoder().decode(stderr), pattern);
        assert.equal(code, expected);
      });
    }
  }));

const HANGS = `Deno.test("hangs", () => {
  Deno.makeTempDirSync();
  Deno.writeTextFileSync("begun", "");
  return new Promise((resolve) => setTimeout(resolve, 60_000));
});`;

Deno.test("a run that is ended, also by a closed terminal, leaves no temporary folder", () =>
  withDirectory(async (directory) => {
    const cwd = await projectWith(directory, { "lib/hang_release_test.ts": HANGS });
    const begun = join(cwd, "begun");
    const TMPDIR = join(directory, "tmp");
    await Deno.mkdir(TMPDIR);
    for (const given of [[], ["lib/hang_release_test.ts"]]) {
      for (const signal of ["SIGTERM", "SIGHUP"] as const) {
        const args = ["run", "-A", "tools/run_tests.ts", "--release", ...given];
        await using run = new Deno.Command(Deno.execPath(), {
          args,
          cwd,
          env: { TMPDIR },
          stdout: "piped",
        }).spawn();
        await until("the test has begun", () => existsSync(begun));
        // Close the runner's output, as when its terminal is gone.
        await run.stdout.cancel();
        run.kill(signal);
        assert.deepEqual(
          [(await run.status).code, [...Deno.readDirSync(TMPDIR)]],
          [130, []],
          signal,
        );
        await Deno.remove(begun);
      }
    }
  }));

Deno.test("a named run that fails keeps the files that its test has saved", () =>
  withDirectory(async (TMPDIR) => {
    const saves =
      'Deno.test("saves", () => { throw new Error(`see ${Deno.makeTempFileSync()}.`); });';
    const cwd = await projectWith(TMPDIR, { "lib/saves_test.ts": saves });
    const args = ["task", "test", "lib/saves_test.ts"];
    const { code, out } = await runProgram(Deno.execPath(), args, { cwd, env: { TMPDIR } });
    const [, file] = /Error: see (\S+)\./.exec(out);
    assert.deepEqual([code, existsSync(file)], [1, true]);
  }));
