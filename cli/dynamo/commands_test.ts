import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { readLines } from "../../nodes/cluster/text_lines.ts";
import { freePorts } from "../../nodes/process/ports.ts";
import { statusOf, until } from "../../tests/live_cluster.ts";
import { COMMANDS } from "./commands.ts";

const PROGRAM = fileURLToPath(new URL("../node.ts", import.meta.url));

Deno.test("the examples in the help of `node` make a cluster of two", async () => {
  const cwd = await Deno.makeTempDir();
  const [first, second] = freePorts("127.0.0.1", 2);
  const children: Deno.ChildProcess[] = [];
  const outputs: Promise<void>[] = [];
  try {
    await Deno.writeTextFile(join(cwd, "secret"), "the-secret-of-the-test");
    for (const [, example] of COMMANDS.node.examples) {
      const flags = example.replace(/910[12]/g, (port) => `${port === "9101" ? first : second}`);
      const child = new Deno.Command(Deno.execPath(), {
        args: ["run", "-A", PROGRAM, ...flags.split(" "), "--child"],
        cwd,
        stdin: "piped",
        stdout: "piped",
        stderr: "null",
      }).spawn();
      children.push(child);
      const printed = Promise.withResolvers<string>();
      const output = readLines(child.stdout, printed.resolve);
      outputs.push(output);
      assert.match(await Promise.race([printed.promise, output]) ?? "it ended", /"ready":true/);
    }
    await until(
      "the two nodes can meet R = W = 2",
      async () => await statusOf(`http://127.0.0.1:${first}/ready?quorum`) === 200,
    );
  } finally {
    await Promise.all(children.map((child) => child.stdin.close()));
    await Promise.all([...outputs, ...children.map(({ status }) => status)]);
    await Deno.remove(cwd, { recursive: true });
  }
});
