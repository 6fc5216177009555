/**
 * Tests that the figures of the experiments in the chapter "What the paper leaves open" mean what
 * their columns say.
 */
import assert from "node:assert/strict";
import { numberIn, type Row } from "../experiment.ts";
import { runPoint } from "../runner.ts";
import { prepare } from "./catalogue.ts";

async function firstRow(name: string, given: Record<string, string>): Promise<Row | undefined> {
  const { signal } = new AbortController();
  const { rows } = await runPoint(prepare(name, "simulated", given), 0, "1", signal);
  return rows[0];
}

Deno.test("early-reaping: the clock drops tombstones however long the node was down", async () => {
  const small = { keys: "30", graceMs: "40000" };
  const early = await firstRow("early-reaping", { ...small, downFor: "0.5" });
  assert.deepEqual([early?.rule, early?.cameBack, early?.tombstonesLeft], ["by-the-clock", 0, 0]);
  // This node is back within the grace time, but too late to fetch the tombstones.
  const late = await firstRow("early-reaping", { ...small, downFor: "0.9999" });
  assert.ok(numberIn(late, "cameBack") > 0);
});

Deno.test("partition-trials: clients that wait for the lock make no extra adds", async () => {
  const given = { trials: "lww-quorum-mutex", adds: "20", runs: "1", thinkMs: "0" };
  const row = await firstRow("partition-trials", given);
  assert.equal(numberIn(row, "acknowledged") + numberIn(row, "unacknowledged"), 20);
});

Deno.test("failure-detection: the mistakes left at a high phi follow unanswered calls", async () => {
  const small = { intervalsMs: "500", calmMs: "30000", freezes: "1", nodes: "5", loss: "0.3" };
  const low = await firstRow("failure-detection", { ...small, thresholds: "0.5" });
  assert.ok(numberIn(low, "callMistakesPerHour") < numberIn(low, "mistakesPerHour"));
  const high = await firstRow("failure-detection", { ...small, thresholds: "50" });
  assert.ok(numberIn(high, "mistakesPerHour") > 0);
  assert.equal(high?.callMistakesPerHour, high?.mistakesPerHour);
});
