import assert from "node:assert/strict";
import type { RequestOutcome } from "../../../../../lib/experiments/workload/tally.ts";
import { dashboardFixture } from "../../../../../tests/dashboard/dashboard_fixture.ts";
import { until } from "../../../../../tests/support/until.ts";

async function ended(ask: (path: string) => Promise<Response>, path: string) {
  const run = async () => await (await ask(path)).json();
  await until("the load has ended", async () => (await run()).state !== "running");
  return await run();
}

Deno.test("a load runs to its end and keeps its result", async () => {
  const outcomes: RequestOutcome[] = ["ok", "ok", "failed", "indeterminate"];
  let sent = 0;
  const { post, ask } = dashboardFixture({
    loadSender: () => () => Promise.resolve(outcomes[sent++ % 4] as RequestOutcome),
  });
  await post("/api/clusters", { name: "a" });
  const started = await post("/api/clusters/a/load", { operation: "put", count: 200 });
  assert.equal(started.status, 202);
  assert.equal(started.headers.get("Location"), "/api/clusters/a/load/1");
  assert.equal((await started.json()).plan.concurrency, 10);
  const run = await ended(ask, "/api/clusters/a/load/1");
  assert.equal(run.state, "done");
  assert.equal(run.done, 200);
  assert.equal(run.failed, 100);
  assert.equal(run.result.ok, 100);
  const counted = run.result.histogram.reduce(
    (sum: number, bin: { count: number }) => sum + bin.count,
    0,
  );
  assert.equal(counted, 100);
  const list = await (await ask("/api/clusters/a/load")).json();
  assert.equal(list.runs.length, 1);
  assert.equal((await ask("/api/clusters/a/load", { method: "DELETE" })).status, 204);
  assert.deepEqual((await (await ask("/api/clusters/a/load")).json()).runs, []);
});

Deno.test("one load runs at a time, and a stopped load keeps its measurements", async () => {
  const gate = Promise.withResolvers<RequestOutcome>();
  let sent = 0;
  const { post, ask } = dashboardFixture({
    loadSender: () => () => ++sent <= 20 ? Promise.resolve("ok") : gate.promise,
  });
  await post("/api/clusters", { name: "a" });
  await post("/api/clusters/a/load", { operation: "get", count: 1_000, concurrency: 4 });
  const second = await post("/api/clusters/a/load", { operation: "get" });
  assert.equal(second.status, 409);
  assert.match((await second.json()).detail, /Load 1 is running/);
  const stopping = post("/api/clusters/a/load/1/stop");
  gate.resolve("ok");
  const stopped = await (await stopping).json();
  assert.equal(stopped.state, "stopped");
  assert.ok(stopped.result.attempted >= 4 && stopped.result.attempted < 1_000);
  assert.equal((await (await ask("/api/clusters/a/load/1")).json()).state, "stopped");
});

Deno.test("a load that is invalid or does not fit the cluster is refused", async () => {
  const { post, ask } = dashboardFixture();
  await post("/api/clusters", { name: "a" });
  const cases: [unknown, RegExp][] = [
    [{}, /operation must be one of get, put: it is missing/],
    [{ operation: "put", w: 4 }, /w must be a whole number from 1 to N = 3: it is 4/],
    [{ operation: "put", to: "n9" }, /to must be one of any, partition-aware, n1/],
    [{ operation: "put", count: 1e9 }, /count must be a whole number from 1 to 1000000/],
    [{ operation: "put", keys: "odd" }, /keys must be one of uniform, hot-set, zipfian, latest/],
    [{ workload: "E" }, /workload must be one of A, B, C, D, F, puts, gets: it is "E"/],
    [{ workload: "A", operation: "put" }, /operation must be left out beside workload A/],
    [{ workload: "C", thresholds: ["put.p99<5"] }, /'put.p99<5' needs put/],
    [{ workload: "C", thresholds: ["fast"] }, /a threshold must be a figure/],
  ];
  for (const [body, expected] of cases) {
    const response = await post("/api/clusters/a/load", body);
    assert.equal(response.status, 400);
    assert.match((await response.json()).detail, expected);
  }
  assert.equal((await ask("/api/clusters/a/load/7")).status, 404);
  assert.equal((await ask("/api/clusters/a/load/x")).status, 400);
});

Deno.test("an exception in the sender fails the load, not the dashboard", async () => {
  const { post, ask, errors } = dashboardFixture({
    loadSender: () => () => Promise.reject(new Error("no route")),
  });
  await post("/api/clusters", { name: "a" });
  await post("/api/clusters/a/load", { operation: "get" });
  const run = await ended(ask, "/api/clusters/a/load/1");
  assert.equal(run.state, "failed");
  assert.match(run.failure, /no route/);
  assert.deepEqual(errors, []);
});

Deno.test("a YCSB mix has figures of both operations, over time, errors by kind and thresholds", async () => {
  let sent = 0;
  const { post, ask } = dashboardFixture({
    loadSender: () => (operation) => {
      sent++;
      if (operation === "get" || sent <= 20) return Promise.resolve("ok");
      return Promise.resolve({ outcome: "failed", code: "overloaded", message: "too much" });
    },
  });
  await post("/api/clusters", { name: "a" });
  const started = await post("/api/clusters/a/load", {
    workload: "A",
    count: 300,
    keyCount: 20,
    name: "evening",
    thresholds: ["get.errors<1", "errors<1%"],
  });
  assert.equal((await started.json()).plan.keys, "scrambled-zipfian");
  const run = await ended(ask, "/api/clusters/a/load/1");
  assert.equal(sent, 340, "each key is written and read back, then the load is measured");
  const { operations, errors, points, thresholds } = run.findings;
  assert.equal(run.name, "evening");
  assert.equal(run.done, 300);
  assert.equal(run.result.ok, operations[0].ok);
  assert.deepEqual(errors, [{ code: "overloaded", count: run.failed, example: "too much" }]);
  assert.equal(points[0].errors[0].count, run.failed);
  assert.deepEqual(thresholds.map(({ passed }: { passed: boolean }) => passed), [true, false]);
});

Deno.test("loads are named, kept, exported and deleted", async () => {
  const { post, ask } = dashboardFixture();
  await post("/api/clusters", { name: "a" });
  const put = (run: number, body: unknown) =>
    ask(`/api/clusters/a/load/${run}`, {
      method: "PUT",
      headers: { "Content-Type": "application/json" },
      body: JSON.stringify(body),
    });
  for (const run of [1, 2, 3]) {
    await post("/api/clusters/a/load", { operation: "get", count: 5, r: 1 });
    await ended(ask, `/api/clusters/a/load/${run}`);
  }
  const changed = await (await put(1, { name: "<first>", kept: true })).json();
  assert.deepEqual([changed.name, changed.kept], ["<first>", true]);
  assert.equal((await put(1, { name: "" })).status, 400);

  const { runs } = await (await ask("/api/clusters/a/load")).json();
  assert.deepEqual(
    runs.map((run: { findings: { points: unknown[] } }) => run.findings.points.length > 0),
    [false, false, true],
    "only the newest has its points in a list",
  );

  const file = (name: string) => ask(`/api/clusters/a/load/1/files/${name}`);
  const html = await file("report.html");
  assert.match(html.headers.get("Content-Security-Policy") ?? "", /style-src 'sha256-/);
  assert.match(
    await html.text(),
    /<h1>&lt;first&gt;<\/h1>[^]*load http.*\/clusters\/a --workload gets/,
  );
  const json = await file("result.json");
  assert.match(json.headers.get("Content-Disposition") ?? "", /attachment; filename="a-load-1-/);
  assert.equal((await json.json()).all.ok, 5);
  assert.match(await (await file("seconds.csv")).text(), /^atSeconds,seconds,get ok/);
  assert.equal((await file("x.csv")).status, 404);

  assert.equal((await ask("/api/clusters/a/load/2", { method: "DELETE" })).status, 204);
  assert.equal((await ask("/api/clusters/a/load", { method: "DELETE" })).status, 204);
  const left = (await (await ask("/api/clusters/a/load")).json()).runs;
  assert.deepEqual(left.map(({ run }: { run: number }) => run), [1]);
});

Deno.test("a load and its report name the cluster, with the quorums that the requests had", async () => {
  const { post, ask } = dashboardFixture({ loadSender: () => () => Promise.resolve("ok") });
  await post("/api/clusters", { name: "a", nodes: 4, n: 3, r: 1, w: 2, latency: "5" });
  await post("/api/clusters/a/load", { operation: "put", count: 10, w: 3 });
  const { cluster } = await ended(ask, "/api/clusters/a/load/1");
  const expected = { id: "a", nodes: 4, n: 3, r: 1, w: 3, latency: "5", loss: 0, faults: [] };
  assert.deepEqual(cluster, expected);
  const report = await (await ask("/api/clusters/a/load/1/files/report.html")).text();
  assert.match(report, /4 nodes, N=3, R=1, W=3, injected latency 5 \(ms\)/);
});
