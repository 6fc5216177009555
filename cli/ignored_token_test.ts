import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { readLines } from "../cluster/launcher/text_lines.ts";

/** Runs a program until it has printed its first line, and returns its standard error. */
async function saidBy(
  program: string,
  args: string[],
  env: Record<string, string>,
): Promise<string> {
  const child = new Deno.Command(Deno.execPath(), {
    args: ["run", "-A", fileURLToPath(new URL(program, import.meta.url)), "--port", "0", ...args],
    env,
    stdin: "null",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
  const said: string[] = [];
  let lines = 0;
  await Promise.all([
    readLines(child.stdout, () => void (lines++ === 0 && child.kill())),
    readLines(child.stderr, (line) => void said.push(line)),
    child.status,
  ]);
  return said.join("\n");
}

Deno.test("`cluster` and `start` warn that their nodes ignore DYNAMO_KV_TOKEN", async () => {
  const data = await Deno.makeTempDir();
  try {
    const oneNode = ["--nodes", "1", "--n", "1", "--r", "1", "--w", "1", "--json"];
    const [cluster, start, unset] = await Promise.all([
      saidBy("./cluster.ts", oneNode, { DYNAMO_KV_TOKEN: "the-clients-token" }),
      saidBy("../main.ts", ["--no-cluster", "--data", data], { DYNAMO_KV_TOKEN_FILE: "token" }),
      saidBy("./cluster.ts", oneNode, { DYNAMO_KV_TOKEN: "" }),
    ]);
    assert.match(cluster, /warning: DYNAMO_KV_TOKEN is ignored/);
    assert.match(start, /warning: DYNAMO_KV_TOKEN_FILE is ignored/);
    assert.doesNotMatch(cluster + start, /the-clients-token/);
    assert.doesNotMatch(unset, /DYNAMO_KV_TOKEN/);
  } finally {
    await Deno.remove(data, { recursive: true });
  }
});
