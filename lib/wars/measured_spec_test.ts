import assert from "node:assert/strict";
import { parseLegs, SPEC_CHARACTERS_MAX } from "../random/latency.ts";
import { SeededRandom } from "../random/seeded.ts";
import { readSamples } from "../readers/latencies/samples.ts";
import { measuredSpec } from "./measured_spec.ts";
import { allQuorums, runWars } from "./wars.ts";

/**
 * Returns a file of latencies for the four legs, with long tails like those measured in production.
 */
function measured(rows: number): string {
  const random = SeededRandom.from("measured");
  const [slow, fast] = [parseLegs("LNKD-DISK").W, parseLegs("LNKD-SSD").W];
  const lines = Array.from(
    { length: rows },
    () => [slow, fast, fast, fast].map((leg) => leg.sample(random)).join(),
  );
  return ["W,A,R,S", ...lines].join("\n");
}

Deno.test("measured spec: predicts what the samples themselves predict", () => {
  const legs = readSamples(measured(20_000), "own").legs;
  const spec = measuredSpec(legs);
  assert.ok(spec.length <= SPEC_CHARACTERS_MAX, `${spec.length} characters`);
  const trials = 200_000;
  const tallyOf = (given: typeof legs) =>
    runWars({ n: 3, coordinator: "proxy", legs: given }, trials, SeededRandom.from(1));
  const [samples, text] = [tallyOf(legs), tallyOf(parseLegs(spec))];
  for (const quorum of allQuorums(3)) {
    for (const t of [0, 1, 10]) {
      const error = samples.pConsistent(quorum, t) - text.pConsistent(quorum, t);
      assert.ok(Math.abs(error) < 0.005, `R=${quorum.r} W=${quorum.w} t=${t}: off by ${error}`);
    }
    for (const p of [0.5, 0.99, 0.999]) {
      const error = text.writeMs(quorum.w, p) / samples.writeMs(quorum.w, p) - 1;
      assert.ok(Math.abs(error) < 0.05, `W=${quorum.w} p=${p}: off by ${error}`);
    }
  }
});

Deno.test("measured spec: one column is a spec for all legs, and equal samples are a constant", () => {
  assert.equal(measuredSpec(readSamples("5\n5\n5\n", "own").legs), "5");
  assert.equal(measuredSpec(readSamples("7", "own").legs), "7");
  const spec = measuredSpec(readSamples("1\n2\n3\n4\n", "own").legs);
  assert.match(spec, /^mix\(0\.06\*uniform\(1,1\.18\)\+/);
  assert.equal(parseLegs(spec).S.shape.kind, "mix");
});
