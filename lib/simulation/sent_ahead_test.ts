/**
 * A replica may store and acknowledge a write before its coordinator has stored it. That
 * acknowledgement counts towards W. So these tests check that a node which then rebuilds that
 * replica's copy from the other owners does not miss the write.
 */
import assert from "node:assert/strict";
import type { Fault } from "../faults/faults.ts";
import { Run } from "./run.ts";
import { parseScenario } from "./scenario/scenario.ts";

const US_PER_MS = 1_000;

/**
 * Faults under which the coordinator n1 needs a second for its store, n2 has the write after 2 ms,
 * and n3 misses it.
 */
const ONLY_N2_HAS_IT: readonly Fault[] = [
  { kind: "disk-slow", atMs: 500.02, forMs: 0.1, node: "n1", factor: 5_000 },
  { kind: "partition-oneway", atMs: 500, forMs: 2, from: ["n1"], to: ["n3"], how: "drop" },
];

const LOSSES: readonly {
  what: string;
  spares?: readonly { id: string }[];
  faults: readonly Fault[];
}[] = [
  { what: "its disk is replaced", faults: [{ kind: "wipe", atMs: 503, node: "n2", downMs: 1 }] },
  {
    what: "its record is damaged",
    faults: [{ kind: "disk-corrupt", atMs: 503, node: "n2", records: 1 }],
  },
  {
    what: "another node takes its place",
    spares: [{ id: "n4" }],
    faults: [{ kind: "replace", atMs: 503, node: "n2", by: "n4" }],
  },
];

for (const { what, spares = [], faults } of LOSSES) {
  Deno.test(`a strict read sees a write that a replica acknowledged first, and then ${what}`, () => {
    const request = (client: number, atMs: number, act: "put" | "get", node: string) => (
      { atUs: atMs * US_PER_MS, client, act, key: "b", node, options: {} }
    );
    const scenario = parseScenario({
      name: "sent ahead",
      nodes: 3,
      spares,
      seed: 1,
      config: {
        n: 3,
        r: 2,
        w: 2,
        partitions: 5,
        sloppy: false,
        gossipIntervalMs: 100,
        timeoutMs: 2_000,
        patienceMs: 1_900,
        antiEntropyIntervalMs: 0,
      },
      network: { latency: "1" },
      workload: {
        kind: "script",
        clients: 3,
        operations: [
          request(0, 500, "put", "n1"),
          // This get makes n2 find the damage.
          request(1, 505, "get", "n2"),
          request(2, 1_600, "get", "n3"),
        ],
      },
      // The clog makes n1's answer arrive last.
      faults: [...ONLY_N2_HAS_IT, ...faults, {
        kind: "clog",
        atMs: 1_600,
        forMs: 50,
        from: ["n1"],
        to: ["n3"],
      }],
      durationMs: 2_000,
    });
    const run = Run.start(scenario);
    while (!run.isDone) run.advance(100_000);
    const [put, , get] = run.driver.history.operations;
    assert.equal(put?.outcome, "ok");
    assert.ok((put?.endedAt ?? Infinity) < (get?.startedAt ?? 0), "it was acknowledged before");
    assert.deepEqual(get?.returned, [put?.id]);
  });
}
