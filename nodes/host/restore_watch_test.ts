/**
 * Tests when a node records its run on the disk, and when it warns that a `--restored` name was
 * used before.
 */
import { deepEqual, equal } from "node:assert/strict";
import type { LastRun } from "../storage/storage.ts";
import { RestoreWatch } from "./restore_watch.ts";

const RESTORED = { era: 9, names: ["first", "night"], absent: [] };

/** Returns the watch of a node whose disk is settled, and has been through both restores. */
function watched(restored?: string, lastRun: Partial<LastRun> | null = null) {
  const membership = { restored: RESTORED, timeline: RESTORED.era };
  const recovery = { status: "settled" };
  const node = {
    boot: { restored, condition: "whole", membership: { state: membership } },
    config: { tombstoneGraceMs: 86_400_000 },
    replica: { membership, recovery, restoring: null, diskSuspicion: null, awaitsPeers: false },
    host: { observe: () => {} },
    store: {
      lastRun,
      stats: () => ({ writes: 0 }),
      saveLastRun: () => Promise.resolve(void recordedAt.push(node.uptimeMs)),
    },
    storageFailure: null,
    uptimeMs: 0,
  };
  const recordedAt: number[] = [];
  const watch = new RestoreWatch(node);
  const lookAt = async (...uptimesMs: number[]) => {
    for (node.uptimeMs of uptimesMs) await watch.poll();
    return recordedAt.splice(0);
  };
  return { node, watch, lookAt };
}

Deno.test("restore watch: a record each minute, and more often with a short grace time", async () => {
  deepEqual(await watched().lookAt(0, 59_999, 60_000, 61_000, 120_000), [0, 60_000, 120_000]);
  const { node, lookAt } = watched();
  node.config.tombstoneGraceMs = 8_000;
  deepEqual(await lookAt(0, 1_999, 2_000), [0, 2_000]);
});

Deno.test("restore watch: without all members, a start counts after a write or ten minutes", async () => {
  const [idle, busy] = [watched(), watched()];
  idle.node.replica.awaitsPeers = busy.node.replica.awaitsPeers = true;
  busy.node.store.stats = () => ({ writes: 1 });
  deepEqual(await idle.lookAt(0, 600_000, 600_001), [600_001]);
  deepEqual(await busy.lookAt(0), [0]);
});

Deno.test("restore watch: a disk that is suspect or fails gets no record", async () => {
  const [suspect, failing] = [watched(), watched()];
  suspect.node.replica.diskSuspicion = "it waits for a restore";
  failing.node.storageFailure = "the disk is full";
  deepEqual([await suspect.lookAt(0), await failing.lookAt(0)], [[], []]);
});

Deno.test("restore watch: a stop ends although its record hangs", async () => {
  const { node, watch } = watched();
  let begun = 0;
  node.store.saveLastRun = () => new Promise(() => begun++);
  await watch.close();
  equal(begun, 1);
});

Deno.test("restore watch: a used name warns unless the disk last ran with it", () => {
  const warns = (...start: Parameters<typeof watched>) => watched(...start).watch.warnings.length;
  const run = { timeline: RESTORED.era, restored: "night" };
  equal(warns("night", run), 0);
  equal(warns("night", null), 0, "an older release has run since");
  equal(warns("night", { timeline: 0, restored: null }), 0, "it crashed right after the restore");
  equal(warns("night", { ...run, restored: null }), 1);
  equal(warns("first", run), 1);
  equal(warns("night", { ...run, reusedAtMs: Date.now() }), 1, "a restart does not end it");
  equal(warns("night", { ...run, reusedAtMs: Date.now() - 86_400_000 }), 0, "a day does");
  equal(warns(undefined, { ...run, reusedAtMs: Date.now() }), 0, "and so does dropping the flag");
});
