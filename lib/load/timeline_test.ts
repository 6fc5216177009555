import assert from "node:assert/strict";
import { POINTS_MAX, Timeline } from "./timeline.ts";

Deno.test("timeline: a point for each second, also for those in which nothing ended", () => {
  const timeline = new Timeline(["get", "put"]);
  timeline.succeeded("get", 4, 100);
  timeline.succeeded("get", 4, 900);
  timeline.failed("timed-out", 950);
  timeline.succeeded("put", 8, 2_100);
  assert.deepEqual(timeline.pointsUntil(2_200, false).map((point) => point.atSeconds), [0, 1]);
  const [first, second, last, ...more] = timeline.pointsUntil(2_250, true);
  assert.deepEqual(more, []);
  assert.deepEqual(first?.operations, [
    { operation: "get", ok: 2, p50Ms: 4, p99Ms: 4 },
    { operation: "put", ok: 0, p50Ms: null, p99Ms: null },
  ]);
  assert.deepEqual(first?.errors, [{ code: "timed-out", count: 1 }]);
  assert.deepEqual(second?.operations.map(({ ok }) => ok), [0, 0]);
  assert.deepEqual([last?.atSeconds, last?.seconds, last?.operations[1]?.ok], [2, 0.25, 1]);
});

Deno.test("timeline: a timeout is in the percentiles of its second", () => {
  const timeline = new Timeline(["get"]);
  timeline.succeeded("get", 4, 100);
  timeline.waited("get", 900, 950);
  const [gets] = timeline.pointsUntil(1_000, false)[0]?.operations ?? [];
  assert.deepEqual([gets?.ok, gets?.p99Ms], [1, 900]);
});

Deno.test("timeline: a long load has a bounded number of points, and loses no operation", () => {
  const timeline = new Timeline(["get"]);
  const seconds = 5 * POINTS_MAX + 3;
  for (let i = 0; i < seconds; i++) {
    timeline.succeeded("get", i < 8 ? 1 : 10, i * 1_000 + 500);
    timeline.failed("busy", i * 1_000 + 600);
    timeline.pointsUntil(i * 1_000 + 700, false);
  }
  const points = timeline.pointsUntil(seconds * 1_000, true);
  assert.ok(points.length <= POINTS_MAX && points.length > POINTS_MAX / 2, `${points.length}`);
  const sum = (of: (point: typeof points[number]) => number) =>
    points.reduce((total, point) => total + of(point), 0);
  assert.equal(sum((point) => point.operations[0]?.ok ?? 0), seconds);
  assert.equal(sum((point) => point.errors[0]?.count ?? 0), seconds);
  assert.equal(sum((point) => point.seconds), seconds);
  assert.deepEqual(points.slice(0, 2).map((point) => point.operations[0]?.p99Ms), [1, 10]);
});
