/** Tests that a wrong clock does not cut the grace time of tombstones short. */
import assert from "node:assert/strict";
import { each, KEYS, play, scenarioOf } from "../../tests/simulator/scripted_run.ts";

/** The difference at which reaping waits, which is an hour in a real node. */
const LIMIT_MS = 1_000;
const CONFIG = { tombstoneGraceMs: 10_000, reapIntervalMs: 100, timeoutMs: 100 };

/** n1 deletes all keys at 1 s. Returns a function that counts n2's tombstones at a time. */
function afterDeletes(faults, config = {}) {
  const story = play({
    knobs: { clockOffsetMsMax: LIMIT_MS },
    ...scenarioOf(
      3,
      { ...CONFIG, ...config },
      faults,
      each("put", 500),
      each("delete-blind", 1_000),
      each("get", 40_000),
    ),
  });
  return (ms) => [...story.until(ms).machine(1).disk.keys()].length;
}

const wrong = (node, byMs, forMs) => ({ kind: "clock-skew", atMs: 0, forMs, node, byMs });
const restart = (node, atMs) => ({ kind: "restart", atMs, node });

for (const gossipIntervalMs of [200, 0]) {
  for (const byMs of [-24_000, 24_000]) {
    Deno.test(`clocks: nothing is reaped beside a clock at ${byMs} ms, gossip ${gossipIntervalMs}`, () => {
      const tombstonesAt = afterDeletes([wrong("n1", byMs, 39_000)], {
        gossipIntervalMs,
      });
      assert.equal(tombstonesAt(38_000), KEYS.length);
    });
  }
}

Deno.test("clocks: reaping waits for a grace time after the correction, also across restarts", () => {
  const restarts = ["n1", "n2", "n3"].map((node) => restart(node, 9_000));
  const faults = [wrong("n1", -24_000, 3_000), restart("n1", 100), ...restarts];
  const tombstonesAt = afterDeletes(faults);
  assert.deepEqual([tombstonesAt(12_500), tombstonesAt(17_000)], [KEYS.length, 0]);
});

Deno.test("clocks: a difference below the limit holds nothing back", () => {
  assert.equal(afterDeletes([wrong("n1", -LIMIT_MS / 2, 39_000)])(15_000), 0);
});

Deno.test("clocks: no reaping is demanded beside a clock that has jumped for good", () => {
  const jump = { kind: "clock-jump", atMs: 0, node: "n1", byMs: 2 * LIMIT_MS };
  const scenario = scenarioOf(3, CONFIG, [jump], each("put", 500), each("delete-blind", 1_000));
  assert.deepEqual(
    play({ knobs: { clockOffsetMsMax: LIMIT_MS }, ...scenario }).end().violations,
    [],
  );
});
