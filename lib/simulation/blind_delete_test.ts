/** Tests how many owners the read of a delete without a context needs. */
import assert from "node:assert/strict";
import { each, KEYS, play, scenarioOf } from "../../tests/simulator/scripted_run.ts";
import { Run } from "./run.ts";
import { parseScenario } from "./scenario/scenario.ts";
import { stateless } from "./world/fault_hook.ts";

const SLOPPY = { sloppy: true, hintedHandoff: true };
const { ring } = play(scenarioOf(5, SLOPPY, [])).run.simulation;
const OWNERS = KEYS.map((key) => ring.primariesOfKey(key)).find((ids) => !ids.includes("n1"))!;
/** Keys with the same owners. n1 is none of them, so it forwards their requests. */
const FORWARDED = KEYS.filter((key) => ring.primariesOfKey(key).every((id) => OWNERS.includes(id)));

function deleteWhileDown(down: number, options = {}, { node = "n1", act = "delete-blind" } = {}) {
  const faults = OWNERS.slice(0, down)
    .map((id) => ({ kind: "crash", atMs: 1_000, node: id, downMs: 6_000 }));
  const deletes = each(act, 4_000, options, FORWARDED).map((one) => ({ ...one, node }));
  const story = play(scenarioOf(5, SLOPPY, faults, each("put", 100, {}, FORWARDED), deletes));
  assert.deepEqual(story.end().violations, []);
  return story.answers(4_000);
}

Deno.test("a delete without a context needs R owners, at an owner and when it is forwarded", () => {
  for (const node of ["n1", OWNERS[2]]) {
    assert.deepEqual(deleteWhileDown(1, {}, { node }), [0], node);
    assert.deepEqual(deleteWhileDown(2, {}, { node }), ["quorum-not-met"], node);
  }
  assert.deepEqual(deleteWhileDown(1, { r: 3 }), ["quorum-not-met"]);
  assert.deepEqual(deleteWhileDown(2, { r: 1 }), [0]);
});

Deno.test("a delete needs fewer owners if it gives pr or a context", () => {
  assert.deepEqual(deleteWhileDown(2, { pr: 0 }), [0]);
  assert.deepEqual(deleteWhileDown(2, {}, { act: "delete" }), [0]);
});

Deno.test("a forwarded delete without a context names its PR, for a coordinator of 0.7.0", () => {
  const named = new Set<number | undefined>();
  const hook = stateless({
    event: (_world, _machine, event) => {
      if (event.kind === "peer" && event.request.method === "forward") {
        named.add(event.request.request.pr);
      }
      return event;
    },
  });
  const scenario = scenarioOf(5, SLOPPY, [], each("delete-blind", 100, {}, FORWARDED));
  const run = Run.start(parseScenario(scenario), { hook });
  while (run.simulation.now < 500_000) run.step();
  assert.deepEqual([...named], [2]);
});
