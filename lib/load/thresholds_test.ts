import assert from "node:assert/strict";
import { LoadTally } from "./load_tally.ts";
import { measuredText } from "./text.ts";
import { checkThreshold, parseThreshold, requireOperations } from "./thresholds.ts";

function tallyOf(latenciesMs: readonly number[], failed = 0, failedMs = 0.1): LoadTally {
  const tally = new LoadTally();
  for (const ms of latenciesMs) tally.count("ok", ms);
  for (let i = 0; i < failed; i++) tally.count(i % 2 === 0 ? "failed" : "indeterminate", failedMs);
  return tally;
}

const TALLIES = new Map(
  [
    ["get", tallyOf([1, 2, 3, 4])],
    ["put", tallyOf([10, 20, 30, 40], 2)],
  ] as const,
);

function check(text: string) {
  const { passed, ...result } = checkThreshold(parseThreshold(text), TALLIES, 2_000);
  return `${passed ? "✓" : "✗"} ${measuredText(result as never)}`;
}

Deno.test("thresholds: each figure, in any unit, of all operations or of one kind", () => {
  const cases = {
    "p50<10ms": "✓ 4 ms",
    "p100 < 0.04s": "✗ 40 ms",
    "p99.9<=40": "✓ 40 ms",
    "get.p50<=2000us": "✓ 2 ms",
    "get.max<4": "✗ 4 ms",
    "put.mean>=25": "✓ 25 ms",
    "errors<3": "✓ 2",
    "errors<20%": "✗ 20%",
    "get.errors<0.1%": "✓ 0%",
    "rate>4": "✗ 4.0/s",
    "put.rate>1.5/s": "✓ 2.0/s",
  };
  for (const [text, expected] of Object.entries(cases)) assert.equal(check(text), expected, text);
});

Deno.test("thresholds: slow errors raise a latency, and quick ones do not lower it", () => {
  const measured = (text: string, failedMs: number) => {
    const tallies = new Map([["get", tallyOf([2, 2], 6, failedMs)]] as const);
    return checkThreshold(parseThreshold(text), tallies, 1_000).measured;
  };
  const texts = ["p50<5", "mean<5", "max<5"];
  assert.deepEqual(texts.map((text) => Math.round(measured(text, 402) ?? 0)), [402, 302, 402]);
  assert.deepEqual(texts.map((text) => measured(text, 0.1)), [2, 2, 2]);
});

Deno.test("thresholds: nothing measured is not a success", () => {
  const none = new Map([["get", tallyOf([], 3)]] as const);
  for (const text of ["p99<50ms", "put.errors<1", "errors<1", "missed<1"]) {
    assert.equal(checkThreshold(parseThreshold(text), none, 1_000).passed, false, text);
  }
});

Deno.test("thresholds: what is not one is refused with what is allowed", () => {
  const wrong = ["", "p99", "p99=50ms", "p101<5", "p99<50%", "errors<5ms", "rate>5%", "x.p99<5"];
  for (const text of wrong) {
    assert.throws(() => parseThreshold(text), /must be a figure, .* such as p99<50ms/, text);
  }
  assert.throws(
    () => requireOperations([parseThreshold("put.p99<5")], ["get", "insert"]),
    /'put.p99<5' needs put, but the workload has only get and insert/,
  );
  assert.throws(() => requireOperations([parseThreshold("missed<1")], ["put"]), /needs reads/);
});
