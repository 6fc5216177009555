import assert from "node:assert/strict";
import { workBetween } from "../../lib/experiments/figures/work.ts";
import { LiveWork } from "./live_work.ts";

Deno.test("a node's work adds up over its processes, and stays while it is silent", async () => {
  const statusOf = (pid, count) => ({
    id: "n1",
    pid,
    uptimeMs: count,
    work: { steps: 2 * count, messages: count },
    counters: { hintsStored: count },
    traffic: {
      "replica.put": { sentBytes: 90 * count, receivedBytes: 10 * count },
      "replica.put/handoff": { sentBytes: count, receivedBytes: 0 },
    },
  });
  const statuses = [statusOf(1, 1), statusOf(1, 8), null, statusOf(2, 3)];
  const view = {
    running: ["n1"],
    status: () => statuses.shift() ?? Promise.reject(new Error("down")),
  };
  const work = new LiveWork(view, ["n1", "n2"], () => 4 - statuses.length);
  work.stop();
  while (statuses.length > 0) await work.read();
  assert.deepEqual(workBetween(work.readings, 0, Infinity), {
    busyUs: [],
    messages: 10,
    bytes: 1_010,
    repairBytes: 10,
    hints: 10,
    steps: [20, 0],
  });
});
