/** The sandbox does what the solutions of the lab in `docs/teaching.md` say. */
import assert from "node:assert/strict";
import { figuresOf } from "../islands/simulate/sandbox/figures.ts";
import { DURATION_MS } from "../islands/simulate/sandbox/knobs.ts";
import { Sandbox } from "../islands/simulate/sandbox/sandbox.ts";
import { timeMachine } from "../islands/simulate/testing/time_machine.ts";

Deno.test("docs: the lab's four questions on the sandbox have the published answers", async () => {
  const { machine, settled } = timeMachine();
  const sandbox = new Sandbox(machine, true);
  /** The figures at the end of the run. */
  const after = async (act: () => void, atMs = 0) => {
    machine.goTo(atMs * 1_000);
    act();
    await settled();
    const figures = figuresOf(machine.main.value, DURATION_MS * 1_000);
    return Object.fromEntries(figures.map(({ name, text }) => [name, parseFloat(text)]));
  };
  const two = await after(() => sandbox.enter());
  const one = await after(() => sandbox.turn({ r: 1, w: 1 }));
  const three = await after(() => sandbox.turn({ r: 3, w: 3 }));
  assert.deepEqual([one.Stale > 0, two.Stale, three.Stale], [true, 0, 0]);
  assert.ok(one.p99 < two.p99 && two.p99 < three.p99);

  await after(() => sandbox.turn({ r: 2, w: 2 }));
  await after(() => sandbox.split(), 1_000);
  const sloppy = await after(() => sandbox.heal(), 3_000);
  assert.deepEqual([sloppy.Stale > 0, sloppy.Refused, sloppy.Lost], [true, 0, 0]);

  const strict = await after(() => sandbox.turn({ sloppy: false }));
  assert.deepEqual([strict.Stale, strict.Refused > 0], [0, true]);

  await after(() => sandbox.turn({ w: 3 }));
  await after(() => sandbox.startAgain());
  assert.ok((await after(() => sandbox.click("n2"), 1_000)).Refused > 0);
  assert.equal((await after(() => sandbox.turn({ sloppy: true }))).Refused, 0);
});
