/**
 * Tests that each race still reaches its guard. A change in the protocol's timing can make a race
 * miss its guard, and the race would then test nothing.
 */
import assert from "node:assert/strict";
import { runScenario } from "../run.ts";
import { stateless } from "../world/fault_hook.ts";
import { drawRace, RACE_OF_GUARD } from "./races.ts";

const COVERS = {
  "answer-outdated": ["copy-outdated"],
  "disk-abandoned": ["era-skipped"],
  "disk-withheld": ["reader-ahead"],
  "lookup-other-ring": ["orphan-unconfirmed"],
  "reap-unsettled": ["reap-other-copy"],
};

function failingCheckers(seed, race, switchedOff) {
  const hook = stateless({
    replica: ({ node: { out } }) =>
      out.guard = (name, refuses) => refuses && !switchedOff.includes(name),
  });
  return runScenario(drawRace(race, seed), { hook }).violations.map(({ checker }) => checker);
}

for (const [name, race] of RACE_OF_GUARD) {
  Deno.test(`the race of ${race} passes with the guard ${name}, and fails without`, () => {
    const covers = COVERS[name] ?? [];
    const isShown = Array(20).keys().some((seed) => {
      assert.deepEqual(failingCheckers(seed, race, []), []);
      const anyway = covers.length === 0 ? [] : failingCheckers(seed, race, covers);
      return failingCheckers(seed, race, [name, ...covers])
        .some((each) => !anyway.includes(each));
    });
    assert.ok(isShown);
  });
}
