// A test on real node processes. Run it with: node --test processes.test.mjs
import assert from "node:assert/strict";
import { test } from "node:test";
import { DynamoClient } from "dynamo-simulator/client";
import { startCluster } from "dynamo-simulator/testing";

test("writes go on while a node is down", async (t) => {
  const cluster = await startCluster({ nodes: 3, n: 3, r: 2, w: 2 });
  t.after(() => cluster.stop());
  const client = new DynamoClient({ nodes: cluster.urls });

  await cluster.kill("n3");
  assert.equal((await client.put("order", "paid")).outcome, "ok");

  // n3 has missed the write, and n1 is gone: the read needs n2 and n3.
  await cluster.restart("n3");
  await cluster.kill("n1");
  const read = await client.get("order");
  assert.equal(read.outcome, "ok");
  assert.equal(new TextDecoder().decode(read.value), "paid");
});
