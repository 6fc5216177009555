import assert from "node:assert/strict";
import { readParameters } from "../../config/parameters.ts";
import { numberIn, type Row } from "../experiment.ts";
import { runPoint } from "../runner.ts";
import { LOAD_IMBALANCE } from "./load_imbalance.ts";

async function run(given: Readonly<Record<string, string>>) {
  const small = { patterns: "uniform", nodes: "12", peakRequests: "300" };
  const prepared = LOAD_IMBALANCE.prepare("simulated", { ...small, ...given });
  const { rows, series = {} } = await runPoint(prepared, 0, "1", new AbortController().signal);
  const failed = (some: readonly Row[] = rows) =>
    prepared.checks(some, series).filter(({ passed }) => !passed).map(({ name }) => name);
  return { rows, failed, high: (column: string) => numberIn(rows[1], column) };
}

Deno.test("load-imbalance: an uneven ring is out of balance at high load too", async () => {
  const even = await run({});
  assert.equal(even.high("ring"), 0);
  const uneven = await run({ partitioning: "random-tokens", tokens: "1" });
  assert.ok(uneven.high("ring") >= 50);
  assert.ok(uneven.high("imbalance") > 3 * even.high("imbalance"));
  assert.deepEqual(uneven.failed(), []);
  // The ring is uneven, so the check must fail if it is given the closed form of an even ring.
  const asIfEven = uneven.rows.map((row) => ({ ...row, ringAndChance: row.chance ?? null }));
  assert.match(uneven.failed(asIfEven).join(), /closed form/);
});

Deno.test("load-imbalance: with one partition, N nodes have all load and the others none", async () => {
  const { high, failed } = await run({
    partitioning: "random-tokens-equal-partitions",
    partitions: "1",
  });
  assert.deepEqual(["imbalance", "ring", "ringAndChance"].map(high), [100, 100, 100]);
  assert.deepEqual(failed(), []);
  await assert.rejects(run({ partitions: "11" }), /'nodes' must be at most partitions, 11/);
});

Deno.test("load-imbalance: points that were stored without the ring's columns are checked", async () => {
  const { rows, failed } = await run({});
  assert.deepEqual(failed(rows.map(({ ring: _ring, ringAndChance: _both, ...row }) => row)), []);
});

Deno.test("load-imbalance: the report says when a run has the fitted parameters", () => {
  const title = (given: Readonly<Record<string, string>>) =>
    LOAD_IMBALANCE.summary?.([], readParameters(LOAD_IMBALANCE.parameters, given))[0]?.title ?? "";
  const fitted = { partitioning: "random-tokens", tokens: "40", activeKeys: "12000" };
  assert.match(title(fitted), /fitted/);
  assert.doesNotMatch(title({ ...fitted, partitioning: "equal-partitions" }), /fitted/);
  assert.doesNotMatch(title({}), /fitted/);
});
