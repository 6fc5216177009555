/** Tests that the stage behaves as the solutions of the lab in `docs/teaching.md` say. */
import assert from "node:assert/strict";
import { figuresOf } from "../../islands/stage/figures.ts";
import { staged } from "../../islands/stage/testing/time_machine.ts";

/** Runs traffic on the stage with these settings and actions, and returns the counts at its end. */
async function counts(knobs: string, acts = ""): Promise<Record<string, number>> {
  const { machine } = await staged(`?${knobs}&acts=300.add.Ann_2300.traffic${acts}`);
  const figures = figuresOf(machine.main.value, 10_300_000);
  return Object.fromEntries(figures.map(({ name, text }) => [name, parseFloat(text)]));
}

Deno.test("docs: the lab's four questions on the stage have the published answers", async () => {
  const one = await counts("r=1&w=1");
  const two = await counts("");
  const three = await counts("r=3&w=3");
  assert.deepEqual([one.Stale > 0, two.Stale, three.Stale], [true, 0, 0]);
  assert.ok(one.p99 < two.p99 && two.p99 < three.p99);

  const split = "_3200.split_5200.heal";
  const sloppy = await counts("", split);
  assert.deepEqual([sloppy.Stale > 0, sloppy.Lost], [true, 0]);
  const strict = await counts("sloppy=false", split);
  assert.deepEqual([strict.Stale, strict.Errors > 3 * sloppy.Errors], [0, true]);

  assert.ok((await counts("w=3&sloppy=false", "_3200.crash.n2")).Errors > 10);
  assert.ok((await counts("w=3", "_3200.crash.n2")).Errors <= 2, "only what was under way");
});
