/** Scenarios in which the owners of ranges change, for mutants that random faults rarely expose. */
import { parseScenario, type Scenario } from "../scenario/scenario.ts";
import { at } from "./scenarios.ts";

/**
 * Returns a scenario in which n1 coordinates puts or deletes of many keys, while its messages of
 * one `leg` to n2 are held back. Meanwhile three nodes join, so the owners of many keys change once
 * or twice.
 */
function ownersChange(
  seed: number,
  act: "put" | "delete",
  leg: "R" | "W",
  quorums: { readonly r: number; readonly w: number },
): Scenario {
  const operations = Array.from({ length: 48 }, (_, i) => (
    { atUs: at(300 + i), client: 0, act, key: `k${i}`, node: "n1", options: { sloppy: false } }
  ));
  return parseScenario({
    name: `owners change during each ${act}`,
    seed,
    nodes: 3,
    spares: [{ id: "s1" }, { id: "s2" }, { id: "s3" }],
    config: { n: 3, ...quorums, timeoutMs: 20_000, gossipIntervalMs: 50, partitions: 32 },
    workload: { kind: "script", clients: 1, operations },
    durationMs: 4_000,
    convergeWithinMs: 5_000,
    faults: [
      { kind: "clog", atMs: 200, forMs: 2_000, from: ["n1"], to: ["n2"], legs: [leg] },
      { kind: "join", atMs: 400, node: "s1" },
      { kind: "join", atMs: 500, node: "s2" },
      { kind: "join", atMs: 600, node: "s3" },
    ],
  });
}

/** Returns a scenario in which the owners change while puts are on their way to n2. */
export const ownersChangeDuringPuts = (seed: number) =>
  ownersChange(seed, "put", "W", { r: 1, w: 3 });

/** Returns a scenario in which the owners change between each delete's read and its write. */
export const ownersChangeDuringDeletes = (seed: number) =>
  ownersChange(seed, "delete", "R", { r: 3, w: 1 });

/**
 * Returns a scenario in which s1 takes ranges over from their only owner, n1, and is slow to save
 * the change. Meanwhile keys are put at n1, and each is read at s1 soon after.
 */
export function putsDuringTakeover(seed: number): Scenario {
  const operations = Array.from({ length: 400 }, (_, i) => {
    const key = `k${i % 40}`;
    return [
      { atUs: at(200 + i), client: 0, act: "put", key, node: "n1", options: {} },
      { atUs: at(205 + i), client: 1, act: "get", key, node: "s1", options: {} },
    ];
  }).flat();
  return parseScenario({
    name: "keys are put while their range is taken over",
    seed,
    nodes: 1,
    spares: [{ id: "s1" }],
    config: { n: 1, r: 1, w: 1, gossipIntervalMs: 50, partitions: 32 },
    network: { latency: "10" },
    workload: { kind: "script", clients: 2, operations },
    durationMs: 1_500,
    faults: [
      { kind: "join", atMs: 200, node: "s1" },
      { kind: "disk-slow", atMs: 200, forMs: 1_000, node: "s1", factor: 10 },
    ],
  });
}

/**
 * Returns a scenario in which s1 joins, and asks n1 to make it an owner while n1 is paused. s1
 * leaves again before n1 resumes and finds the request.
 */
export function pausedRegisterWriter(seed: number): Scenario {
  // Faults end with the clients' last operation, so this late get keeps them active.
  const last = { atUs: at(4_000), client: 0, act: "get", key: "k0", node: "n2", options: {} };
  return parseScenario({
    name: "a register writer is paused while plans change",
    seed,
    nodes: 3,
    spares: [{ id: "s1" }],
    config: { n: 3, r: 2, w: 2, gossipIntervalMs: 50, partitions: 32 },
    workload: { kind: "script", clients: 1, operations: [last] },
    durationMs: 5_000,
    faults: [
      { kind: "join", atMs: 100, node: "s1" },
      { kind: "pause", atMs: 170, forMs: 2_000, node: "n1" },
      { kind: "leave", atMs: 1_000, node: "s1" },
    ],
  });
}

/**
 * Returns a scenario in which n3 leaves while n5 is paused, and then restarts. n3 has fenced the
 * ranges whose register writer is n5, and must keep them fenced after the restart.
 */
export function restartWhileLeaving(seed: number): Scenario {
  return parseScenario({
    name: "a node restarts while it leaves",
    seed,
    nodes: 5,
    config: { n: 3, r: 2, w: 2, gossipIntervalMs: 50, partitions: 32, timeoutMs: 200 },
    workload: {
      operations: 1_000,
      clients: 16,
      keys: 64,
      think: "10",
      acts: { put: 1 },
      graceMs: 1,
    },
    durationMs: 3_000,
    faults: [
      { kind: "leave", atMs: 200, node: "n3" },
      { kind: "pause", atMs: 210, forMs: 600, node: "n5" },
      { kind: "restart", atMs: 500, node: "n3" },
    ],
  });
}
