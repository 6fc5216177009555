/**
 * Tests a ring that was stored without a zone rule. Release 0.2.0 wrote the fixture, with
 * `cluster --nodes 5 --zones a,a,a,b,b --n 4 --partitions 64`. Its field `owners` has the owners of
 * each range, as that release reported them.
 */
import assert from "node:assert/strict";
import { ClusterView } from "../../cluster/client/cluster_view.ts";
import { untilSettled } from "../../cluster/client/membership_watch.ts";
import { launchCluster } from "../../cluster/launcher/launcher.ts";
import { get } from "../support/rest_calls.ts";
import { moveToFreePorts, withDataOf } from "./released_data.ts";

/** True if zone a has three of the range's four owners, which the rule `rounds` never allows. */
const isCrowded = (owners) => ["n1", "n2", "n3"].every((id) => owners.includes(id));

Deno.test("data of e82594cd: a zoned ring with N = 4 keeps its owners, and grows by its own rule", () =>
  withDataOf("zoned_e82594cd.json.br", "zoned", async (dataDir, { written, owners }) => {
    assert.ok(owners.some(isCrowded), "the two rules differ on this ring");
    await moveToFreePorts(dataDir);
    const cluster = await launchCluster({ dataDir });
    const ownersAt = async (id) => {
      const { ranges } = await cluster.client.ask(cluster.node(id), "GET /ring");
      return ranges.map(({ primaries }) => primaries);
    };
    const assertWhole = async (through) => {
      for (const [key, { values }] of Object.entries(written.zoned)) {
        const { status, text } = await get(cluster.node(through).url, key, "sloppy=false");
        assert.deepEqual([status, btoa(text)], [200, values[0]], key);
      }
    };
    try {
      for (const { id } of cluster.nodes) assert.deepEqual(await ownersAt(id), owners, id);
      await assertWhole("n1");
      await cluster.addNode({ zone: "b" });
      const never = new AbortController().signal;
      assert.ok((await untilSettled(new ClusterView(cluster), () => true, 60_000, never)).settled);
      const grown = await ownersAt("n6");
      assert.deepEqual(await ownersAt("n1"), grown);
      assert.ok(grown.some((ids) => ids.includes("n6")));
      assert.ok(grown.some(isCrowded), "the ring has kept its rule");
      await assertWhole("n6");
    } finally {
      await cluster.close();
    }
  }));
