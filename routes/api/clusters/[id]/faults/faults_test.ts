import assert from "node:assert/strict";
import type { ActiveFault, ClusterHistory } from "../../../../../contract/api.ts";
import { LaunchError } from "../../../../../cluster/launcher/launcher.ts";
import { describeFault } from "../../../../../contract/cluster/fault_words.ts";
import { readFaults } from "../../../../../nodes/faults/fault_settings.ts";
import { dashboardFixture } from "../../../../../tests/dashboard/dashboard_fixture.ts";
import { until } from "../../../../../tests/support/until.ts";

const FAULTS = "/api/clusters/a/faults";

async function withCluster() {
  const fixture = dashboardFixture();
  await fixture.post("/api/clusters", { name: "a", nodes: 4 });
  const [cluster] = fixture.launched;
  assert.ok(cluster);
  const begin = async (order: unknown) => {
    const response = await fixture.post(FAULTS, order);
    assert.equal(response.status, 201, await response.clone().text());
    return await response.json() as ActiveFault;
  };
  const active = async () => (await (await fixture.ask(FAULTS)).json()).faults as ActiveFault[];
  const end = async (path = "") => (await fixture.ask(FAULTS + path, { method: "DELETE" })).status;
  return { ...fixture, cluster, begin, active, end };
}

Deno.test("every node is told of the faults of links, and a node of those of its disk", async () => {
  const { cluster, begin, active, end } = await withCluster();
  const cut = await begin({ kind: "cut", node: "n1", peer: "n4", direction: "out" });
  await begin({ kind: "delay", node: "n2", ms: 50 });
  await begin({ kind: "slow-disk", node: "n3", ms: 20 });
  await begin({ kind: "full-disk", node: "n3" });
  const ids = cluster.nodes.map(({ id }) => id);
  const links = [
    { kind: "partition-oneway", from: ["n1"], to: ["n4"], how: "drop" },
    { kind: "delay", from: ["n2"], to: ["n1", "n3", "n4"], latency: "50" },
    { kind: "delay", from: ["n1", "n3", "n4"], to: ["n2"], latency: "50" },
  ];
  for (const id of ids) {
    const disk = id === "n3"
      ? { disk: { slowMs: 20, failing: 0, operations: "both", full: true } }
      : {};
    const told = cluster.faults.get(id);
    assert.deepEqual(told, { links, ...disk, strangers: ["n1", "n4", "n2", "n3"] });
    // A real node would accept the faults exactly as they were sent.
    assert.equal(readFaults(told, ids.filter((peer) => peer !== id), ids).links.length, 3);
  }
  assert.deepEqual((await active()).map(({ kind }) => kind), [
    ...["cut", "delay", "slow-disk", "full-disk"],
  ]);
  assert.equal(await end(`/${cut.id}`), 204);
  assert.equal(await end(`/${cut.id}`), 404);
  assert.equal(cluster.faults.get("n4")?.links?.length, 2);
  assert.equal(await end(), 204);
  assert.deepEqual([...cluster.faults.values()], [null, null, null, null]);
  assert.deepEqual(await active(), []);
});

Deno.test("a cut with a side splits the cluster in two", async () => {
  const { cluster, begin } = await withCluster();
  const split = await begin({ kind: "cut", node: "n3", side: ["n4"] });
  assert.equal(describeFault(split), "n3 and n4 are cut off from all other nodes");
  assert.deepEqual(cluster.faults.get("n1")?.links, [
    { kind: "partition-oneway", from: ["n3", "n4"], to: ["n1", "n2"], how: "drop" },
    { kind: "partition-oneway", from: ["n1", "n2"], to: ["n3", "n4"], how: "drop" },
  ]);
});

Deno.test("the scenario's names are orders too", async () => {
  const { cluster, begin, active, post } = await withCluster();
  await begin({ kind: "disk-slow", node: "n1", ms: 20 });
  await begin({ kind: "slow-disk", node: "n1", ms: 5 });
  await begin({ kind: "disk-failing", node: "n1", probability: 0.5 });
  await begin({ kind: "disk-full", node: "n1" });
  const link = { node: "n1", peer: "n2" };
  await begin({ kind: "partition", ...link, direction: "in" });
  await begin({ kind: "partition-oneway", ...link });
  await begin({ kind: "duplicate", ...link, direction: "out", probability: 1, withinMs: 9 });
  assert.deepEqual(cluster.faults.get("n1"), {
    disk: { slowMs: 25, failing: 0.5, operations: "both", full: true },
    links: [
      { kind: "partition-oneway", from: ["n2"], to: ["n1"], how: "drop" },
      { kind: "partition-oneway", from: ["n1"], to: ["n2"], how: "drop" },
      { kind: "duplicate", from: ["n1"], to: ["n2"], probability: 1, withinMs: 9 },
    ],
    strangers: ["n2", "n1"],
  });
  assert.deepEqual((await active()).map(({ kind }) => kind), [
    ...["slow-disk", "slow-disk", "failing-disk", "full-disk", "cut", "cut", "duplicate"],
  ]);

  await begin({ kind: "flapping", node: "n1", peer: "n2", periodMs: 2_000, downMs: 500 });
  assert.equal(
    describeFault((await active()).at(-1)!),
    "messages between n1 and n2 are lost during 500 ms of every 2 s",
  );

  const act = (name: string) => post(`/api/clusters/a/nodes/n2/${name}`, {});
  assert.match((await (await act("restore")).json()).detail, /keeps no copy of a disk$/);
  assert.match((await (await act("clog")).json()).detail, /it is a POST to faults$/);
  assert.match((await (await act("crsh")).json()).detail, /Did you mean 'crash'\?$/);
  assert.equal((await act("crash")).status, 200);
  assert.deepEqual(cluster.acts, ["kill n2"]);
});

Deno.test("a process that starts anew is told again, and what was done is marked", async () => {
  const { cluster, begin, registry } = await withCluster();
  await begin({ kind: "loss", node: "n1", peer: "n2", probability: 0.5 });
  cluster.faults.clear();
  await cluster.kill("n2");
  assert.deepEqual([...cluster.faults], []);
  cluster.nodes = cluster.nodes.map((node) => node.id === "n2" ? { ...node, pid: 7 } : node);
  await cluster.restart("n2");
  await until("the new process is told", () => Promise.resolve(cluster.faults.has("n2")));
  assert.deepEqual([...cluster.faults.keys()], ["n2"], "the others know already");
  const { live } = registry.find("a");
  await live.endFaults();
  const { markers }: ClusterHistory = live.history;
  assert.deepEqual(markers.map(({ kind, text }) => `${kind}: ${text}`), [
    "fault: 50% of the messages between n1 and n2 are lost",
    "fault: n2 crashed",
    "healed: n2 runs again",
    "healed: no longer: 50% of the messages between n1 and n2 are lost",
  ]);
});

Deno.test("a fault that a node refuses is taken back", async () => {
  const { cluster, post, active } = await withCluster();
  cluster.refusal = new LaunchError("unfit", "Node n1 refuses the faults: no");
  const response = await post(FAULTS, { kind: "full-disk", node: "n1" });
  assert.equal(response.status, 502);
  assert.match((await response.json()).detail, /'the disk of n1 is full': Node n1 refuses/);
  assert.deepEqual(await active(), []);
});

for (
  const [order, field, message] of [
    [{}, "kind", /^kind must be one of cut, delay, .*disk-failing: it is missing$/],
    [{ kind: "disk-slw", node: "n1" }, "kind", /"disk-slw"\. Did you mean 'disk-slow'\?$/],
    [{ kind: "clock-skew", node: "n1" }, "kind", /^Cannot inject clock-skew: .* share its clock$/],
    [{ kind: "crash", node: "n1" }, "kind", /a POST to nodes\/\{node\}\/crash$/],
    [{ kind: "leave", node: "n1" }, "kind", /it changes the members/],
    [{ kind: "bandwidth", node: "n1" }, "bytesPerSecond", /^bytesPerSecond must be a whole/],
    [{ kind: "clog", node: "n1", forMs: 5 }, "forMs", /^forMs must be left out/],
    [{ kind: "clog", node: "n1", id: 5 }, "id", /are direction, kind, legs, node, peer: /],
    [{ kind: "fire", node: "n1" }, "kind", /it is "fire"$/],
    [{ kind: "cut", node: "n9" }, "node", /^node must be one of n1, n2, n3, n4: it is 'n9'$/],
    [{ kind: "cut", node: "n1", peer: "n1" }, "peer", /^peer must be one of n2, n3, n4/],
    [{ kind: "cut", node: "n1", direction: "up" }, "direction", /one of both, out, in: it is "up"/],
    [{ kind: "cut", node: "n1", side: ["n9"] }, "side", /^side must be one of n1, .*: it is 'n9'$/],
    [{ kind: "cut", node: "n1", side: ["n2", "n3", "n4"] }, "side", /must leave a node/],
    [{ kind: "cut", node: "n1", ms: 5 }, "ms", /there is no field 'ms'/],
    [{ kind: "delay", node: "n1" }, "ms", /^ms must be a number from 1 to 60000: it is missing$/],
    [{ kind: "loss", node: "n1", probability: 2 }, "probability", /from 0 to 1: it is 2$/],
    [{ kind: "full-disk", node: "n1", peer: "n2" }, "peer", /there is no field 'peer'/],
  ] as const
) {
  Deno.test(`fault refused: ${JSON.stringify(order)}`, async () => {
    const { post } = await withCluster();
    const response = await post(FAULTS, order);
    assert.equal(response.status, 400);
    const { errors } = await response.json();
    assert.equal(errors[0].field, field);
    assert.match(errors[0].message, message);
  });
}
