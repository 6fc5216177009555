/**
 * Tests real processes with failures: hints on the disks of stand-ins, anti-entropy on request, and
 * flags.
 */
import assert from "node:assert/strict";
import type { ClusterConfig } from "../../lib/dynamo/types/config.ts";
import { ClusterView, contentsOf } from "../../cluster/client/cluster_view.ts";
import type { LaunchOptions, RunningCluster } from "../../cluster/launcher/launcher.ts";
import { withCluster } from "../support/live_cluster.ts";
import { until } from "../support/until.ts";
import { assertProblem, get, put } from "../support/rest_calls.ts";

const CONFIG: Partial<ClusterConfig> = {
  n: 3,
  r: 2,
  w: 2,
  timeoutMs: 10_000,
  gossipIntervalMs: 200,
  handoffIntervalMs: 200,
  antiEntropyIntervalMs: 300,
};

async function withView(
  options: LaunchOptions,
  work: (cluster: RunningCluster, view: ClusterView) => Promise<void>,
): Promise<void> {
  await withCluster(options, async (cluster) => await work(cluster, new ClusterView(cluster)));
}

Deno.test("with two of three primaries killed, puts at W=2 leave hints, delivered after a restart", async () => {
  // Without anti-entropy and reads, only hints can bring the data back.
  const config = { ...CONFIG, antiEntropyIntervalMs: 0 };
  await withView({ nodes: 5, config }, async (cluster, view) => {
    const [keeper = "", ...dead] = await view.primaries("cart");
    const url = (id: string) => cluster.node(id).url;
    await Promise.all(dead.map((id) => cluster.kill(id)));

    const written = await put(url(keeper), "cart", "milk");
    assert.equal(written.status, 200, written.text);
    assert.ok(written.json.acks.includes(keeper) && written.json.acks.length >= 2, written.text);
    assert.ok(written.json.hints.length >= 1, written.text);
    for (const { holder, for: target } of written.json.hints) {
      assert.ok(written.json.acks.includes(holder) && dead.includes(target), written.text);
    }
    // Only one owner is up, so a strict put cannot get two acknowledgements.
    const strict = await put(url(keeper), "cart", "beer", { query: "sloppy=false" });
    assertProblem(strict, 503, /replica|quorum/i);
    assert.deepEqual([strict.json.needed, strict.json.got], [2, 1], strict.text);
    const primaries = await put(url(keeper), "cart", "wine", { query: "pw=2" });
    assertProblem(primaries, 503, /primar/i);
    assert.equal((await put(url(keeper), "cart", "bread", { query: "pw=1" })).status, 200);

    const fallbacks = cluster.nodes.filter(({ id }) => id !== keeper && !dead.includes(id));
    const hintTargets = async (): Promise<string[]> => {
      const held = await Promise.all(fallbacks.map(({ id }) => view.keys(id)));
      // The hints of all stand-ins are pooled, because which stand-in replaces which owner depends
      // on the order of refusals in each put.
      const targets = held.flatMap(({ hints }) => hints)
        .flatMap((hint) => hint.key === "cart" ? hint.for : []);
      return [...new Set(targets)].toSorted();
    };
    await until("each dead node has a hint", async () => (await hintTargets()).length === 2);
    assert.deepEqual(await hintTargets(), dead.toSorted());
    for (const { id } of fallbacks) {
      assert.deepEqual((await view.keys(id)).keys, [], "hints are listed separately");
      assert.equal((await view.record(id, "cart"))?.primary, false);
    }

    await Promise.all(dead.map((id) => cluster.restart(id)));
    await until("the hints are delivered", async () => await view.hints() === 0);
    for (const id of dead) {
      const delivered = await view.record(id, "cart");
      assert.equal(delivered?.primary, true);
      assert.equal(contentsOf(delivered), contentsOf(await view.record(keeper, "cart")));
    }
    for (const { id } of fallbacks) {
      await until("the copy is deleted", async () => await view.record(id, "cart") === null);
    }
    const text = await (await fetch(`${url(keeper)}/metrics`)).text();
    assert.match(text, /^dynamo_hints_for\{peer=.*\} 0$/m);
    assert.match(text, /^dynamo_phi\{peer=/m);
  });
});

Deno.test("a requested exchange finds the differing keys, and only those are sent", async () => {
  const config = { ...CONFIG, antiEntropyIntervalMs: 600_000, hintedHandoff: false };
  await withView({ nodes: 3, config, allowFaults: true }, async (cluster, view) => {
    const [one, two, three] = ["n1", "n2", "n3"] as const;
    const { url } = cluster.node(one);
    for (let i = 0; i < 200; i++) assert.equal((await put(url, `same-${i}`, "x")).status, 200);
    await until("the trees are built", async () => {
      const built = [one, two, three].map(async (id) => (await view.status(id)).antiEntropy.ready);
      return (await Promise.all(built)).every((each) => each);
    });
    // n3 misses some writes, because its incoming calls are dropped.
    await cluster.setFaults(three, { partition: { nodes: [one, two], direction: "in" } });
    for (let i = 0; i < 5; i++) assert.equal((await put(url, `new-${i}`, "y")).status, 200);
    assert.equal((await view.keys(three)).keys.length, 200);
    const before = await view.status(three);
    await cluster.setFaults(three, null);
    const { exchanges, unreachable } = await view.antiEntropy(three);
    assert.deepEqual(unreachable, []);
    assert.deepEqual(exchanges.map(({ completed }) => completed), [true, true]);
    const repaired = exchanges.map(({ keysRepaired }) => keysRepaired);
    assert.deepEqual(repaired, [5, 0], "the first peer had them all");
    assert.equal((await view.keys(three)).keys.length, 205);
    const after = await view.status(three);
    const calls = (name: string) =>
      (after.traffic[name]?.calls ?? 0) - (before.traffic[name]?.calls ?? 0);
    assert.equal(calls("replica.get/repair"), 5);
    assert.equal(after.counters["exchanges"], (before.counters["exchanges"] ?? 0) + 2);
    // Nothing differs any more, so nothing is repaired. A request for one key covers one range.
    const again = await view.antiEntropy(one, { key: "new-0" });
    assert.ok(
      again.exchanges.every(({ ranges, rangesDiffering, keysRepaired }) =>
        ranges === 1 && rangesDiffering === 0 && keysRepaired === 0
      ),
    );
  });
});

Deno.test("--latency reaches the nodes, and faults need --allow-faults", async () => {
  const config = { n: 2, r: 2, w: 1, timeoutMs: 60_000 };
  const latency = "W=25000;A=0;R=0;S=0";
  await withCluster({ nodes: 2, config, latency }, async (cluster) => {
    const { url } = cluster.node("n1");
    // The delay of writes between nodes is longer than any call waits here, while reads are not
    // delayed.
    assert.equal((await put(url, "k", "v")).status, 200);
    assertProblem(await put(url, "k", "v", { query: "w=2&timeoutMs=300" }), 503, /replica|quorum/i);
    assert.equal((await get(url, "other")).status, 404);
    await assert.rejects(cluster.setFaults("n1", { drop: 1 }), /without --allow-faults/);
  });
});

Deno.test("an invalid fault is refused with the reason", async () => {
  await withCluster({ nodes: 2, config: { n: 2 }, allowFaults: true }, async (cluster) => {
    await assert.rejects(
      cluster.setFaults("n1", { partition: { nodes: ["n9"] } }),
      /partition\.nodes must be one of n2: current value is 'n9'/,
    );
    await cluster.kill("n2");
    await assert.rejects(cluster.setFaults("n2", null), /Node n2 is down/);
  });
});
