/**
 * Tests that `@deno/kv` in Node.js can open a node's file as a Deno KV database, although its
 * table's layout differs from the one that Deno KV creates (`nodes/storage/disk/kv_layout.ts`).
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { DynamoClient } from "../../lib/client/client.ts";
import { inDirectory, start } from "../../nodes/process/node_under_test.ts";
import { runIn } from "../package/user_project.ts";
import { PROJECT } from "../support/sources.ts";

/** A value that is larger than a Deno KV entry, so that it takes several rows. */
const VALUE = "0123456789".repeat(20_000);

/**
 * A Node.js program that prints every entry, and then inserts, replaces and deletes entries, with
 * checks and with an expiry.
 */
const PROGRAM = `
  import { openKv } from "@deno/kv";
  const kv = await openKv("node.sqlite3");
  for await (const { key: [space, bytes], value, versionstamp } of kv.list({ prefix: [] })) {
    const hex = (bytes) => Buffer.from(bytes).toString("hex");
    console.log(space, hex(bytes), versionstamp, hex(value));
  }
  const key = ["visitor", 1];
  const insert = () => kv.atomic().check({ key, versionstamp: null }).set(key, Uint8Array.of(1)).commit();
  const inserted = [(await insert()).ok, (await insert()).ok];
  await kv.set(key, Uint8Array.of(2), { expireIn: 3_600_000 });
  await kv.set(["visitor", 2], Uint8Array.of(3));
  await kv.delete(["visitor", 2]);
  console.log(...inserted, ...(await kv.get(key)).value);
  kv.close();`;

/** Gives the folder a `node_modules` with the pinned package, from Deno's cache. */
async function installPackage(folder: string): Promise<void> {
  const { scopes } = JSON.parse(await Deno.readTextFile(join(PROJECT, "deno.json")));
  const config = { imports: { "@deno/kv": scopes["./"]["@deno/kv"] }, nodeModulesDir: "auto" };
  await Deno.writeTextFile(join(folder, "deno.json"), JSON.stringify(config));
  await Deno.copyFile(join(PROJECT, "tools/deno.lock"), join(folder, "deno.lock"));
  const { success, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["install"],
    cwd: folder,
  }).output();
  assert.ok(success, new TextDecoder().decode(stderr));
}

async function withNode(directory: string, use: (client: DynamoClient) => Promise<void>) {
  const node = await start(directory, ["--port", "0"]);
  await use(new DynamoClient({ nodes: [node.ready.url] })).finally(() => node.end("SIGTERM"));
}

async function entriesOf(file: string): Promise<string[]> {
  using kv = await Deno.openKv(file);
  return await Array.fromAsync(
    kv.list<Uint8Array>({ prefix: [] }),
    ({ key: [space, bytes], value, versionstamp }) =>
      [space, (bytes as Uint8Array).toHex(), versionstamp, value.toHex()].join(" "),
  );
}

inDirectory.test("@deno/kv reads and writes a node's file, and the node goes on with it", async (directory) => {
  const file = join(directory, "node.sqlite3");
  await installPackage(directory);
  await withNode(directory, async (client) => {
    assert.equal((await client.put("k", VALUE)).outcome, "ok");
  });
  const entries = await entriesOf(file);
  assert.ok(entries.join().length > 2 * VALUE.length, "the value is among the entries");

  assert.deepEqual(await runIn(directory, "node", PROGRAM), [...entries, "true false 2"]);

  {
    using database = new DatabaseSync(file);
    const { wr } = database.prepare("SELECT wr FROM pragma_table_list('kv')").get() ?? {};
    assert.equal(wr, 0, "the table has our layout");
    using kv = await Deno.openKv(file);
    const written = await Array.fromAsync(kv.list({ prefix: ["visitor"] }), (each) => each.value);
    assert.deepEqual(written, [Uint8Array.of(2)]);
  }
  await withNode(directory, async (client) => {
    const read = await client.get("k");
    assert.ok(read.outcome === "ok" && read.found === true);
    assert.equal(new TextDecoder().decode(read.value), VALUE);
    assert.equal((await client.put("k", "next", { context: read.context })).outcome, "ok");
  });
});
