/** A change of the protocol's timing can make a race miss its guard, and every seed would still pass. */
import assert from "node:assert/strict";
import { swarmRun } from "../scenario/swarm.ts";
import { stateless } from "../world/fault_hook.ts";
import { RACE_NAMES } from "./races.ts";

const COVERS = {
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

for (const name of RACE_NAMES) {
  Deno.test(`the race of ${name} passes with its guard, and fails without`, () => {
    const covers = COVERS[name] ?? [];
    const isShown = Array(20).keys().some((seed) => {
      assert.deepEqual(failingCheckers(seed, name, []), []);
      const anyway = failingCheckers(seed, name, covers);
      return failingCheckers(seed, name, [name, ...covers]).some((each) => !anyway.includes(each));
    });
    assert.ok(isShown);
  });
}
