import assert from "node:assert/strict";
import { dashboardFixture } from "../../../tests/dashboard/dashboard_fixture.ts";
import { until } from "../../../tests/support/until.ts";
import { prepare } from "../../../lib/experiments/catalogue/catalogue.ts";
import { runPoint } from "../../../lib/experiments/runner.ts";
import { RunStore } from "../../../server/runs/run_store.ts";
import { StorageError } from "../../../nodes/storage/storage.ts";
import type { RunView } from "../../../contract/run_api.ts";
import type { RunRecord } from "../../../server/runs/run_record.ts";

/** A small experiment with four points, each of which takes about a millisecond. */
const SMALL = {
  experiment: "load-balance",
  set: { strategies: "equal-partitions", tokens: [2, 4, 8, 16], rings: 1, nodes: 5 },
};

type Fixture = ReturnType<typeof dashboardFixture>;

async function started(fixture: Fixture, body: unknown = SMALL): Promise<RunView> {
  const answer = await fixture.post("/api/runs", body);
  assert.equal(answer.status, 202);
  const run = await answer.json() as RunView;
  assert.equal(answer.headers.get("Location"), `/api/runs/${run.id}`);
  return run;
}

/** Reads the event stream, which ends when the run does. */
async function ended({ ask }: Fixture, id: string): Promise<RunView> {
  const text = await (await ask(`/api/runs/${id}/events`)).text();
  const last = text.trimEnd().split("\n\n").at(-1) ?? "";
  return JSON.parse(last.slice(last.indexOf("{")));
}

async function json(answer: Promise<Response>, status = 200) {
  const response = await answer;
  assert.equal(response.status, status);
  return await response.json();
}

Deno.test("a run is queued, computed, and has the rows of the same run elsewhere", async () => {
  await using fixture = dashboardFixture();
  const { id } = await started(fixture);
  const run = await ended(fixture, id);
  assert.equal(run.state, "done");
  assert.deepEqual(run.progress, { done: 4, total: 4, leftMs: 0 });
  assert.deepEqual(run.set, {
    strategies: "equal-partitions",
    tokens: "2,4,8,16",
    rings: "1",
    nodes: "5",
  });
  assert.deepEqual(await json(fixture.ask(run.links.self as string)), run);

  const prepared = prepare("load-balance", "model", run.set);
  const { signal } = new AbortController();
  const points = await Promise.all([0, 1, 2, 3].map((i) => runPoint(prepared, i, "1", signal)));
  const result = await json(fixture.ask(run.links.result as string));
  assert.deepEqual(result.rows, points.flatMap(({ rows }) => rows));
  const csv = await (await fixture.ask(run.links.rows as string)).text();
  assert.equal(csv.trimEnd().split("\r\n").length, 5);
  const report = await fixture.ask(run.links.report as string);
  assert.match(report.headers.get("Content-Security-Policy") ?? "", /style-src 'sha256-/);
  assert.match(await report.text(), /<svg/);
  const missing = await json(fixture.ask(`/api/runs/${id}/files/nothing.svg`), 404);
  assert.match(missing.detail, /it has result\.json, rows\.csv, efficiency\.svg, report\.html/);
  assert.deepEqual(fixture.errors, []);
});

Deno.test("a run is stopped, keeps its points, and computes only the others when it is resumed", async () => {
  await using fixture = dashboardFixture();
  fixture.points.pauseAfter = 2;
  const { id } = await started(fixture);
  await fixture.points.paused();
  const queued = await started(fixture);
  assert.equal(queued.state, "queued");
  // The report grows with the run.
  const part = await json(fixture.ask(`/api/runs/${id}/report`));
  assert.deepEqual(part.points, { done: 2, total: 4 });

  assert.equal((await json(fixture.post(`/api/runs/${queued.id}/stop`))).state, "stopped");
  const stopped = await json(fixture.post(`/api/runs/${id}/stop`));
  assert.equal(stopped.state, "stopped");
  assert.deepEqual([stopped.progress.done, stopped.checks], [2, []]);

  fixture.points.pauseAfter = null;
  await json(fixture.post(`/api/runs/${id}/resume`));
  assert.equal((await ended(fixture, id)).state, "done");
  assert.deepEqual(fixture.points.orders, [[], [0, 1]]);
  const again = await json(fixture.post(`/api/runs/${id}/resume`), 409);
  assert.match(again.detail, /Run 1 is done/);

  const removal = await fixture.ask(`/api/runs/${id}`, { method: "DELETE" });
  assert.equal(removal.status, 204);
  assert.match((await json(fixture.ask(`/api/runs/${id}`), 404)).detail, /There is no run '1'/);
  assert.deepEqual((await json(fixture.ask("/api/runs"))).runs.length, 1);
});

Deno.test("invalid runs are refused with the field, and nothing starts", async () => {
  await using fixture = dashboardFixture();
  const tries: [unknown, string, RegExp][] = [
    [{ experiment: "table-2" }, "experiment", /unknown experiment 'table-2': there are table-1/],
    [{ ...SMALL, engine: "live" }, "engine", /no engine 'live': it has model/],
    [{ ...SMALL, engine: "magic" }, "engine", /must be one of model, simulated, live/],
    [{ ...SMALL, set: { nodes: 999 } }, "set.nodes", /from 1 to 200: it is '999'/],
    [{ ...SMALL, set: { nodes: 2, n: 3 } }, "set.n", /must be at most nodes, 2: it is 3/],
    [{ ...SMALL, set: { colour: "red" } }, "set.colour", /unknown parameter 'colour'/],
    [{ ...SMALL, sead: 1 }, "sead", /there is no field 'sead'/],
    [{}, "experiment", /missing/],
  ];
  for (const [body, field, message] of tries) {
    for (const query of ["", "?plan=true"]) {
      const problem = await json(fixture.post(`/api/runs${query}`, body), 400);
      assert.equal(problem.errors[0].field, field, problem.detail);
      assert.match(problem.errors[0].message, message);
    }
  }
  // The error names all invalid fields at once.
  const both = { experiment: "load-balance", set: { nodes: "x", rings: "0" } };
  const problem = await json(fixture.post("/api/runs", both), 400);
  assert.deepEqual(problem.errors.map(({ field }: { field: string }) => field), [
    "set.nodes",
    "set.rings",
  ]);
  assert.deepEqual((await json(fixture.ask("/api/runs"))).runs, []);
});

Deno.test("an experiment as data is run, shown on its page, and can be downloaded", async () => {
  await using fixture = dashboardFixture();
  const own = {
    question: "Is every operation served?",
    workload: { operations: 40 },
    vary: { quorums: ["3/1/1", "3/2/2"] },
  };
  const { id } = await started(fixture, { experiment: own });
  const run = await ended(fixture, id);
  assert.deepEqual([run.state, run.experiment, run.failure], ["done", "own", null]);
  assert.match(run.command, /experiment run own\.json/);
  const page = await (await fixture.ask(`/runs/${id}`)).text();
  assert.match(page, /Is every operation served\?/);
  assert.deepEqual(await json(fixture.ask(`/api/runs/${id}/files/experiment.json`)), own);
  const form = await (await fixture.ask(run.links.experiment)).text();
  assert.match(form, /Is every operation served\?/);

  const wrong = { experiment: { ...own, faults: [{ kind: "flood", atMs: 0 }] } };
  const problem = await json(fixture.post("/api/runs", wrong), 400);
  assert.equal(problem.errors[0].field, "experiment.faults[0].kind");
  // The form without scripts keeps what was typed.
  const shown = await fixture.submit("/experiments/own", { text: '{ "question": }' });
  assert.equal(shown.status, 400);
  assert.match(await shown.text(), /\{ (&quot;|")question.*invalid at line 1/s);
  const dense = await fixture.submit("/experiments/own", { text: `[${"{},".repeat(200_000)}{}]` });
  const refusal = await dense.text();
  assert.match(refusal, /the text has more lists, objects, fields and values/);
  assert.deepEqual([dense.status, refusal.includes("{},{}")], [400, false], "it is not sent back");
  const fields = Object.fromEntries(Array.from({ length: 10_001 }, (_, i) => [i, ""]));
  assert.equal((await fixture.submit("/experiments/own", fields)).status, 413);
  assert.deepEqual(fixture.errors, []);
});

Deno.test("a plan says what a run would do and starts nothing", async () => {
  await using fixture = dashboardFixture();
  const outlook = await json(fixture.post("/api/runs?plan=true", SMALL));
  assert.equal(outlook.points, 4);
  assert.ok(outlook.estimateMs > 0);
  assert.match(outlook.command, /^deno task experiment run load-balance --engine model --seed 1 /);
  assert.deepEqual((await json(fixture.ask("/api/runs"))).runs, []);
});

Deno.test("a question's plan tells its memory, and one that cannot fit is not queued", async () => {
  await using fixture = dashboardFixture();
  const ofNodes = (nodes) => ({
    experiment: {
      question: "q",
      nodes,
      config: { gossipIntervalMs: 1_000 },
      workload: { rate: 1 },
    },
  });
  const { estimateBytes, warning } = await json(
    fixture.post("/api/runs?plan=true", ofNodes(2_500)),
  );
  assert.ok(estimateBytes > 1e10);
  assert.match(warning, /may crash.* 2,500 gossiping nodes/);
  for (const path of ["/api/runs?plan=true", "/api/runs"]) {
    assert.match((await json(fixture.post(path, ofNodes(10_000)), 400)).detail, /needs at least/);
  }
  assert.deepEqual((await json(fixture.ask("/api/runs"))).runs, []);
});

Deno.test("runs are found again after a restart; one that was running is stopped and can go on", async () => {
  const directory = await Deno.makeTempDir();
  try {
    const open = () => RunStore.open<RunRecord>(directory);
    const first = await open();
    const before = dashboardFixture({ store: first });
    const done = await ended(before, (await started(before)).id);
    before.points.pauseAfter = 1;
    const { id } = await started(before);
    await before.points.paused();
    await until("the point is stored", async () => (await first.readAll(2, "point/")).length === 1);
    await assert.rejects(open(), /has .* open/);
    // Close the store without stopping the run, as if the dashboard had been killed.
    first.close();

    const second = await open();
    const after = dashboardFixture({ store: second });
    assert.deepEqual(await json(after.ask(`/api/runs/${done.id}`)), done);
    const found = await json(after.ask(`/api/runs/${id}`));
    assert.deepEqual([found.state, found.progress.done], ["stopped", 1]);
    assert.deepEqual((await json(after.ask(`/api/runs/${id}/report`))).points.done, 1);
    await json(after.post(`/api/runs/${id}/resume`));
    assert.equal((await ended(after, id)).state, "done");
    const next = await started(after);
    assert.equal(next.id, "3");
    await ended(after, next.id);
    second.close();
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
});

Deno.test("a full disk refuses new runs and loses no point of a running one", async () => {
  const store = await RunStore.open<RunRecord>(null);
  await using fixture = dashboardFixture({ store });
  const full = () => Promise.reject(new StorageError("full", "The disk is full: No space left"));
  const { write, save } = store;
  fixture.points.pauseAfter = 2;
  const { id } = await started(fixture);
  await fixture.points.paused();
  await json(fixture.post(`/api/runs/${id}/stop`));

  store.write = full;
  fixture.points.pauseAfter = null;
  await json(fixture.post(`/api/runs/${id}/resume`));
  const failed = await ended(fixture, id);
  assert.deepEqual([failed.state, failed.failure], ["failed", "The disk is full: No space left"]);
  assert.ok(failed.progress.done >= 3, "the new point is kept in memory");

  store.save = full;
  const refused = await json(fixture.post("/api/runs", SMALL), 507);
  assert.match(refused.detail, /The disk is full/);
  assert.equal((await json(fixture.ask("/api/runs"))).runs.length, 1);

  Object.assign(store, { write, save });
  await json(fixture.post(`/api/runs/${id}/resume`));
  assert.equal((await ended(fixture, id)).state, "done");
});

Deno.test("a stopped run of an earlier release goes on unchecked, but not in another grid", async () => {
  const store = await RunStore.open<RunRecord>(null);
  const before = dashboardFixture({ store });
  before.points.pauseAfter = 1;
  const { id } = await started(before);
  await before.points.paused();
  await json(before.post(`/api/runs/${id}/stop`));
  const [{ version: _, ...record }] = await store.list();
  const resumed = async (total: number) => {
    await store.save({ ...record, points: { done: 1, total } });
    const after = dashboardFixture({ store });
    await json(after.post(`/api/runs/${id}/resume`));
    return [await ended(after, id), await json(after.ask(`/api/runs/${id}/report`))];
  };
  const [refused, kept] = await resumed(3);
  assert.match(refused.failure, /^0\.2\.0 or earlier began this run with a grid of 3 points/);
  assert.equal(kept.points.done, 1);
  const [run, report] = await resumed(4);
  assert.deepEqual([run.state, run.checks], ["done", []]);
  assert.match(report.answer, /begun by release 0\.2\.0 or earlier/);
  store.close();
});
