import assert from "node:assert/strict";
import { clusterConfig } from "../../lib/dynamo/types/config.ts";
import { SuspicionWatch } from "./suspicions.ts";
import { stoppedClock } from "../../tests/support/stopped_clock.ts";

const INTERVAL_MS = 1;
const AFTERMATH_MS = 12 * INTERVAL_MS;

Deno.test("soak: a suspicion without a cause counts once, and one soon after an act does not", async () => {
  using clock = stoppedClock();
  const down = new Set<string>();
  const nodes = ["a", "b"].map((id) => ({
    id,
    url: "",
    pid: 1,
    data: "",
    state: "running" as const,
    exit: null,
  }));
  const config = clusterConfig({ gossipIntervalMs: INTERVAL_MS });
  const watch = new SuspicionWatch(
    { nodes, config },
    (node) => Promise.resolve(["a", "b"].filter((peer) => down.has(`${node} ${peer}`))),
  );
  await watch.poll();
  assert.equal(watch.count, 0);
  down.add("a b");
  watch.disturb(["b"]);
  await watch.poll();
  assert.equal(watch.count, 0, "an act has just befallen b");
  clock.nowMs += 2 * AFTERMATH_MS;
  await watch.poll();
  await watch.poll();
  assert.equal(watch.count, 1);
  down.clear();
  await watch.poll();
  down.add("a b");
  await watch.poll();
  assert.equal(watch.count, 2, "it was believed up in between");
});
