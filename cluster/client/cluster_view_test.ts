import { deepEqual, equal } from "node:assert/strict";
import { statusOf, withCluster } from "../../tests/support/live_cluster.ts";
import { until } from "../../tests/support/until.ts";
import { ClusterView } from "./cluster_view.ts";

Deno.test("ranges that are still lost are accepted, and counted", () =>
  withCluster(
    { nodes: 2, config: { n: 2, partitions: 8, gossipIntervalMs: 100 } },
    async (cluster) => {
      const view = new ClusterView(cluster);
      deepEqual(await view.acceptLoss(), { lost: [], doubtful: [] });
      await cluster.kill("n2");
      await cluster.wipe("n1");
      await cluster.wipe("n2");
      await until("the loss is known", async () => (await view.losses())?.lost.starts.length === 8);
      equal((await view.acceptLoss()).lost.length, 8);
      deepEqual((await view.losses())?.lost.starts, []);
      const url = `${cluster.node("n1").url}/kv/key`;
      await until("a key is absent", async () => await statusOf(url) === 404);
    },
  ));
