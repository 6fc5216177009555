/**
 * Tests that an error of the operating system ends a command with a one-line message, never with a
 * stack trace.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { freePorts } from "../nodes/system/ports.ts";
import { statusOf, withDirectory } from "../tests/support/live_cluster.ts";
import { until } from "../tests/support/until.ts";

const PROJECT = fileURLToPath(new URL("..", import.meta.url));

async function shell(script: string, env: Record<string, string> = {}) {
  const { code, stderr } = await new Deno.Command("sh", {
    args: ["-c", script],
    cwd: PROJECT,
    env: { ...env, DENO: Deno.execPath(), NO_COLOR: "1" },
  }).output();
  return { code, said: new TextDecoder().decode(stderr) };
}

const COMMANDS = [
  "cli/experiment.ts list",
  "cli/pbs.ts --profile LNKD-SSD --trials 1000",
  "cli/simulate.ts --ops 10",
  "cli/fuzz.ts --seeds 1",
];

Deno.test("a command whose output nobody reads any more ends in silence", async () => {
  await withDirectory(async (directory) => {
    for (const command of COMMANDS) {
      // The command waits until the reader of its output has closed the pipe.
      const { said } = await shell(
        `( until [ -e "$GONE" ]; do sleep 0.01; done; "$DENO" run -A --cached-only ${command};
           echo "code $?" >&2 ) | ( exec <&-; : > "$GONE" ); rm "$GONE"`,
        { GONE: join(directory, "gone") },
      );
      assert.equal(said, "code 141\n", command);
    }
  });
});

Deno.test("a full disk is named in one line", async () => {
  for (const command of COMMANDS) {
    const { code, said } = await shell(`"$DENO" run -A --cached-only ${command} > /dev/full`);
    assert.match(said, /^(error: )?No space left on device.*\n$/, command);
    assert.ok(code === 1 || code === 2);
  }
});

Deno.test("a node is no such command: it serves although its output goes to a full disk", async () => {
  const [port] = freePorts("127.0.0.1", 1);
  const node = `cli/node.ts --id n1 --port ${port} --kv :memory:`;
  await using child = new Deno.Command("sh", {
    args: ["-c", `exec "$0" run -A --cached-only ${node} > /dev/full 2>&1`, Deno.execPath()],
    cwd: PROJECT,
  }).spawn();
  const isReady = () => statusOf(`http://127.0.0.1:${port}/ready`).catch(() => 0);
  await until("the node is ready", async () => await isReady() === 200);
  child.kill("SIGTERM");
  assert.equal((await child.status).code, 0);
});
