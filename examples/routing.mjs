// Compares a custom routing rule with the built-in one on the same seeds. Run: `node routing.mjs`.
import { simulate } from "dynamo-simulator/simulation";

// Each rule returns a function that chooses the client for a key.
const RULES = {
  "built in: the first owner": (cluster) => {
    const client = cluster.client({ routing: "partition-aware" });
    return () => client;
  },
  "own: the owner that has served least": (cluster) => {
    const clients = new Map(cluster.nodes.map((id) => [id, cluster.client({ nodes: [id] })]));
    const served = (id) => cluster.status(id).counters.requestsServed;
    return (key) =>
      clients.get(cluster.owners(key).reduce((a, b) => served(b) < served(a) ? b : a));
  },
};

// Eight users read for a second, and half of their reads go to one hot key.
const load = (rule) => async (cluster) => {
  const clientFor = rule(cluster);
  await Promise.all(Array.from({ length: 8 }, async () => {
    while (cluster.nowMs < 1_000) {
      const key = cluster.random() < 0.5 ? "hot" : `key-${Math.floor(cluster.random() * 100)}`;
      await clientFor(key).get(key);
    }
  }));
};

const capacity = { stepsPerSecond: 2_000, queueMax: 100 };
const rows = [];
for (const seed of [1, 2, 3]) {
  for (const [rule, make] of Object.entries(RULES)) {
    const { history } = await simulate({ seed, nodes: 6, capacity }, load(make));
    const times = history.filter(({ outcome }) => outcome === "ok")
      .map(({ startMs, endMs }) => endMs - startMs).sort((a, b) => a - b);
    const p99 = times[Math.floor(0.99 * times.length)];
    rows.push({ seed, rule, reads: times.length, "p99 ms": Math.round(p99) });
  }
}
console.table(rows);
