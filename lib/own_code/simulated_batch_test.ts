import assert from "node:assert/strict";
import { CounterWriter, SetWriter } from "../client/mod.ts";
import { fuzz } from "./fuzz.ts";
import { simulate } from "./simulate.ts";

const [from, seeds] = (Deno.env.get("SEEDS") ?? "1,40").split(",").map(Number);
const COPIES = { ok: [1], failed: [0], indeterminate: [0, 1] };

Deno.test("outcomes of calls in batches are true under faults", async () => {
  const seen = new Set();
  await fuzz({ from, seeds }, async (cluster) => {
    const client = cluster.client({ multiplex: true, nodes: ["n1", "n2"] });
    const written = [];
    for (let round = 0; round < 4; round++) {
      const puts = [0, 1, 2, 3].map((i) => client.put(`${4 * round + i}`, "v"));
      written.push(...await Promise.all(puts));
      await cluster.sleep(50 * cluster.random());
    }
    await cluster.settle();
    await Promise.all(written.map(async ({ outcome }, key) => {
      const read = await client.get(`${key}`);
      assert.equal(read.outcome, "ok");
      assert.ok(COPIES[outcome].includes(read.siblings?.length ?? 0), `${key}: ${outcome}`);
      seen.add(outcome);
    }));
  });
  assert.deepEqual([...seen].sort(), ["failed", "indeterminate", "ok"]);
});

Deno.test("each line is one request of the run, and they go to one node", () =>
  assert.rejects(
    fuzz({ seeds: 1 }, async (cluster) => {
      const client = cluster.client({ multiplex: true });
      await Promise.all([client.get("a"), client.delete("b"), client.put("c", "milk")]);
      throw new Error("shown");
    }),
    /Its 3 requests:\n.* (n\d) get a → absent\n.* \1 delete b → ok\n.* \1 put c = milk/,
  ));

Deno.test("sets and counters refuse lww in a batch too", async () => {
  await simulate({ config: { mode: "lww" } }, async (cluster) => {
    const client = cluster.client({ multiplex: true });
    const changes = [new SetWriter(client, "s").add("a"), new CounterWriter(client, "c").add(1)];
    for (const { error } of await Promise.all(changes)) assert.match(error.message, /lww/);
  });
});

Deno.test("only a delete without a context says `found`, at any node and in a batch", async () => {
  await simulate({ nodes: 5 }, async (cluster) => {
    for (const multiplex of [false, true]) {
      const client = cluster.client({ multiplex, nodes: ["n1"] });
      const coordinators = await Promise.all([..."abcdefgh"].map(async (letter) => {
        const key = `${letter}-${multiplex}`;
        const unknown = await client.delete(key);
        const put = await client.put(key, "v");
        const [first, again] = [await client.delete(key), await client.delete(key)];
        assert.deepEqual([unknown.found, first.found, again.found], [false, true, false]);
        for (const other of [put, await client.delete(key, put)]) assert.ok(!("found" in other));
        return first.coordinator;
      }));
      assert.ok(new Set(coordinators).size > 1, "some deletes were forwarded");
    }
  });
});

Deno.test("a write counts the values that it leaves, at any node and in a batch", async () => {
  await simulate({ nodes: 5 }, async (cluster) => {
    for (const multiplex of [false, true]) {
      const client = cluster.client({ multiplex, nodes: ["n1"] });
      const coordinators = await Promise.all([..."abcdefgh"].map(async (letter) => {
        const key = `${letter}-${multiplex}`;
        const first = await client.put(key, "1", { w: 3 });
        const second = await client.put(key, "2", { w: 3 });
        const third = await client.put(key, "3", { w: 3 });
        const deleted = await client.delete(key, { ...first, w: 3 });
        assert.deepEqual([second.siblings, third.siblings, deleted.siblings], [2, 3, 2]);
        const merged = await client.put(key, "4", await client.get(key));
        for (const single of [first, merged]) assert.ok(!("siblings" in single));
        return second.coordinator;
      }));
      assert.ok(new Set(coordinators).size > 1, "some puts were forwarded");
    }
  });
});
