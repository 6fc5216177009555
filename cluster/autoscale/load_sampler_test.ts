import assert from "node:assert/strict";
import { statusOf, withCluster } from "../../tests/support/live_cluster.ts";
import { ClusterView } from "../client/cluster_view.ts";
import { LoadSampler } from "./load_sampler.ts";

Deno.test("reads of a hot key are charged to its owners, not to the node that clients ask", () =>
  withCluster({ nodes: 2, config: { n: 1, r: 1, w: 1, partitions: 8 } }, async (cluster) => {
    const [owner] = await new ClusterView(cluster).primaries("hot");
    const asked = cluster.nodes.find(({ id }) => id !== owner);
    assert.ok(owner !== undefined && asked !== undefined);
    const sampler = new LoadSampler(cluster);
    await sampler.sample();
    for (let i = 0; i < 10; i++) await statusOf(`${asked.url}/kv/hot`);
    const { offeredPerSecond } = (await sampler.sample()).sample;
    assert.equal(offeredPerSecond[asked.id], 0);
    assert.ok((offeredPerSecond[owner] as number) > 0);
  }));
