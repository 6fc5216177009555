import assert from "node:assert/strict";
import { memoryBudget } from "../system/memory_budget.ts";
import { withDirectory } from "../../tests/support/live_cluster.ts";
import { until } from "../../tests/support/until.ts";
import { inDirectory, start, type Started } from "../process/node_under_test.ts";
import { openStorage } from "../storage/open_storage.ts";
import { put, recordFor, withCode, withStore } from "../storage/testing/storage_under_test.ts";
import { KeyLimit, recordsMaxFor } from "./key_limit.ts";

const GIB = 2 ** 30;
const SECRET = "s".repeat(32);

async function ask({ ready }: Started, method: string, path: string) {
  const response = await fetch(ready.url + path, {
    method,
    headers: { authorization: `Bearer ${SECRET}` },
    body: method === "PUT" ? "1" : null,
  });
  return { status: response.status, body: await response.json() };
}

inDirectory.test("key limit: a node warns, refuses only new keys, and opens above the limit", async (directory) => {
  let node = await start(directory, ["--port", "0", "--keys-max", "10"]);
  const statusOf = async (method: string, path: string) => (await ask(node, method, path)).status;
  const warnings = async () => String((await ask(node, "GET", "/status")).body.warnings);
  try {
    for (let i = 0; i < 9; i++) {
      assert.equal(await warnings(), "");
      assert.equal(await statusOf("PUT", `/kv/k${i}`), 200);
    }
    assert.match(await warnings(), /9 keys of at most 10, and will soon refuse/);
    assert.equal(await statusOf("PUT", "/kv/k9"), 200);
    const { status, body } = await ask(node, "PUT", "/kv/new");
    assert.deepEqual([status, body.definite], [507, true]);
    assert.match(body.detail, /limit of 10 keys/);
    await node.end("SIGTERM");
    assert.deepEqual((await node.stderr).match(/(?<=keys of at most 10, and ).* new ones/g), [
      "will soon refuse new ones",
      "refuses new ones",
    ]);

    node = await start(directory, ["--port", "0", "--keys-max", "5"]);
    assert.equal(await statusOf("PUT", "/kv/new"), 507);
    assert.equal(await statusOf("GET", "/kv/new"), 404);
    for (let i = 0; i < 10; i++) assert.equal(await statusOf("GET", `/kv/k${i}`), 200);
    assert.equal(await statusOf("PUT", "/kv/k1"), 200);
    assert.equal(await statusOf("DELETE", "/kv/k2"), 200);
    assert.equal(await statusOf("GET", "/ready"), 200);
  } finally {
    await node.end("SIGKILL").catch(() => {});
  }
});

inDirectory.test("key limit: the refusal and the warning say if deleted keys fill the node", async (directory) => {
  const flags = ["--keys-max", "10", "--anti-entropy-interval-ms", "0"];
  let node = await startIn(directory, flags);
  try {
    for (let i = 0; i < 10; i++) await ask(node, "PUT", `/kv/k${i}`);
    assert.doesNotMatch((await ask(node, "PUT", "/kv/new")).body.detail, /deleted/i);
    for (let i = 0; i < 8; i++) await ask(node, "DELETE", `/kv/k${i}`);
    await node.end("SIGTERM");
    node = await startIn(directory, flags);
    await until("the count ends", async () => (await ask(node, "GET", "/status")).body.liveKeys);
    const { keys, liveKeys, deletedKeys, warnings } = (await ask(node, "GET", "/status")).body;
    assert.deepEqual([keys, liveKeys, deletedKeys], [10, 2, 8]);
    const cause =
      /8 deleted and 2 live, and the oldest tombstone has 2[34] h.* gone within 2[45] h/;
    assert.match(warnings[0], cause);
    assert.match((await ask(node, "PUT", "/kv/new")).body.detail, cause);
  } finally {
    await node.end("SIGKILL").catch(() => {});
  }
});

async function startIn(directory: string, args: readonly string[]): Promise<Started> {
  await Deno.writeTextFile(`${directory}/secret`, SECRET);
  return await start(directory, ["--port", "0", "--secret-file", `${directory}/secret`, ...args]);
}

async function untilJoined(nodes: readonly Started[]): Promise<void> {
  for (const node of nodes) {
    await until("the join ends", async () => {
      const { left, members } = (await ask(node, "GET", "/membership/transfers")).body;
      return left === 0 && members.length === nodes.length;
    });
  }
}

Deno.test("key limit: an owner refuses a forwarded put, and no node stands in for it", async () => {
  await withDirectory((one) =>
    withDirectory(async (other) => {
      const nodes = [await startIn(one, ["--keys-max", "1", "--partitions", "8"])];
      try {
        const join = ["--id", "n2", "--join", nodes[0]?.ready.url as string];
        const n2 = await startIn(other, join);
        nodes.push(n2);
        await untilJoined(nodes);
        let refused = 0;
        for (let i = 0; i < 40; i++) {
          const { status, body } = await ask(n2, "PUT", `/kv/k${i}`);
          if (status !== 507) continue;
          refused++;
          assert.ok(body.definite && body.detail.includes("n1 has reached"), body.detail);
          assert.equal((await ask(n2, "GET", `/kv/k${i}`)).status, 404);
        }
        assert.ok(refused > 0);
        assert.equal((await ask(nodes[0] as Started, "GET", "/status")).body.keys, 1);
      } finally {
        await Promise.all(nodes.map((node) => node.end("SIGKILL")));
      }
    })
  );
});

inDirectory.test("key limit: a replica that refuses copies calls no key absent", async (one) => {
  await withDirectory(async (other) => {
    const n1 = await startIn(one, ["--n", "2", "--r", "2", "--w", "1", "--partitions", "8"]);
    const nodes = [n1];
    try {
      const n2 = await startIn(other, ["--id", "n2", "--join", n1.ready.url, "--keys-max", "1"]);
      nodes.push(n2);
      await untilJoined(nodes);
      const refusesCopies = async () => (await ask(n2, "GET", "/status")).body.refusesCopies;
      const store = async (key: string, w: number) =>
        assert.equal((await ask(n1, "PUT", `/kv/${key}?w=${w}`)).status, 200, key);
      await store("first", 2);
      assert.equal((await ask(n2, "PUT", "/kv/none")).status, 507);
      assert.equal((await ask(n2, "GET", "/kv/none")).status, 404);
      assert.equal(await refusesCopies(), false);

      for (let keys = 1; keys < recordsMaxFor(1); keys += 50) {
        await Promise.all(Array.from({ length: 50 }, (_, i) => store(`k${keys + i}`, 2)));
      }
      assert.equal(await refusesCopies(), true);
      await store("late", 1);
      assert.equal((await ask(n1, "GET", "/kv/none")).status, 503);
      await nodes.shift()?.end("SIGKILL");
      assert.equal((await ask(n2, "GET", "/kv/late?r=1")).status, 503);
      assert.equal((await ask(n2, "GET", "/kv/first?r=1")).status, 200);
    } finally {
      await Promise.all(nodes.map((node) => node.end("SIGKILL")));
    }
  });
});

Deno.test("key limit: a store at its own limit takes no new record from anybody", async () => {
  const open = () => openStorage({ location: ":memory:", recordsMax: 1 });
  await withStore({ open }, async (store) => {
    await put(store, recordFor("old", "v"));
    await assert.rejects(put(store, recordFor("new", "v")), withCode("full"));
    await put(store, recordFor("old", "w"));
  });
});

Deno.test("key limit: a node whose store is full says once that transfers to it cannot end", () => {
  let keys = 0;
  const lines: string[] = [];
  const tell = (line: string) => void lines.push(line);
  const replica = { stats: () => ({ keys: null }) };
  const node = { store: { count: () => keys }, replica } as ConstructorParameters<
    typeof KeyLimit
  >[1];
  const limit = new KeyLimit(100, node, { info: tell, warn: tell });
  const full = recordsMaxFor(100);
  for (keys of [100, full - 1, full, full + 1]) limit.watch();
  assert.deepEqual(lines.map((line) => line.includes("no transfer to it")), [false, true]);
  assert.match(limit.warnings[0].text, /no transfer to it.* still counting/);
});

Deno.test("key limit: the default follows the heap or the memory, whichever is scarcer", () => {
  assert.deepEqual(memoryBudget(4 * GIB, Infinity), { keysMax: 4_128_000, cacheBytes: GIB });
  assert.deepEqual(memoryBudget(4 * GIB, GIB), { keysMax: 524_000, cacheBytes: GIB / 8 });
  assert.equal(memoryBudget(GIB / 32, GIB / 8).keysMax, 10_000);
});
