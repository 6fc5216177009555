/**
 * Tests how a key's clocks grow when a node that does not own the key writes it again and again.
 */
import assert from "node:assert/strict";
import { Run } from "./run.ts";
import { parseScenario } from "./scenario/scenario.ts";

const KEYS = Array.from({ length: 12 }, (_, i) => `k${i}`);
const CUTS = 10;
/** The number of nodes that may write a key. */
const WRITERS = 4;

Deno.test("clocks: a stand-in that writes a key in every partition adds one entry, not one each time", () => {
  const cuts = Array.from({ length: CUTS }, (_, i) => 1_000 + i * 3_500);
  const all = (act: string, node: string, ms: number) =>
    KEYS.map((key, i) => (
      { atUs: (ms + 2 * i) * 1_000, client: 0, act, key, node, options: {} }
    ));
  const scenario = parseScenario({
    nodes: 4,
    config: {
      n: 3,
      r: 1,
      w: 1,
      sloppy: true,
      hintedHandoff: true,
      timeoutMs: 100,
      gossipIntervalMs: 100,
      handoffIntervalMs: 50,
      antiEntropyIntervalMs: 500,
    },
    network: { latency: "0.5" },
    workload: {
      kind: "script",
      clients: 1,
      operations: cuts.flatMap((ms) => [
        ...all("put-with-context", "n4", ms + 900),
        ...all("get", "n1", ms + 3_300),
      ]),
    },
    durationMs: 1_000 + CUTS * 3_500,
    faults: cuts.map((atMs) => ({
      kind: "partition",
      atMs,
      forMs: 1_000,
      groups: [["n1", "n2", "n3"], ["n4"]],
      how: "refuse",
    })),
  });
  const run = Run.start(scenario);
  while (!run.advance(10_000));
  const { operations, violations } = run.result();
  assert.deepEqual(violations, []);
  assert.equal(operations.ok, 2 * CUTS * KEYS.length);
  const entries = run.driver.record.clockEntriesPeak;
  assert.ok(entries <= WRITERS, `${entries} entries after ${CUTS} partitions`);
});
