/**
 * The stories (scripted scenarios) of membership and restarts, in the order in which
 * `docs/protocol.md` presents them.
 */
import type { ScenarioInput } from "../../../lib/simulation/scenario/scenario.ts";
import { get, put, type Story } from "./story.ts";

/**
 * A scenario with one owner per key, so that a membership change moves whole ranges and little else
 * happens.
 */
const MOVES: ScenarioInput = {
  nodes: 2,
  spares: [{ id: "n3" }],
  config: { n: 1, r: 1, w: 1, partitions: 4, gossipIntervalMs: 10_000 },
  network: { latency: "1;other=1" },
};

export const MEMBERSHIP_AND_RESTARTS: readonly Story[] = [
  {
    file: "forward_retried.txt",
    about:
      "n4 has not heard that n1 leaves, and forwards a put to it. The refusal says who owns the range now, and " +
      "n4 tries the next one.",
    scenario: {
      nodes: 4,
      seed: 16,
      config: { n: 2, r: 1, w: 1, partitions: 4, gossipIntervalMs: 1_000 },
      network: { latency: "1;other=1" },
    },
    faults: [
      {
        kind: "partition",
        atMs: 0,
        forMs: 3_000,
        groups: [["n4"], ["n1", "n2", "n3"]],
        how: "refuse",
      },
      { kind: "leave", atMs: 10, node: "n1" },
    ],
    requests: [{ atMs: 3_001, name: "client", node: "n4", request: put("key", "v") }],
    fromMs: 3_001,
    untilMs: 3_007,
  },
  {
    file: "restart.txt",
    about:
      "A coordinator is killed as it stores and sends a write: the others have it, and its own disk may or " +
      "may not. Started again, it draws a new actor for its next write.",
    scenario: { nodes: 3, seed: 4 },
    showsStart: true,
    faults: [{ kind: "kill", atMs: 20.1, node: "n1", downMs: 30, torn: 0 }],
    requests: [
      { atMs: 0, name: "first", node: "n1", request: put("k", "one") },
      { atMs: 20, name: "lost", node: "n1", request: put("k", "two") },
      { atMs: 30, name: "refused", node: "n1", request: get("k") },
      { atMs: 60, name: "reader", node: "n1", request: get("k") },
      { atMs: 80, name: "last", node: "n1", request: put("other", "three") },
    ],
    untilMs: 4_000,
  },
  {
    file: "join.txt",
    about:
      "n3 joins and takes a range of n1 over. It copies what n1 holds, has n1 fence the range, looks for what came " +
      "meanwhile, and owns the range once its register says so. n1 then drops its copy.",
    scenario: { ...MOVES, seed: 6 },
    faults: [{ kind: "join", atMs: 50, node: "n3" }],
    requests: [{ atMs: 0, name: "writer", node: "n1", request: put("a", "v") }],
    fromMs: 50,
    untilMs: 153,
  },
  {
    file: "join_interrupted.txt",
    about:
      "n3 is killed when n1 has just fenced the range for it. The range takes no writes until n3 is back; it finds " +
      "on its disk what it had copied, and goes on.",
    scenario: { ...MOVES, seed: 6 },
    faults: [
      { kind: "join", atMs: 50, node: "n3" },
      { kind: "kill", atMs: 107.5, node: "n3", downMs: 20, torn: 0 },
    ],
    requests: [
      { atMs: 0, name: "writer", node: "n1", request: put("a", "v") },
      { atMs: 110, name: "refused", node: "n1", request: put("a", "w"), contextOf: "writer" },
      { atMs: 190, name: "served", node: "n1", request: put("a", "w"), contextOf: "writer" },
    ],
    fromMs: 102,
    untilMs: 206,
  },
  {
    file: "random_tokens.txt",
    about:
      "Each node has two random tokens, and the ranges between them have different sizes. n3 joins: its tokens cut " +
      "two ranges, and only these parts move.",
    scenario: {
      ...MOVES,
      seed: 255,
      config: { ...MOVES.config, partitioning: "random-tokens", tokensPerNode: 2 },
    },
    faults: [{ kind: "join", atMs: 50, node: "n3" }],
    requests: [
      { atMs: 0, name: "writer", node: "n1", request: put("a", "v") },
      { atMs: 0, name: "writer", node: "n1", request: put("b", "v") },
    ],
    fromMs: 50,
    untilMs: 153,
  },
  {
    file: "leave.txt",
    about:
      "n2 leaves. It serves its ranges until n1 has copied them, fences each of them, and has left when it holds " +
      "nothing any more.",
    scenario: MOVES,
    faults: [{ kind: "leave", atMs: 50, node: "n2" }],
    requests: [{ atMs: 0, name: "writer", node: "n2", request: put("c", "v") }],
    fromMs: 50,
    untilMs: 260,
  },
  {
    file: "hints_before_leaving.txt",
    about:
      "n2 leaves while it keeps a write for n3. Its ranges have gone to others, and still it has not left: only " +
      "when n3 has the write.",
    scenario: {
      ...MOVES,
      nodes: 3,
      spares: [],
      config: {
        ...MOVES.config,
        n: 2,
        w: 2,
        partitions: 3,
        sloppy: true,
        hintedHandoff: true,
        handoffIntervalMs: 200,
      },
    },
    faults: [
      { kind: "partition", atMs: 0, forMs: 10, groups: [["n3"], ["n1", "n2"]], how: "refuse" },
      { kind: "leave", atMs: 20, node: "n2" },
    ],
    requests: [{ atMs: 0, name: "writer", node: "n1", request: put("k", "v") }],
    fromMs: 120,
    untilMs: 326,
  },
  {
    file: "remove.txt",
    about:
      "n3 has died for good. As soon as n1 takes it for dead, it lets it be removed. n2 takes the ranges of n3 over: " +
      "it copies them from n1, the owner that is left, and fences nobody, as members refuse what a removed node asks.",
    scenario: {
      ...MOVES,
      nodes: 3,
      spares: [],
      config: { ...MOVES.config, n: 2, w: 2, gossipIntervalMs: 1_000 },
    },
    faults: [{ kind: "remove", atMs: 50, node: "n3" }],
    requests: [{ atMs: 0, name: "writer", node: "n1", request: put("a", "v") }],
    fromMs: 5_550,
    untilMs: 5_710,
  },
  {
    file: "replace.txt",
    about:
      "n2 has died for good, and the new node n3 takes its place in one step: it gets the token of n2, copies its " +
      "ranges from n1, and is named by their registers.",
    scenario: {
      ...MOVES,
      config: { ...MOVES.config, n: 2, w: 2, partitions: 2, gossipIntervalMs: 1_000 },
    },
    faults: [{ kind: "replace", atMs: 50, node: "n2", by: "n3" }],
    requests: [{ atMs: 0, name: "writer", node: "n1", request: put("a", "v") }],
    fromMs: 850,
    untilMs: 1_010,
  },
  {
    file: "return.txt",
    about:
      "n3 was taken for dead and removed. Its old disk may not come back. With an empty one it joins like a new " +
      "node.",
    scenario: {
      ...MOVES,
      nodes: 3,
      spares: [],
      config: { ...MOVES.config, n: 2, w: 2, partitions: 3, gossipIntervalMs: 1_000 },
    },
    faults: [
      { kind: "remove", atMs: 50, node: "n3" },
      { kind: "return", atMs: 8_000, node: "n3" },
    ],
    requests: [{ atMs: 0, name: "writer", node: "n1", request: put("a", "v") }],
    fromMs: 8_000,
    untilMs: 8_110,
  },
  {
    file: "reaping.txt",
    about:
      "A key was deleted. After the grace time its first primary, n3, asks every member whether the tombstone may " +
      "go. Three eras later every member says that nothing has changed, and the owners drop it.",
    scenario: {
      nodes: 3,
      config: { n: 2, r: 1, w: 2, timeoutMs: 200, reapIntervalMs: 3_000, tombstoneGraceMs: 2_000 },
      network: { latency: "1;other=1" },
    },
    requests: [
      { atMs: 0, name: "writer", node: "n1", request: put("k", "v") },
      {
        atMs: 20,
        name: "deleter",
        node: "n1",
        request: { method: "delete", key: "k", context: null },
      },
    ],
    fromMs: 2_950,
    untilMs: 4_300,
  },
  {
    file: "reaping_begun_again.txt",
    about:
      "A tombstone was about to go when n4 joined. What the members had said no longer counts, and n1 asks all of " +
      "them again, with n4.",
    scenario: {
      nodes: 3,
      spares: [{ id: "n4" }],
      seed: 21,
      config: {
        n: 1,
        r: 1,
        w: 1,
        partitions: 4,
        timeoutMs: 200,
        gossipIntervalMs: 10_000,
        reapIntervalMs: 3_000,
        tombstoneGraceMs: 2_000,
      },
      network: { latency: "1;other=1" },
    },
    faults: [{ kind: "join", atMs: 3_500, node: "n4" }],
    requests: [
      { atMs: 0, name: "writer", node: "n1", request: put("k", "v") },
      {
        atMs: 20,
        name: "deleter",
        node: "n1",
        request: { method: "delete", key: "k", context: null },
      },
    ],
    fromMs: 5_990,
    untilMs: 7_700,
  },
  {
    file: "replaced_disk.txt",
    about:
      "n2 has lost its disk. It knows so without asking, answers no read, and copies what the other owner holds " +
      "before it counts again.",
    scenario: {
      nodes: 2,
      config: { n: 2, r: 1, w: 2, partitions: 2, gossipIntervalMs: 0 },
      network: { latency: "1;other=1" },
    },
    faults: [{ kind: "wipe", atMs: 50, node: "n2", downMs: 10 }],
    requests: [
      { atMs: 0, name: "writer", node: "n1", request: put("k", "v") },
      { atMs: 60.5, name: "reader", node: "n2", request: get("k") },
      { atMs: 75, name: "later reader", node: "n2", request: get("k") },
    ],
    showsStart: true,
    fromMs: 50,
    untilMs: 77,
  },
  {
    file: "restored_disk.txt",
    about:
      "n2 comes back with a backup of its disk. Its peer remembers a later start of it, so it knows that it has " +
      "forgotten something: it counts for no read until it has copied what the other owner holds.",
    scenario: {
      nodes: 2,
      config: { n: 2, r: 1, w: 2, partitions: 2, gossipIntervalMs: 0 },
      network: { latency: "1;other=1" },
    },
    faults: [
      { kind: "restart", atMs: 20, node: "n2" },
      { kind: "restore", atMs: 50, node: "n2", agoMs: 35, downMs: 10 },
    ],
    requests: [
      { atMs: 0, name: "first", node: "n2", request: put("k", "old") },
      { atMs: 30, name: "second", node: "n2", request: put("k", "new"), contextOf: "first" },
      { atMs: 60.5, name: "reader", node: "n2", request: get("k") },
      { atMs: 75, name: "later reader", node: "n2", request: get("k") },
    ],
    showsStart: true,
    fromMs: 50,
    untilMs: 80,
  },
];
