import assert from "node:assert/strict";
import type { ClusterClient } from "./cluster_client.ts";
import { DivergenceWatch } from "./divergence.ts";

/** Watches fake nodes whose Merkle leaves the test sets, as a map from `range/leaf` to a hash. */
function watched(nodes: Record<string, Record<string, string> | null>, ranges = [0, 1]) {
  const asked: (readonly number[])[] = [];
  const ask = (node: string, _: string, { query }: { query: { leavesOf: string } }) => {
    const leavesOf = query.leavesOf.split(",").filter(Boolean).map(Number);
    const held = nodes[node];
    if (!held) return Promise.reject(new Error("it does not answer"));
    asked.push(leavesOf);
    const leaves = Object.entries(held).map(([place, hash]) => {
      const [range = 0, leaf = 0] = place.split("/").map(Number);
      return [range, leaf, hash] as const;
    });
    const trees = {
      grid: "g",
      ranges: ranges.map((range) => [
        range,
        leaves.filter((each) => each[0] === range).map(([, leaf, hash]) => leaf + hash).join(),
      ]),
      leaves: leaves.filter(([range]) => leavesOf.includes(range)),
    };
    return Promise.resolve(trees);
  };
  const watch = new DivergenceWatch({ ask: ask as ClusterClient["ask"] });
  return { poll: () => watch.poll(Object.keys(nodes)), asked };
}

Deno.test("divergence: a key counts when a replica has been stale since the last poll", async () => {
  const nodes: Record<string, Record<string, string>> = {
    n1: { "0/3": "new", "1/1": "x" },
    n2: { "0/3": "old", "1/1": "x" },
    n3: { "1/1": "x" },
  };
  const { poll, asked } = watched(nodes);
  assert.equal(await poll(), 0, "it may be a write in progress");
  assert.deepEqual(asked.at(-1), [0], "only ranges that differ are read");
  assert.equal(await poll(), 1);
  nodes["n2"] = nodes["n3"] = nodes["n1"] as Record<string, string>;
  assert.equal(await poll(), 0);
});

Deno.test("divergence: a key that is written all the time does not count", async () => {
  const nodes: Record<string, Record<string, string>> = { n1: {}, n2: {} };
  const { poll } = watched(nodes);
  for (let write = 1; write < 5; write++) {
    nodes["n1"] = { "0/3": `${write}` };
    nodes["n2"] = { "0/3": `${write - 1}-` };
    assert.equal(await poll(), 0);
  }
});

Deno.test("divergence: many differing ranges are counted from a sample, and one node alone knows nothing", async () => {
  const ranges = Array.from({ length: 128 }, (_, i) => i);
  const leaves = Object.fromEntries(ranges.flatMap((i) => [[`${i}/1`, "a"], [`${i}/2`, "b"]]));
  const many = watched({ n1: leaves, n2: {}, n3: null }, ranges);
  await many.poll();
  assert.equal(await many.poll(), 256);
  assert.equal(many.asked.at(-1)?.length, 32);
  assert.equal(await watched({ n1: {}, n2: null }).poll(), null);
});

Deno.test("divergence: large trees are read less often, and the last count stands meanwhile", async () => {
  const leaves = Object.fromEntries(Array.from({ length: 15_000 }, (_, i) => [`0/${i}`, "a"]));
  const nodes: Record<string, Record<string, string>> = {
    n1: leaves,
    n2: { ...leaves, "0/7": "b" },
  };
  const { poll, asked } = watched(nodes, [0]);
  assert.deepEqual([await poll(), await poll(), await poll()], [0, 0, 1]);
  assert.equal(asked.length, 8, "two polls of roots and leaves of two nodes");
});
