import { deepEqual, equal } from "node:assert/strict";
import { statusOf, until, withCluster } from "../../tests/live_cluster.ts";
import { acceptLoss, findLoss } from "./lost_ranges.ts";

Deno.test("soak: ranges that are still lost are accepted, and counted", () =>
  withCluster(
    { nodes: 2, config: { n: 2, partitions: 8, gossipIntervalMs: 100 } },
    async (cluster) => {
      equal(await acceptLoss(cluster), 0);
      await cluster.kill("n2");
      await cluster.wipe("n1");
      await cluster.wipe("n2");
      await until("the loss is known", async () => (await findLoss(cluster)).starts.length === 8);
      equal(await acceptLoss(cluster), 8);
      deepEqual(await findLoss(cluster), { starts: [], owners: [] });
      const url = `${cluster.node("n1").url}/kv/key`;
      await until("a key is absent", async () => await statusOf(url) === 404);
    },
  ));
