// One test, on real node processes and in the simulator. Run it with: node --test processes.test.mjs
import "dynamo-simulator/globals";
import assert from "node:assert/strict";
import { test } from "node:test";
import { DynamoClient } from "dynamo-simulator/client";
import { simulate } from "dynamo-simulator/simulation";
import { startCluster } from "dynamo-simulator/testing";

async function writesWhileDown(cluster) {
  const client = new DynamoClient({ nodes: cluster.urls });

  await cluster.kill("n3");
  assert.equal((await client.put("order", "paid")).outcome, "ok");

  // n3 has missed the write, and n1 is gone: the read needs n2 and n3.
  await cluster.restart("n3");
  await cluster.kill("n1");
  const read = await client.get("order");
  assert.equal(read.outcome, "ok");
  assert.equal(read.text(), "paid");
}

test("writes go on while a process is down", async (t) => {
  const cluster = await startCluster({ nodes: 3 });
  t.after(() => cluster.stop());
  await writesWhileDown(cluster);
});

test("and while a simulated node is", () => simulate({ nodes: 3, strict: true }, writesWhileDown));
