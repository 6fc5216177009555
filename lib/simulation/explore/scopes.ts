/**
 * The scopes of `deno task explore`, each named after a feature whose faults need a rare order of
 * events. All requests are for the key `b`. The seeds are chosen for its owners, which are n1, n2
 * and n3 unless a comment in the scope says otherwise.
 */
import type { ScenarioInput } from "../scenario/scenario.ts";
import type { ScriptedOperation } from "../workload/workload_plan.ts";
import type { Scope } from "./scope.ts";

const US_PER_MS = 1_000;

/** The settings that scopes start from: a small ring, and as little background work as possible. */
const CONFIG: ScenarioInput["config"] = {
  n: 3,
  r: 2,
  w: 2,
  partitions: 5,
  timeoutMs: 400,
  patienceMs: 300,
  sloppy: false,
};

function request(
  atMs: number,
  act: ScriptedOperation["act"],
  node: string,
  options: ScriptedOperation["options"] = {},
  client = 0,
): ScriptedOperation {
  return { atUs: atMs * US_PER_MS, client, act, key: "b", node, options };
}

const script = (...operations: readonly ScriptedOperation[]) => ({
  kind: "script",
  clients: 2,
  operations,
});

export const SCOPES: readonly Scope[] = [
  {
    name: "quorum-under-churn",
    about: "a write and a read while two of three owners are replaced",
    scenario: {
      nodes: 5,
      seed: 1,
      config: { ...CONFIG, r: 1, w: 3, gossipIntervalMs: 150, timeoutMs: 200, patienceMs: 150 },
      faults: [{ kind: "leave", atMs: 50, node: "n2" }, { kind: "leave", atMs: 51, node: "n3" }],
      workload: script(request(60, "put", "n1"), request(250, "get", "n5")),
    },
    fromMs: 60,
    faults: [],
  },
  {
    name: "wiped-disk",
    about: "a disk is replaced after a write that one of three owners has missed",
    scenario: {
      nodes: 3,
      seed: 1,
      config: { ...CONFIG, gossipIntervalMs: 150 },
      faults: [
        { kind: "partition", atMs: 0, forMs: 30, groups: [["n1", "n2"], ["n3"]], how: "drop" },
        { kind: "wipe", atMs: 100, node: "n2", downMs: 1 },
      ],
      workload: script(request(10, "put", "n1"), request(200, "get", "n3")),
    },
    fromMs: 100,
    faults: [
      { kind: "crash", atMs: 0, node: "n1", downMs: 1_000 },
      { kind: "crash", atMs: 0, node: "n3", downMs: 1 },
    ],
  },
  {
    name: "hints-and-leave",
    about: "a write to a node that leaves, while the only owner of the key is down",
    scenario: {
      // With N = 1, the key `b` belongs to n1 alone.
      nodes: 3,
      seed: 1,
      config: {
        ...CONFIG,
        n: 1,
        r: 1,
        w: 1,
        sloppy: true,
        hintedHandoff: true,
        gossipIntervalMs: 150,
      },
      faults: [
        { kind: "leave", atMs: 50, node: "n2", ends: true },
        { kind: "crash", atMs: 160, node: "n1", downMs: 300 },
      ],
      workload: script(request(190, "put", "n2")),
    },
    fromMs: 150,
    faults: [],
    heals: true,
  },
  {
    name: "reaping-with-transfer",
    about: "a tombstone is reaped while a node that has missed the delete gives the range up",
    scenario: {
      nodes: 4,
      seed: 2,
      config: {
        ...CONFIG,
        partitions: 4,
        timeoutMs: 100,
        patienceMs: 80,
        gossipIntervalMs: 400,
        reapIntervalMs: 100,
        tombstoneGraceMs: 100,
      },
      faults: [
        { kind: "partition", atMs: 20, forMs: 20, groups: [["n1", "n2"], ["n3"]], how: "drop" },
        { kind: "leave", atMs: 150, node: "n3" },
        // This partition makes n1's `reap.ask` reach n3 only after n2's read has repaired n3.
        { kind: "partition-oneway", atMs: 199, forMs: 31, from: ["n1"], to: ["n3"], how: "hold" },
      ],
      workload: script(
        request(10, "put", "n1"),
        request(25, "delete", "n1"),
        request(210, "get", "n2", { r: 3 }, 1),
        request(270, "get", "n4", {}, 1),
      ),
    },
    fromMs: 199,
    faults: [],
  },
  {
    name: "fences",
    about: "a delete without a context at a node that gives its range up",
    scenario: {
      // With four nodes, four partitions and seed 1, the key `b` belongs to n1, n2 and n4.
      nodes: 4,
      seed: 1,
      config: { ...CONFIG, partitions: 4, gossipIntervalMs: 150 },
      faults: [{ kind: "leave", atMs: 50, node: "n1" }],
      workload: script(
        request(10, "put", "n1"),
        request(99, "delete-blind", "n1", { r: 3 }),
        request(300, "get", "n3"),
      ),
    },
    fromMs: 50,
    faults: [],
  },
  {
    name: "read-fanout",
    about: "a read asks R replicas while one has missed the write and another gives its range up",
    scenario: {
      // With four nodes, four partitions and seed 1, the key `b` belongs to n1, n2 and n4.
      nodes: 4,
      seed: 1,
      config: {
        ...CONFIG,
        partitions: 4,
        gossipIntervalMs: 150,
        patienceMs: 40,
        readFanout: "quorum",
      },
      faults: [
        { kind: "partition", atMs: 0, forMs: 30, groups: [["n1", "n2"], ["n4"]], how: "drop" },
        { kind: "leave", atMs: 50, node: "n1" },
      ],
      workload: script(request(10, "put", "n1"), request(100, "get", "n4", {}, 1)),
    },
    fromMs: 99,
    faults: [{ kind: "crash", atMs: 0, node: "n2", downMs: 1 }],
  },
  {
    name: "siblings",
    about: "two clients write one key, one of them with a context",
    scenario: {
      // With four nodes, four partitions and seed 1, the key `b` belongs to n1, n2 and n4.
      nodes: 4,
      seed: 1,
      config: { ...CONFIG, partitions: 4, coordinator: "random" },
      workload: script(
        request(10, "put", "n1"),
        request(20, "update", "n1"),
        request(20, "put", "n3", {}, 1),
        request(100, "get", "n3"),
      ),
    },
    fromMs: 15,
    faults: [
      { kind: "restart", atMs: 0, node: "n1" },
      { kind: "partition", atMs: 0, forMs: 30, groups: [["n1"], ["n2", "n4"]], how: "drop" },
    ],
    duplicates: true,
    draws: true,
  },
];
