import assert from "node:assert/strict";
import { PROJECT } from "../set_up.ts";
import { PLANTED } from "./bugs.ts";
import { Planting } from "./planting.ts";
import { scenarioOf } from "./proofs.ts";

const RUN_MS_MAX = 120_000;

Deno.test("yardstick: each proof passes without its bug, and fails by its checker with it", async (t) => {
  const planting = await Planting.create(PROJECT, PLANTED);
  try {
    await planting.inProcess(new AbortController().signal, async (simulate) => {
      for (const bug of PLANTED) {
        await t.step(`${bug.name}: ${bug.about}`, async () => {
          const subject = { scenario: scenarioOf(bug) };
          assert.deepEqual((await simulate(subject, null, RUN_MS_MAX))?.checkers, []);
          const found = (await simulate(subject, bug, RUN_MS_MAX))?.checkers;
          assert.ok(found?.includes(bug.checker), `${bug.checker} is not among [${found}]`);
        });
      }
    });
  } finally {
    await planting.remove();
  }
});
