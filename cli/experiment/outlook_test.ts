import assert from "node:assert/strict";
import { preparePlan } from "../../lib/experiments/prepare.ts";
import { outlookOf } from "./outlook.ts";

function told(fields, engine = "simulated") {
  const definition = JSON.stringify({ question: "q", ...fields });
  return outlookOf(preparePlan({ experiment: "own", definition, engine, given: {} }), [0], 2)
    .join("\n");
}

Deno.test("outlook: only a large question tells its time and memory", () => {
  assert.equal(told({}), "");
  const long = { workload: { operations: 500_000 }, runs: 6 };
  assert.match(told(long), /^estimate: about \d min.* and \d+ MiB of memory, on 2 cores$/);
  assert.match(told(long, "live"), /^estimate: about .* on real processes$/);
});

Deno.test("outlook: what is only likely to exhaust the heap gets a warning, and one core", () => {
  const workload = { operations: 10_000_000, keys: 1_000_000, valueBytes: 1_000_000 };
  assert.match(told({ workload, runs: 2 }), /on 1 core\nwarning: .* values of 977 KiB may exhaust/);
  assert.throws(() => told({ workload: { ...workload, preload: true } }), /needs at least/);
});
