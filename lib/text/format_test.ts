import assert from "node:assert/strict";
import {
  formatBytes,
  formatClock,
  formatCount,
  formatDuration,
  formatMs,
  formatShare,
  plural,
  shorten,
} from "./format.ts";

Deno.test("numbers have few digits and a unit", () => {
  assert.deepEqual([0.0834, 1.2345, 12.34, 345.6, 12_345].map(formatMs), [
    "83 µs",
    "1.23 ms",
    "12.3 ms",
    "346 ms",
    "12.3 s",
  ]);
  assert.equal(formatMs(0.9999), "1.00 ms");
  assert.equal(formatMs(NaN), "–");
  assert.deepEqual([812, 43_315, 7_444_890].map(formatBytes), ["812 B", "42.3 KiB", "7.1 MiB"]);
  assert.deepEqual([0, 999, 1_234_567.4].map(formatCount), ["0", "999", "1,234,567"]);
  assert.deepEqual([0, 0.0002, 0.2034, 0.9998, 1].map(formatShare), [
    "0.0%",
    "0.02%",
    "20.3%",
    "99.98%",
    "100.0%",
  ]);
  assert.deepEqual([3_999, 61_000, 7_260_000].map(formatDuration), ["3 s", "1 min", "2 h 1 min"]);
  assert.equal(formatClock(42), "00:00:00.042");
  assert.deepEqual([plural(1, "node"), plural(5, "node")], ["1 node", "5 nodes"]);
  assert.equal(shorten("abcdefghijklmnopqrstuvwxyz", 10), "abcdef…xyz");
  assert.equal(shorten("short", 10), "short");
});
