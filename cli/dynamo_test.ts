/**
 * Tests the command `dynamo`, run from its source. `tests/package/package_long_test.ts` tests the
 * installed command.
 */
import assert from "node:assert/strict";
import denoJson from "../deno.json" with { type: "json" };
import packageJson from "../package.json" with { type: "json" };
import { ownPath } from "../nodes/system/installation.ts";
import { runOwn } from "../tests/support/programs.ts";
import { type CommandName, COMMANDS } from "./dynamo/commands.ts";
import { runtimeFlagsOf } from "./dynamo/runtime.ts";

const NAMES = Object.keys(COMMANDS) as CommandName[];

const dynamo = (...args: string[]) => runOwn("cli/dynamo.ts", args, { env: { NO_COLOR: "1" } });

Deno.test("dynamo: every command is a task with the same program and runtime settings", () => {
  for (const name of NAMES) {
    const flags = runtimeFlagsOf(name);
    const { program, summary } = COMMANDS[name];
    assert.deepEqual(denoJson.tasks[name], {
      description: summary,
      command: ["deno run -A --cached-only", ...flags, program].join(" "),
    });
  }
});

Deno.test("every task and command checks the runtime before it loads anything else", async () => {
  const commands = Object.values(denoJson.tasks).map(({ command }) => command);
  for (const [program] of `cli/dynamo.ts ${commands.join(" ")}`.matchAll(/\S+(?<!runtime)\.ts/g)) {
    const [first] = /^import .*/m.exec(await Deno.readTextFile(ownPath(program)));
    assert.match(first, /\/refuse_old_runtime\.ts";$/, program);
  }
});

Deno.test("dynamo: prints its version, and an overview of all commands", async () => {
  assert.deepEqual(await dynamo("--version"), {
    code: 0,
    out: `${packageJson.version}\n`,
    err: "",
  });
  const { code, out } = await dynamo();
  assert.equal(code, 0);
  for (const name of NAMES) assert.match(out, new RegExp(`^  ${name} +\\w`, "m"));
});

Deno.test("dynamo: suggests a command only if one is close to the unknown word", async () => {
  const close = await dynamo("simlate");
  assert.equal(close.code, 2);
  assert.match(close.err, /^error: unknown command 'simlate'\. Did you mean 'simulate'\?/);
  const far = await dynamo("constructor");
  assert.equal(far.code, 2);
  assert.match(far.err, /^error: unknown command 'constructor'\.\n/);
});

Deno.test("dynamo: a command gets its arguments, and its exit code comes back", async () => {
  const help = await dynamo("help", "pbs");
  assert.equal(help.code, 0);
  assert.match(help.out, /^Usage: deno task pbs .*\nExamples:\n.*deno task pbs --profile/s);
  const refused = await dynamo("pbs", "--n", "a b");
  assert.equal(refused.code, 2);
  assert.match(refused.err, /'a b' is invalid/);
});

Deno.test("dynamo: kv refuses an argument whose carriage return Deno would drop", async () => {
  // The Deno that runs `dynamo` from its source drops some of them too.
  const { code, err } = await dynamo("kv", "get", `k${"\r".repeat(5)}`);
  assert.equal(code, 2);
  assert.match(err, /ends with a carriage return/);
});
