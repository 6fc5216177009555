import assert from "node:assert/strict";
import { hedgesUnlimited } from "../mutants/availability_mutants.ts";
import { type RunOptions, runScenario } from "../run.ts";
import { parseScenario } from "../scenario/scenario.ts";

/**
 * Runs six nodes through a load spike of 8 s. `after` is the load that follows, in percent of the
 * peak.
 */
function check(after: number, more: object = {}, options: RunOptions = {}) {
  const scenario = parseScenario({
    nodes: 6,
    config: { partitions: 24, sloppy: true, hintedHandoff: true, gossipIntervalMs: 1_000 },
    capacity: { stepsPerSecond: 200, queueMax: 100 },
    workload: {
      clients: 1,
      operations: 100_000,
      keys: 600,
      acts: { update: 1 },
      routing: "primaries",
      openLoop: true,
      think: "exp(0.15)",
      curve: `0:100,8:100,8:${after},40:${after}`,
      curveMs: 40_000,
    },
    durationMs: 40_000,
    ...more,
  });
  const { checks } = runScenario(scenario, { json: false, ...options });
  const { examined = 0, found = 0, note = "" } =
    checks.find(({ name }) => name === "overload-ends") ?? {};
  return { examined, found, note, load: Number(/(\d+)%/.exec(note)?.[1]) };
}

Deno.test("overload-ends: a store that stays busy fails, at the load of one that recovers", () => {
  const [right, wrong] = [check(20), check(20, {}, { hook: hedgesUnlimited() })];
  assert.ok(right.examined > 300 && right.found === 0, JSON.stringify(right));
  assert.equal(wrong.found, 1);
  // 30 updates a second, of 19 steps each, use 47% of six nodes. The busiest node has more than
  // that, and also gossips.
  for (const { load } of [right, wrong]) assert.ok(load > 47 && load <= 70, `${load}`);
});

Deno.test("overload-ends: says why it has examined nothing", () => {
  const cases: [number, object, RegExp][] = [
    [25, {}, /the busiest node's load was up to [78]\d%/],
    [20, { durationMs: 25_000 }, /no overload was followed by 10 calm timeouts/],
    [20, { faults: [{ kind: "pause", atMs: 20_000, node: "n1", forMs: 100 }] }, /no overload was/],
    [20, { capacity: { stepsPerSecond: 200, queueMax: 101 } }, /a full queue takes longer/],
    [20, { capacity: { stepsPerSecond: 10_000, queueMax: 1_000 } }, /no request was slow/],
  ];
  for (const [after, more, why] of cases) {
    const { examined, found, note } = check(after, more);
    assert.deepEqual([examined, found], [0, 0], note);
    assert.match(note, /^not examined: /);
    assert.match(note, why);
  }
});

Deno.test("overload-ends: examines nodes with a short queue, which chance alone fills", () => {
  const { examined, found } = check(20, { capacity: { stepsPerSecond: 200, queueMax: 10 } });
  assert.ok(examined > 300 && found === 0);
});

Deno.test("overload-ends: requests that a slow network delays are not blamed on the overload", () => {
  const { examined, found } = check(20, { network: { clients: "exp(0.005)" } });
  assert.ok(examined > 100 && found === 0);
});
