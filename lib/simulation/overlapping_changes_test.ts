/** Plays "Changes of members that overlap" of docs/guarantees.md. The holes have their own examples. */
import assert from "node:assert/strict";
import { each, play, scenarioOf } from "../../tests/simulator/scripted_run.ts";

const KEYS = Array.from({ length: 100 }, (_, i) => `k${i}`);
const CUT = {
  kind: "partition",
  atMs: 400,
  forMs: 1_500,
  groups: [["n1", "n2"], ["n3", "n4", "n5"]],
};

/** Makes the changes within a few milliseconds of each other, while n1 takes puts in a partition. */
function overlap(seed: number, changes: readonly (readonly [kind: string, node: string])[]) {
  const faults = changes.map(([kind, node], i) => ({ kind, node, atMs: 1_200 + i }));
  const config = { sloppy: seed % 2 === 0, hintedHandoff: true, timeoutMs: 200 };
  const scenario = scenarioOf(5, config, [CUT, ...faults], each("put", 1_000, {}, KEYS));
  const spares = faults.filter(({ kind }) => kind === "join").map(({ node }) => ({ id: node }));
  const { violations, holes, excused } = play({ ...scenario, seed, spares }).end();
  return { findings: [...violations, ...holes], lostWrites: excused };
}

Deno.test("overlapping joins and leaves lose no write, but overlapping removals do", () => {
  for (const seed of [1, 2, 3, 4]) {
    const kept = overlap(seed, [["join", "s1"], ["leave", "n1"], ["join", "s2"], ["leave", "n2"]]);
    assert.deepEqual(kept, { findings: [], lostWrites: 0 }, `seed ${seed}`);
  }
  assert.ok(overlap(2, [["remove", "n1"], ["remove", "n2"]]).lostWrites > 0);
});
