/**
 * Tests a key at its limit of siblings, on real processes: everything that moves records must still
 * work.
 */
import assert from "node:assert/strict";
import { CounterWriter, DynamoClient, resolveSet, SetWriter } from "../../lib/client/mod.ts";
import { untilConverged } from "../../cluster/client/convergence.ts";
import { ClusterView } from "../../cluster/client/cluster_view.ts";
import { withCluster } from "../support/live_cluster.ts";
import { until } from "../support/until.ts";

const KEY = "full";
const MEBIBYTE = 1_048_576;
const SIBLINGS = 8;
const SETTLE_MS = 120_000;

function valueOf(number: number): Uint8Array<ArrayBuffer> {
  return new Uint8Array(MEBIBYTE).fill(number);
}

Deno.test("a key with 8 MiB of siblings is read, hinted, repaired, transferred and reconciled", async () => {
  // The timeouts are long, because other tests may compete for the CPU, and this test is about
  // limits, not speed.
  const config = { timeoutMs: 30_000, patienceMs: 2_000, antiEntropyIntervalMs: 1_000 };
  await withCluster({ nodes: 4, config, seed: "full" }, async (cluster) => {
    const view = new ClusterView(cluster);
    const client = new DynamoClient({
      nodes: cluster.nodes.map(({ url }) => url),
      timeoutMs: 60_000,
    });
    const siblings = async () => {
      const read = await client.get(KEY);
      assert.ok(read.outcome === "ok" && read.found === "siblings", JSON.stringify(read));
      return read;
    };
    const requireEqual = async () => {
      const { converged, hintsLeft } = await untilConverged(view, [KEY], SETTLE_MS);
      assert.deepEqual({ converged, hintsLeft }, { converged: true, hintsLeft: 0 });
    };

    const down = (await view.primaries(KEY))[2] as string;
    await cluster.kill(down);
    for (let i = 0; i < SIBLINGS; i++) {
      // Both running owners must have each sibling, since either may coordinate the next put.
      const put = await client.put(KEY, valueOf(i), { pw: 2 });
      assert.equal(put.outcome, "ok", JSON.stringify(put));
    }
    const refused = await client.put(KEY, valueOf(99));
    assert.ok(refused.outcome === "failed", JSON.stringify(refused));
    assert.deepEqual([refused.error.status, refused.error.code], [409, "too-many-siblings"]);
    assert.match(refused.error.message, /Read the key, merge its values, and put the result/);

    await cluster.restart(down);
    await requireEqual();
    const found = (await siblings()).siblings.map(({ value }) => value[0]).sort();
    assert.deepEqual(found, Array.from({ length: SIBLINGS }, (_, i) => i));

    await cluster.addNode();
    await until("all data has moved", async () => {
      const { left, orphanedReplicas } = await cluster.transfers();
      return left === 0 && !orphanedReplicas;
    });
    await requireEqual();
    const { context } = await siblings();
    assert.equal((await client.put(KEY, valueOf(7), { context })).outcome, "ok");
    const one = await client.get(KEY);
    assert.ok(one.outcome === "ok" && one.found === true && one.value.length === MEBIBYTE);
  });
});

Deno.test("a set gets its key out of the limit of siblings, and a counter's writers all get in", async () => {
  const siblingsMax = 4;
  const config = { siblingsMax, r: 3, w: 3, timeoutMs: 30_000, patienceMs: 30_000 };
  await withCluster({ nodes: 3, config, seed: "full" }, async (cluster) => {
    const nodes = cluster.nodes.map(({ url }) => url);
    const client = new DynamoClient({ nodes, timeoutMs: 60_000, resolve: resolveSet });
    // Each of these writers reads another key, so its put replaces nothing.
    const addBlindly = (element: string) =>
      new SetWriter({ get: () => client.get("none"), put: client.put.bind(client) }, KEY)
        .add(element);
    for (const element of "abcd") assert.equal((await addBlindly(element)).outcome, "ok");
    const refused = await addBlindly("x");
    assert.equal(refused.outcome === "failed" && refused.error.code, "too-many-siblings");
    const full = await client.get(KEY);
    assert.ok(full.outcome === "ok" && full.found === true && full.siblings.length === siblingsMax);

    assert.equal(
      (await new SetWriter(client, KEY).add("e", { r: 3, pr: 3, w: 3, pw: 3 })).outcome,
      "ok",
    );
    const one = await client.get(KEY);
    assert.ok(one.outcome === "ok" && one.found === true && one.siblings.length === 1);
    assert.deepEqual(await new SetWriter(client, KEY).read(), {
      outcome: "ok",
      value: [..."abcde"],
    });

    // A put is refused only after another one got in, so nine writers need at most nine attempts.
    const writers = Array.from({ length: 9 }, () => new CounterWriter(client, "count"));
    const puts = await Promise.all(writers.map((writer) => writer.add(1)));
    assert.deepEqual(puts.filter(({ outcome }) => outcome !== "ok"), []);
    assert.deepEqual(await new CounterWriter(client, "count").read(), { outcome: "ok", value: 9 });
  });
});
