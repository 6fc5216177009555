/**
 * The stories (scripted scenarios) of failures, in the order in which `docs/protocol.md` presents
 * them.
 */
import { get, put, type Story } from "./story.ts";

export const FAILURES: readonly Story[] = [
  {
    file: "sloppy_quorum.txt",
    about:
      "A primary cannot be reached: the next node on the ring takes the write in its place, with a " +
      "hint for whom it is.",
    scenario: { nodes: 4, config: { sloppy: true } },
    faults: [{
      kind: "partition",
      atMs: 0,
      forMs: 50,
      groups: [["n3"], ["n1", "n2", "n4"]],
      how: "refuse",
    }],
    requests: [{ atMs: 0, name: "writer", node: "n1", request: put("k", "v") }],
    untilMs: 6,
  },
  {
    file: "hint_delivery.txt",
    about:
      "The write of sloppy_quorum.txt goes on: the primary is back, and is handed what was kept for it. " +
      "Only then is the hint forgotten. The copy goes when every owner has said that it has one.",
    scenario: { nodes: 4, config: { sloppy: true, hintedHandoff: true, handoffIntervalMs: 100 } },
    faults: [{
      kind: "partition",
      atMs: 0,
      forMs: 50,
      groups: [["n3"], ["n1", "n2", "n4"]],
      how: "refuse",
    }],
    requests: [{ atMs: 0, name: "writer", node: "n1", request: put("k", "v") }],
    fromMs: 50,
    untilMs: 160,
  },
  {
    file: "gossip_round.txt",
    about:
      "One round of push-pull gossip in calm: n1 sends the heartbeats of all nodes; n2 takes the newer " +
      "ones, and answers by how much its own are ahead.",
    scenario: {
      nodes: 3,
      config: { gossipIntervalMs: 1_000 },
      network: { latency: "1;other=1" },
    },
    requests: [],
    fromMs: 2_790,
    untilMs: 2_810,
  },
  {
    file: "gossip_of_restart.txt",
    about:
      "n3 has started again, and n1 and n2 do not know the same of it. So n1 sends a digest that names " +
      "all nodes; n2 sends what it knows better and says what it wants; n1 sends that.",
    scenario: {
      nodes: 3,
      config: { gossipIntervalMs: 1_000 },
      network: { latency: "1;other=1" },
    },
    faults: [{ kind: "restart", atMs: 2_000, node: "n3" }],
    requests: [],
    fromMs: 3_700,
    untilMs: 3_720,
  },
  {
    file: "suspicion.txt",
    about:
      "A call that cannot be delivered makes its target a suspect. The next request passes it over; the " +
      "next round of gossip finds it alive.",
    scenario: {
      nodes: 3,
      config: { n: 2, r: 1, w: 2, sloppy: true, gossipIntervalMs: 1_000 },
      network: { latency: "1;other=1" },
    },
    faults: [{
      kind: "partition",
      atMs: 0,
      forMs: 50,
      groups: [["n3"], ["n1", "n2"]],
      how: "refuse",
    }],
    requests: [
      { atMs: 0, name: "first", node: "n1", request: put("k", "one") },
      { atMs: 10, name: "second", node: "n1", request: put("k", "two"), contextOf: "first" },
    ],
    untilMs: 933.9,
  },
  {
    file: "silent_node.txt",
    about:
      "n3 has been silent for seven rounds of gossip, and n1 now takes it for dead. A put passes it over, and n2 keeps " +
      "a hint. The first message after the cut makes it alive again.",
    scenario: {
      nodes: 3,
      config: { n: 2, sloppy: true, gossipIntervalMs: 1_000 },
      network: { latency: "1;other=1" },
    },
    faults: [
      { kind: "partition", atMs: 8_000, forMs: 7_300, groups: [["n1", "n2"], ["n3"]], how: "drop" },
    ],
    requests: [{ atMs: 15_150, name: "writer", node: "n1", request: put("k", "v") }],
    fromMs: 15_000,
    untilMs: 15_440,
  },
  {
    file: "merkle_exchange.txt",
    about:
      "n2 has missed a write. Its Merkle trees are compared with those of n1 from the roots down, where hashes " +
      "differ, and the one record that differs is sent.",
    scenario: {
      nodes: 2,
      config: { n: 2, w: 1, r: 1, partitions: 2, antiEntropyIntervalMs: 3_000 },
      network: { latency: "1;other=1" },
    },
    faults: [
      // Restarting n2 postpones its turn for anti-entropy, so n1 begins the comparison.
      { kind: "restart", atMs: 500, node: "n2" },
      { kind: "partition", atMs: 1_000, forMs: 1_000, groups: [["n1"], ["n2"]], how: "refuse" },
    ],
    requests: [{ atMs: 1_000, name: "writer", node: "n1", request: put("k", "v") }],
    fromMs: 2_900,
    untilMs: 3_100,
  },
  {
    file: "damaged_record.txt",
    about:
      "n2 can no longer read a record on its disk. It does not count as an answer, and fetches the record from the " +
      "key's other owners.",
    scenario: { nodes: 3, network: { latency: "1;other=1" } },
    faults: [{ kind: "disk-corrupt", atMs: 20, node: "n2", records: 1 }],
    requests: [
      { atMs: 0, name: "writer", node: "n1", request: put("k", "v") },
      { atMs: 30, name: "reader", node: "n2", request: get("k") },
    ],
    fromMs: 20,
    untilMs: 40,
  },
  {
    file: "disk_full.txt",
    about:
      "The disk of n1 is full. The put that finds this out goes on without its copy; n1 passes the next one on. It still reads.",
    scenario: { nodes: 3, network: { latency: "1;other=1" } },
    faults: [{ kind: "disk-full", atMs: 10, forMs: 40, node: "n1" }],
    requests: [
      { atMs: 10, name: "ann", node: "n1", request: put("k", "v") },
      { atMs: 20, name: "bob", node: "n1", request: put("k", "w") },
      { atMs: 30, name: "eve", node: "n1", request: get("k") },
    ],
    fromMs: 10,
    untilMs: 50,
  },
];
