import assert from "node:assert/strict";
import { ClusterClient } from "../../cluster/client/cluster_client.ts";
import { FakeCluster, fakeNodes } from "../../tests/dashboard/fake_cluster.ts";
import { LiveCluster } from "./live_cluster.ts";

Deno.test("a member that was started by hand is shown with the others, and what it answers", async () => {
  const nodes = fakeNodes();
  const cluster = new FakeCluster({ nodes: 3 });
  const { ring } = cluster.initialConfig;
  const urls = new Map(cluster.nodes.map(({ id, url }) => [id, url]));
  const members = [...urls, ["n9", "http://127.0.0.1:9"]].map(([id, url]) => ({
    id,
    url,
    weight: 1,
    memberStatus: "member",
  }));
  const fetchFrom: typeof fetch = async (input, init) => {
    const { pathname } = new URL(String(input));
    if (pathname === "/ring") return Response.json({ ...ring, ringVersion: "b", members });
    const answer = await nodes.fetch(input, init);
    return pathname === "/status"
      ? Response.json({ ...await answer.json(), ringVersion: "b" })
      : answer;
  };
  cluster.client = new ClusterClient({ fetch: fetchFrom });
  const live = new LiveCluster("a", { nodes: 3 }, () => Promise.resolve(cluster), fetchFrom, false);
  await live.settled;
  const shown = () =>
    live.summary().nodes.map(({ id, state, isLaunched }) => `${id} ${state} ${isLaunched}`);
  assert.deepEqual(shown(), ["n1 running true", "n2 running true", "n3 running true"]);
  await live.refresh();
  assert.equal(shown()[3], "n9 unreachable false");
  await live.refresh();
  assert.equal(shown()[3], "n9 running false");
  assert.equal(live.summary().nodes[3]?.status?.keys, 7);
  // A node that this launcher has ended is not taken for one that somebody else has started.
  cluster.nodes = cluster.nodes.slice(1);
  assert.deepEqual(shown(), ["n2 running true", "n3 running true", "n9 running false"]);
  await live.close();
});
