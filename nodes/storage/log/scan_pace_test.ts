import { equal } from "node:assert/strict";
import { ScanPace } from "./scan_pace.ts";

/**
 * Scans 40 pages that take 1 ms each on a fake clock, and returns how many of them waited for a
 * timer.
 */
async function timersAmong(loadsAt) {
  const [{ now }, { setTimeout: real }] = [performance, globalThis];
  let [nowMs, timers] = [0, 0];
  performance.now = () => nowMs;
  globalThis.setTimeout = (act) => (timers++, act());
  try {
    const pace = new ScanPace();
    for (let page = 0; page < 40; page++) {
      await pace.run(loadsAt(page), () => Promise.resolve(nowMs++));
    }
    return timers;
  } finally {
    performance.now = now;
    globalThis.setTimeout = real;
  }
}

Deno.test("scans wait for a timer after each page beside loads, and rarely without them", async () => {
  equal(await timersAmong((page) => page), 39);
  equal(await timersAmong(() => 0), 2);
});
