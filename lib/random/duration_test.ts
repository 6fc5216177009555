import assert from "node:assert/strict";
import { pbsState, questionOf } from "../../islands/pbs/pbs_model.ts";
import { launchBodyOf } from "../../contract/forms/launch_fields.ts";
import { decimal, decimals, readParameters } from "../config/parameters.ts";
import { durationMs } from "./duration.ts";
import { parseLegs } from "./latency.ts";

Deno.test("a duration has any unit, or is in ms", () => {
  for (const text of ["4.07", " 4.07 ms ", "4.07MS", "4070us", "4070 µs", "0.00407 seconds"]) {
    assert.equal(durationMs(text), 4.07, text);
  }
  assert.equal(durationMs("1.5 min"), 90_000);
  for (const text of ["", "ms", "10 kg", "1,5", "1 2"]) assert.equal(durationMs(text), NaN, text);
});

Deno.test("the times in a latency spec take units", () => {
  assert.equal(parseLegs("10 ms").spec, parseLegs("10").spec);
  assert.equal(
    parseLegs("W=uniform(500us, 2 s);A,R,S=pareto(1ms,2);remote=75 ms").spec,
    parseLegs("W=uniform(0.5,2000);A,R,S=pareto(1,2);remote=75").spec,
  );
  assert.throws(() => parseLegs("10 kg"), /found 'kg'/);
  assert.throws(() => parseLegs("25 h"), /must be from 0 to 86400000 ms/);
});

Deno.test("fields in ms take units, and other fields do not", () => {
  const ask = (query: string) => questionOf(pbsState(new URLSearchParams(query)).values);
  assert.partialDeepStrictEqual(ask("after=2 s"), { question: { target: { afterMs: 2_000 } } });
  assert.ok("errors" in ask("n=3 ms"));
  assert.partialDeepStrictEqual(launchBodyOf({ timeoutMs: "3 s", n: "3 s" }), {
    timeoutMs: 3_000,
    n: "3 s",
  });
  const bounds = { about: "", least: 0, most: 1e6 };
  const parameters = {
    timesMs: decimals({ ...bounds, default: [1] }),
    share: decimal({ ...bounds, default: 1 }),
  };
  assert.deepEqual(readParameters(parameters, { timesMs: "10 ms, 1s" }).timesMs, [10, 1_000]);
  assert.throws(() => readParameters(parameters, { share: "1 ms" }), /it is '1 ms'/);
});

Deno.test("a bare number has the unit of its field", () => {
  assert.deepEqual(["2", "10 ms", "2 min"].map((text) => durationMs(text, "s")), [2e3, 10, 120e3]);
});
