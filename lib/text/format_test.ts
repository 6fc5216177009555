import assert from "node:assert/strict";
import {
  formatAbout,
  formatBytes,
  formatClock,
  formatCount,
  formatDuration,
  formatMs,
  formatSeconds,
  formatShare,
  formatSpan,
  listed,
  plural,
  shorten,
  wordFor,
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
  assert.equal(shorten("abcdefghijklmnopqrstuvwxyz", 10), "abcdef…xyz");
  assert.equal(shorten("short", 10), "short");
});

Deno.test("a time is rounded as its purpose asks", () => {
  assert.deepEqual([440, 75_000].map(formatSeconds), ["0.4 s", "75.0 s"]);
  assert.equal(
    [0, 0.1, 12.5, 1_500, 60_000, 130_000, 300_000].map(formatSpan).join(", "),
    "0 ms, 100 µs, 12.5 ms, 1.5 s, 60 s, 130 s, 5 min",
  );
  assert.equal(
    [0, 1_001, 59_001, 220_000, 3_599_000, 7_500_000].map(formatAbout).join(", "),
    "1 s, 2 s, 1 min, 4 min, 1 h 0 min, 2 h 5 min",
  );
});

Deno.test("words agree with their count", () => {
  assert.equal([0, 1, 1_200].map((n) => plural(n, "key")).join("; "), "0 keys; 1 key; 1,200 keys");
  assert.equal(plural(2, "reply", "replies"), "2 replies");
  assert.deepEqual([1, 2].map((n) => wordFor(n, "is", "are")), ["is", "are"]);
  assert.deepEqual([[], ["a"], ["a", "b", "c"]].map(listed), ["", "a", "a, b and c"]);
});
