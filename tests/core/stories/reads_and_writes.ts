/**
 * The stories (scripted scenarios) of reads and writes, in the order in which `docs/protocol.md`
 * presents them.
 */
import { get, put, type Story } from "./story.ts";

export const READS_AND_WRITES: readonly Story[] = [
  {
    file: "put_with_siblings.txt",
    about: "Two clients write without having read: siblings. A third reads both and reconciles.",
    scenario: { nodes: 3 },
    requests: [
      { atMs: 0, name: "ann", node: "n1", request: put("cart", "milk") },
      { atMs: 0, name: "bob", node: "n2", request: put("cart", "eggs") },
      { atMs: 20, name: "eve reads", node: "n3", request: get("cart") },
      {
        atMs: 40,
        name: "eve reconciles",
        node: "n3",
        request: put("cart", "milk, eggs"),
        contextOf: "eve reads",
      },
      { atMs: 60, name: "ann reads", node: "n1", request: get("cart") },
    ],
    untilMs: 2_500,
  },
  {
    file: "forward.txt",
    about: "A node that is no primary of the key passes a put on, and the answer back.",
    scenario: { nodes: 5, network: { latency: "1;other=2" } },
    requests: [{ atMs: 0, name: "client", node: "n1", request: put("k4", "v") }],
    untilMs: 5_000,
  },
  {
    file: "one_replica_slow.txt",
    about: "A slow replica is waited for no longer than R and W need, and catches up.",
    scenario: { nodes: 3 },
    faults: [{ kind: "disk-slow", atMs: 0, forMs: 1_500, node: "n3", factor: 3_000 }],
    requests: [
      { atMs: 0, name: "writer", node: "n1", request: put("k", "v") },
      { atMs: 10, name: "reader", node: "n2", request: get("k", 2) },
    ],
    untilMs: 2_500,
  },
  {
    file: "read_fanout.txt",
    about:
      "A read asks only R replicas. When an answer is late it asks the next, and later reads prefer that one.",
    scenario: { nodes: 3, config: { readFanout: "quorum" } },
    faults: [{ kind: "pause", atMs: 30, forMs: 40, node: "n2" }],
    requests: [
      { atMs: 0, name: "writer", node: "n1", request: put("k", "v") },
      { atMs: 10, name: "first", node: "n1", request: get("k") },
      { atMs: 20, name: "second", node: "n1", request: get("k") },
      { atMs: 40, name: "third", node: "n1", request: get("k") },
      { atMs: 60, name: "fourth", node: "n1", request: get("k") },
    ],
    fromMs: 10,
    untilMs: 100,
  },
  {
    file: "stale_read.txt",
    about:
      "With R + W = N a read may miss the last write: one replica answers with the old value, and is repaired " +
      "too late for its client.",
    scenario: { nodes: 2, config: { n: 2, w: 1, r: 1 } },
    faults: [{ kind: "partition", atMs: 10, forMs: 10, groups: [["n1"], ["n2"]], how: "refuse" }],
    requests: [
      { atMs: 0, name: "first", node: "n1", request: put("k", "old") },
      { atMs: 11, name: "second", node: "n1", request: put("k", "new"), contextOf: "first" },
      { atMs: 30, name: "reader", node: "n2", request: get("k") },
    ],
    untilMs: 35,
  },
  {
    file: "read_repair.txt",
    about: "One replica misses a write; a later read finds it stale and repairs it.",
    scenario: { nodes: 3 },
    faults: [{
      kind: "partition-oneway",
      atMs: 0,
      forMs: 30,
      from: ["n1"],
      to: ["n3"],
      how: "drop",
    }],
    requests: [
      { atMs: 1, name: "writer", node: "n1", request: put("k", "new") },
      { atMs: 50, name: "reader", node: "n2", request: get("k") },
    ],
    untilMs: 60,
  },
  {
    file: "siblings_merged.txt",
    about:
      "Both sides of a cut take a write. Afterwards a read finds both values, and each replica gets the one it lacks.",
    scenario: { nodes: 2, config: { n: 2, w: 1, r: 2 } },
    faults: [{ kind: "partition", atMs: 0, forMs: 10, groups: [["n1"], ["n2"]], how: "refuse" }],
    requests: [
      { atMs: 0, name: "ann", node: "n1", request: put("cart", "milk") },
      { atMs: 0, name: "bob", node: "n2", request: put("cart", "eggs") },
      { atMs: 20, name: "eve", node: "n1", request: get("cart") },
    ],
    untilMs: 30,
  },
  {
    file: "no_quorum.txt",
    about:
      "n1 is cut off from the other two replicas. Its put stays where it arrived, and the client hears that it may " +
      "be read later; a get fails. After the cut a read finds the value, and spreads it.",
    scenario: { nodes: 3, config: { timeoutMs: 100, patienceMs: 20 } },
    faults: [
      { kind: "partition", atMs: 10, forMs: 150, groups: [["n1"], ["n2", "n3"]], how: "drop" },
    ],
    requests: [
      { atMs: 0, name: "first", node: "n1", request: put("k", "one") },
      { atMs: 11, name: "second", node: "n1", request: put("k", "two"), contextOf: "first" },
      { atMs: 12, name: "reader", node: "n1", request: get("k") },
      { atMs: 180, name: "later reader", node: "n2", request: get("k", 3) },
    ],
    fromMs: 10,
    untilMs: 190,
  },
];
