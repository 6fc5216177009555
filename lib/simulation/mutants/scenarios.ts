/**
 * Scenarios for mutants that random faults rarely expose. The scenarios in which the owners of
 * ranges change are in `membership_scenarios.ts`.
 */
import type { Fault } from "../../faults/faults.ts";
import { SCOPES } from "../explore/scopes.ts";
import { parseScenario, type Scenario } from "../scenario/scenario.ts";
import type { Deviation } from "../world/event_order.ts";

const KEYS = Array.from({ length: 12 }, (_, i) => `k${i}`);
/** Converts milliseconds to the microseconds of an operation's `atUs`. */
export const at = (ms: number) => ms * 1_000;

/** A partition that cuts n3 off while the keys are put at n1, so that n3 misses all puts. */
const MISSED_BY_N3: Fault = {
  kind: "partition",
  atMs: 0,
  forMs: 1_000,
  groups: [["n1", "n2"], ["n3"]],
  how: "drop",
};

/**
 * Returns a scenario with three nodes and strict quorums (N=3, R=2, W=2). Every key is put at n1,
 * and only n1 and n2 store it. After `faults`, every key is read at the node `reader`.
 */
function missedByOne(
  name: string,
  seed: number,
  faults: readonly Fault[],
  reader: string,
): Scenario {
  const puts = KEYS.map((key, i) => (
    { atUs: at(500 + 5 * i), client: 0, act: "put", key, node: "n1", options: {} }
  ));
  const gets = KEYS.map((key, i) => (
    { atUs: at(9_000 + 20 * i), client: 1, act: "get", key, node: reader, options: {} }
  ));
  return parseScenario({
    name,
    nodes: 3,
    seed,
    config: {
      n: 3,
      r: 2,
      w: 2,
      sloppy: false,
      gossipIntervalMs: 200,
      timeoutMs: 1_000,
      antiEntropyIntervalMs: 30_000,
    },
    network: { latency: "1" },
    workload: { kind: "script", clients: 2, operations: [...puts, ...gets] },
    durationMs: 12_000,
    faults: [MISSED_BY_N3, ...faults],
  });
}

/**
 * Returns a scenario in which all nodes go down, and n2 restarts first, on an empty disk. When the
 * others are back, n2 and n3 both lack the writes that n1 and n2 acknowledged.
 */
export function replacedDiskFirst(seed: number): Scenario {
  return missedByOne("a node with a replaced disk starts first", seed, [
    { kind: "crash", atMs: 2_000, node: "n1", downMs: 5_000 },
    { kind: "crash", atMs: 2_000, node: "n3", downMs: 5_000 },
    { kind: "wipe", atMs: 2_000, node: "n2", downMs: 1_000 },
  ], "n2");
}

/**
 * Returns a scenario with sloppy quorums, in which n4 and n5 are cut off. Every key is put at n1 and
 * then deleted at n4, without a context. After the cut, every key is read from all its owners.
 */
export function deletesBehindACut(seed: number): Scenario {
  const each = (act: string, atMs: number, node: string, options = {}) =>
    KEYS.map((key, i) => ({ atUs: at(atMs + 5 * i), client: 0, act, key, node, options }));
  const operations = [
    ...each("put", 500, "n1"),
    ...each("delete-blind", 1_500, "n4"),
    ...each("get", 5_000, "n1", { r: 3, sloppy: false }),
  ];
  const groups = [["n1", "n2", "n3"], ["n4", "n5"]];
  return parseScenario({
    name: "deletes behind a cut",
    nodes: 5,
    seed,
    config: { sloppy: true, hintedHandoff: true, gossipIntervalMs: 200 },
    workload: { kind: "script", clients: 1, operations },
    faults: [{ kind: "partition", atMs: 0, forMs: 3_000, groups, how: "refuse" }],
  });
}

/** Returns a scenario in which n2's records become unreadable, and n3 never received them. */
export function damagedDisk(seed: number): Scenario {
  return missedByOne("records become unreadable", seed, [
    { kind: "disk-corrupt", atMs: 8_000, node: "n2", records: KEYS.length },
  ], "n3");
}

/**
 * Returns a scenario in which keys are put with W = N while n2, which owns some of them, is down.
 */
function putWhileDown(
  name: string,
  seed: number,
  config: { readonly n: number; readonly hintsMax?: number },
  faults: readonly Fault[],
): Scenario {
  const puts = Array.from({ length: 24 }, (_, i) => (
    { atUs: at(1_000 + i), client: 0, act: "put", key: `k${i}`, node: "n1", options: {} }
  ));
  // Faults end with the clients' last operation, so this late get keeps them active.
  const last = { atUs: at(4_000), client: 0, act: "get", key: "k0", node: "n1", options: {} };
  return parseScenario({
    name,
    seed,
    nodes: 3,
    config: {
      r: 1,
      w: config.n,
      sloppy: true,
      hintedHandoff: true,
      gossipIntervalMs: 50,
      ...config,
    },
    workload: { kind: "script", clients: 1, operations: [...puts, last] },
    durationMs: 5_000,
    faults: [{ kind: "crash", atMs: 500, node: "n2", downMs: 1_000 }, ...faults],
  });
}

/**
 * Returns a scenario in which the only owner of some keys is down while they are put. When it is
 * back, the network loses half of all messages, and so some deliveries of hints.
 */
export function hintDeliveriesLost(seed: number): Scenario {
  return putWhileDown("hints are sent in vain", seed, { n: 1 }, [
    { kind: "loss", atMs: 1_500, forMs: 2_000, probability: 0.5 },
  ]);
}

/**
 * Returns a scenario in which an owner is down, and the other nodes have room for only two hints
 * each.
 */
export function hintsAtBound(seed: number): Scenario {
  return putWhileDown("more hints are needed than allowed", seed, { n: 2, hintsMax: 2 }, []);
}

/**
 * Returns a scenario in which n1 is rolled back to a backup from before the puts, while n2 is down.
 */
export function olderDisk(seed: number): Scenario {
  return missedByOne("an older disk is restored", seed, [
    { kind: "crash", atMs: 4_000, node: "n2", downMs: 60_000 },
    { kind: "restore", atMs: 4_500, node: "n1", agoMs: 4_200, downMs: 100 },
  ], "n1");
}

/** Returns one operation `act` for each key, sent to n1 from the time `ms` on. */
export function each(act: string, ms: number) {
  return KEYS.map((key, i) => (
    { atUs: at(ms + 5 * i), client: 0, act, key, node: "n1", options: {} }
  ));
}

/**
 * Returns a scenario with three nodes that reap tombstones after half a second. Every key is put
 * and deleted at n1, and is read much later, at `readAtMs`.
 */
function deletedKeys(
  name: string,
  seed: number,
  readAtMs: number,
  faults: readonly Fault[],
): Scenario {
  return parseScenario({
    name,
    nodes: 3,
    seed,
    config: {
      n: 3,
      r: 2,
      w: 2,
      sloppy: false,
      readRepair: false,
      gossipIntervalMs: 200,
      timeoutMs: 100,
      antiEntropyIntervalMs: 5_000,
      reapIntervalMs: 100,
      tombstoneGraceMs: 500,
    },
    network: { latency: "1" },
    workload: {
      kind: "script",
      clients: 1,
      operations: [...each("put", 100), ...each("delete", 600), ...each("get", readAtMs)],
    },
    durationMs: readAtMs + 1_000,
    convergeWithinMs: 30_000,
    faults,
  });
}

/**
 * Returns a scenario in which duplicates of the puts arrive up to ten seconds late, most of them
 * after the tombstones were reaped.
 */
export function lateCopies(seed: number): Scenario {
  return deletedKeys("copies of puts arrive after the tombstones are gone", seed, 11_000, [
    { kind: "duplicate", atMs: 0, forMs: 400, legs: ["W"], probability: 1, withinMs: 10_000 },
  ]);
}

/** Returns a scenario in which n3 misses the deletes, and learns of them only from anti-entropy. */
export function missedDeletes(seed: number): Scenario {
  return deletedKeys("a node misses deletes", seed, 7_000, [
    { kind: "loss", atMs: 500, forMs: 400, to: ["n3"], legs: ["W"], probability: 1 },
  ]);
}

/**
 * Returns a scenario in which n3 is rolled back, after the tombstones were reaped, to a backup that
 * still has the values.
 */
export function backupBeforeReaping(seed: number): Scenario {
  return deletedKeys("a backup from before the last reaping is restored", seed, 7_000, [
    { kind: "restore", atMs: 5_000, node: "n3", agoMs: 4_500, downMs: 100 },
  ]);
}

/**
 * Returns the scenario of a scope of `deno task explore`, with an order of events that the explorer
 * found.
 */
function explored(scope: string, ...order: readonly Deviation[]): Scenario {
  return parseScenario({ ...SCOPES.find(({ name }) => name === scope)?.scenario, order });
}

/**
 * Returns a scenario in which n2, while leaving, accepts a write as a stand-in for n1, which is
 * down. n2's disk is slow to load the record, so the hint is not yet stored when n2 is ready to
 * leave.
 */
export function hintOnItsWay(): Scenario {
  const order = { next: "n2 disk load 1", do: "delay", until: "n2 disk save 8" } as const;
  return explored("hints-and-leave", order);
}

/**
 * Returns a scenario in which n4 copies an old value from n3, which missed the delete, just before
 * the tombstone is reaped.
 */
export function oldValueOnItsWay(): Scenario {
  const order = { next: "reply>n4 record 1", do: "delay", until: "n1>n3 reap.ask 1" } as const;
  return explored("reaping-with-transfer", order);
}
