import assert from "node:assert/strict";
import { DiskLatency } from "./disk_latency.ts";

const SECOND = 1_000_000;
Deno.test("disk: background work waits while more than 1% of a minute's accesses are slow", () => {
  const disk = new DiskLatency(50_000);
  let id = 0;
  const access = (at: number, tookUs: number) => {
    id += 8;
    disk.onStart(id, at);
    disk.onEnd(id, at + tookUs);
  };
  for (let i = 0; i < 200; i++) access(i * 1_000, 100);
  assert.ok(!disk.isBusy(SECOND));
  for (let i = 0; i < 3; i++) access(SECOND, 60_000);
  assert.ok(disk.isBusy(2 * SECOND));
  assert.ok(!disk.isBusy(5 * SECOND), "it is no longer in use");
  access(5 * SECOND, 100);
  assert.ok(disk.isBusy(5 * SECOND), "it is in use again, and was slow within the last minute");
  access(70 * SECOND, 100);
  assert.ok(!disk.isBusy(70 * SECOND), "after a minute the slow accesses no longer count");
});

Deno.test("disk: one access in eight is timed, and it is slow above the threshold", () => {
  const busyAfter = (quick: number, slowUs: number, id = 8) => {
    const disk = new DiskLatency(50_000);
    const access = (tookUs: number) => {
      disk.onStart(id, 0);
      disk.onEnd(id, tookUs);
    };
    for (let i = 0; i < quick; i++) access(100);
    access(slowUs);
    for (let i = 0; i < 50; i++) disk.onEnd(id, 100); // An end without a start is ignored.
    return disk.isBusy(SECOND);
  };
  assert.deepEqual([busyAfter(98, 50_001), busyAfter(99, 50_001)], [true, false], "1% is allowed");
  assert.deepEqual([busyAfter(0, 50_000), busyAfter(0, 50_001)], [false, true]);
  assert.deepEqual([7, 9, 16].map((id) => busyAfter(0, 50_001, id)), [false, false, true]);
});

Deno.test("disk: it is in use for two seconds after an access, and while one is under way", () => {
  const disk = new DiskLatency(50_000);
  disk.onStart(8, 10 * SECOND);
  disk.onEnd(8, 10 * SECOND + 60_000);
  const busyAt = (second: number) => disk.isBusy(second * SECOND);
  assert.deepEqual([10, 12, 13].map(busyAt), [true, true, false]);
  disk.onStart(16, 13 * SECOND);
  assert.deepEqual([69, 70].map(busyAt), [true, false], "what was slow a minute ago is forgotten");
});
