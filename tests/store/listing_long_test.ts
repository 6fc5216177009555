/** Tests the listing of keys on real processes, against the test's own record of what it wrote. */
import assert from "node:assert/strict";
import { DynamoClient } from "../../lib/client/client.ts";
import { withCluster } from "../support/live_cluster.ts";
import { until } from "../support/until.ts";

Deno.test("listing: every key comes once during a join and a crash, and no deleted one", () =>
  withCluster(
    { nodes: 4, listKeys: true, config: { partitions: 16, sloppy: false } },
    async (cluster) => {
      const client = new DynamoClient({ nodes: cluster.nodes.map(({ url }) => url) });
      const keys = Array.from({ length: 600 }, (_, i) => `user:${i}`);
      const kept = keys.filter((_, i) => i % 3 > 0).toSorted();
      for (let i = 0; i < keys.length; i += 30) {
        await Promise.all(
          keys.slice(i, i + 30).map(async (key) => {
            assert.equal((await client.put(key, "v")).outcome, "ok");
            if (!kept.includes(key)) assert.equal((await client.delete(key)).outcome, "ok");
          }),
        );
      }
      const compare = async (halfway = () => {}) => {
        const listed = [];
        for await (const key of client.keys({ prefix: "user:", pageSize: 20 })) {
          if (listed.push(key) === kept.length / 2) await halfway();
        }
        assert.deepEqual(listed.toSorted(), kept);
      };
      await compare(() => cluster.addNode());
      await until("the ranges have moved", async () => {
        await compare();
        return (await cluster.transfers()).left === 0;
      });
      await compare(() => cluster.kill("n2"));
    },
  ));
