import assert from "node:assert/strict";
import { SeededRandom } from "../../random/seeded.ts";
import { SimulatedCluster, type Steps } from "./simulated_cluster.ts";

Deno.test("a join ends while clients overload the cluster, and they are served meanwhile", () => {
  // This cluster serves about 200 requests a second. Working off a full queue takes as long as a
  // call's timeout.
  const cluster = new SimulatedCluster({
    nodes: 4,
    spares: 1,
    seed: 1,
    latency: "1",
    capacity: { stepsPerSecond: 500, queueMax: 1_000 },
    config: { partitions: 16, gossipIntervalMs: 1_000 },
  });
  const { simulation } = cluster;
  const random = SeededRandom.from(1);
  const written: string[] = [];
  function* put(key: string): Steps<void> {
    const { outcome } = yield* cluster.put(cluster.anyNode(random), key, "AA==");
    if (outcome === "ok") written.push(key);
  }
  const offer = (requests: number) => {
    for (let i = 0; i < requests; i++) {
      const key = `k${Math.floor(random.float() * 300)}`;
      cluster.spawn(i % 10 === 0 ? put(key) : get(key));
      cluster.runFor(3);
    }
  };
  function* get(key: string): Steps<void> {
    yield* cluster.get(cluster.anyNode(random), key);
  }
  offer(2_000);
  const before = written.length;
  simulation.inject({ kind: "join", atMs: 0, node: "n5" });
  const hasJoined = () =>
    simulation.machines.every(({ replica }) =>
      replica?.membership.isActive("n5") === true && replica.ring.steps.length === 0
    );
  while (!hasJoined() && cluster.nowMs < 60_000) offer(100);
  assert.ok(hasJoined(), `${simulation.ring.steps.length} ranges have not moved`);
  assert.ok(written.length > before);
});

Deno.test("a node leaves at its usual speed just after an overload", () => {
  const cluster = new SimulatedCluster({
    nodes: 5,
    seed: 1,
    latency: "1",
    capacity: { stepsPerSecond: 2_000, queueMax: 2_000 },
    config: { partitions: 16, gossipIntervalMs: 1_000, sloppy: true, hintedHandoff: true },
  });
  const { simulation } = cluster;
  const random = SeededRandom.from(1);
  function* request(key: string, isPut: boolean): Steps<void> {
    const node = cluster.anyNode(random);
    yield* isPut ? cluster.put(node, key, "AA==") : cluster.get(node, key);
  }
  for (let i = 0; i < 12_000; i++) {
    cluster.spawn(request(`k${i % 2_000}`, i < 2_000));
    cluster.runFor(i < 2_000 ? 3 : 0.4);
  }
  cluster.runFor(3_000);
  const { replica } = simulation.machine(4);
  assert.ok(replica.stats().counters.hedgesSkipped > 0, "the node has noticed the overload");
  const startMs = cluster.nowMs;
  simulation.inject({ kind: "leave", atMs: 0, node: "n5" });
  while (replica.membership.memberStatus("n5") !== "left" && cluster.nowMs < 200_000) {
    cluster.runFor(500);
  }
  assert.ok(cluster.nowMs - startMs < 20_000, `it took ${cluster.nowMs - startMs} ms`);
});
