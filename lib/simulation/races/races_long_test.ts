/**
 * Tests that each race still reaches its guard. A change in the protocol's timing can make a race
 * miss its guard, and every seed would then pass unnoticed.
 */
import assert from "node:assert/strict";
import { swarmRun } from "../scenario/swarm.ts";
import { stateless } from "../world/fault_hook.ts";
import { RACES } from "./races.ts";

const COVERS = {
  "answer-outdated": ["copy-outdated"],
  "lookup-other-ring": ["orphan-unconfirmed"],
  "reap-unsettled": ["reap-other-copy"],
};

function failingCheckers(seed, style, switchedOff) {
  const hook = stateless({
    replica: ({ node: { out } }) =>
      out.guard = (name, refuses) => refuses && !switchedOff.includes(name),
  });
  return swarmRun(seed, { style }, { hook }).finish().violations.map(({ checker }) => checker);
}

for (const [race, { also = [] }] of Object.entries(RACES)) {
  for (const name of [race, ...also]) {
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
}
