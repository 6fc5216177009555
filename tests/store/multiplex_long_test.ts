/**
 * Tests batched calls while node processes are restarted or killed. `ROUNDS=30` turns this into a
 * soak test.
 */
import assert from "node:assert/strict";
import { forEachConcurrently } from "../../cluster/client/convergence.ts";
import { DynamoClient } from "../../nodes/client/mod.ts";
import { statusOf, withCluster } from "../support/live_cluster.ts";
import { until } from "../support/until.ts";

const ROUNDS = Number(Deno.env.get("ROUNDS") ?? 1);
const CALLERS = Number(Deno.env.get("CALLERS") ?? 48);
const COPIES = { ok: [1], failed: [0], indeterminate: [0, 1] };

/**
 * Puts new keys while each node in turn is ended and restarted. Checks the puts' results, and
 * returns them.
 */
async function putsWhile(cluster, end) {
  const nodes = cluster.nodes.map(({ url }) => url);
  const client = new DynamoClient({ nodes, multiplex: true, timeoutMs: 30_000 });
  const results = [];
  let isOver = false;
  const callers = Array.from({ length: CALLERS }, async (_, caller) => {
    for (let i = 0; !isOver; i++) {
      const key = `${end}-${caller}-${i}`;
      const { outcome, error } = await client.put(key, key);
      results.push({ key, outcome, error });
    }
  });
  try {
    for (const { id, url } of Array(ROUNDS).fill(cluster.nodes).flat()) {
      const before = results.length;
      await until("puts are made", () => results.length > before + 200);
      await cluster[end](id);
      await cluster.restart(id);
      await until(`${id} is ready`, async () => await statusOf(`${url}/ready?quorum`) === 200);
    }
  } finally {
    isOver = true;
    await Promise.all(callers);
  }
  const checked = await forEachConcurrently(results, async ({ key, outcome }) => {
    const { error, siblings = [] } = await client.get(key, { r: 3 });
    assert.equal(error, undefined);
    assert.ok(COPIES[outcome].includes(siblings.length), `${key}: ${outcome}, ${siblings.length}`);
    for (const sibling of siblings) assert.equal(sibling.text(), key);
    return key;
  }, CALLERS);
  assert.equal(checked.length, results.length);
  return Object.groupBy(results, ({ outcome }) => outcome);
}

Deno.test("multiplex: a rolling restart leaves no write indeterminate, and kills lose none", () =>
  withCluster({ nodes: 3, config: { timeoutMs: 10_000 } }, async (cluster) => {
    const stopped = await putsWhile(cluster, "stop");
    assert.equal(stopped.indeterminate, undefined);
    const killed = await putsWhile(cluster, "kill");
    assert.ok(stopped.ok.length > 0 && killed.ok.length > 0);
    if (ROUNDS === 1) return;
    for (const groups of [stopped, killed]) {
      console.log(
        Object.entries(groups).map(([name, { length }]) => `${length} ${name}`).join(", "),
      );
    }
  }));
