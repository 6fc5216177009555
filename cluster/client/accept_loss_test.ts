import { deepEqual, equal } from "node:assert/strict";
import { statusOf, until, withCluster } from "../../tests/live_cluster.ts";
import { ClusterView } from "./cluster_view.ts";
import { acceptLoss, findLoss } from "./accept_loss.ts";

Deno.test("ranges that are still lost are accepted, and counted", () =>
  withCluster(
    { nodes: 2, config: { n: 2, partitions: 8, gossipIntervalMs: 100 } },
    async (cluster) => {
      const view = await ClusterView.of(cluster);
      equal(await acceptLoss(cluster, view), 0);
      await cluster.kill("n2");
      await cluster.wipe("n1");
      await cluster.wipe("n2");
      await until("the loss is known", async () => (await findLoss(view)).starts.length === 8);
      equal(await acceptLoss(cluster, view), 8);
      deepEqual(await findLoss(view), { starts: [], owners: [] });
      const url = `${cluster.node("n1").url}/kv/key`;
      await until("a key is absent", async () => await statusOf(url) === 404);
    },
  ));
