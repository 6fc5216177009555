import assert from "node:assert/strict";
import { runOf } from "../../../tests/dashboard/page_examples.ts";
import type { LoadRunView } from "../../../contract/api.ts";
import { ClusterApi } from "../cluster_api.ts";
import { LOAD_DEFAULTS, loadBody } from "../../../contract/forms/load_fields.ts";
import { LoadModel } from "./load_model.ts";
import { RUNS_KEPT } from "../../../contract/cluster/load_runs.ts";

function loadOf(answer: (url: string, body: string) => Response, runs: LoadRunView[] = []) {
  const api = new ClusterApi(
    "a",
    (url, init) => Promise.resolve(answer(`${init?.method ?? "GET"} ${url}`, `${init?.body}`)),
  );
  return new LoadModel(api, runs);
}

const running: LoadRunView = {
  ...runOf(1, "put", []),
  state: "running",
  result: null,
  findings: null,
};

Deno.test("load: the list of all runs does not undo what the stream has reported meanwhile", async () => {
  const load = loadOf(() => Response.json({ runs: [running] }), [running]);
  const catchingUp = load.catchUp();
  load.update(runOf(1, "put", [1]));
  await catchingUp;
  assert.equal(load.shown.value?.state, "done");
});

/** Returns a run as the list of all loads has it: without its time series. */
function listed(run: LoadRunView): LoadRunView {
  return { ...run, findings: run.findings && { ...run.findings, points: [] } };
}

Deno.test("a run starts with the form's fields, folds the form, and shows its progress", async () => {
  let sent = "";
  const load = loadOf((_, body) => {
    sent = body;
    return Response.json(running, { status: 202 });
  });
  assert.equal(load.isFormOpen.value, true);
  load.change({ ends: "count", count: 50, workload: "B", w: "3" });
  await load.start();
  assert.deepEqual(JSON.parse(sent), {
    workload: "B",
    count: 50,
    concurrency: 10,
    rampUpSeconds: 0,
    keyCount: 500,
    valueBytes: 100,
    to: "any",
    w: 3,
  });
  assert.equal(load.isFormOpen.value, false);
  assert.equal(load.shown.value?.run, 1);
  load.update({ ...running, done: 20 });
  assert.equal(load.current.value?.done, 20);
  load.update(runOf(1, "put", [1, 2, 3]));
  assert.equal(load.current.value, null);
});

Deno.test("the form's fields become a request: an open loop, thresholds, a name", () => {
  const { concurrency: _, ...body } = loadBody({
    ...LOAD_DEFAULTS,
    loop: "open",
    keys: "latest",
    thresholds: " p99<50ms, ,errors<1 ",
    name: " evening ",
  });
  assert.deepEqual(body, {
    workload: "A",
    seconds: 30,
    ratePerSecond: 200,
    rampUpSeconds: 0,
    keyCount: 500,
    valueBytes: 100,
    to: "any",
    keys: "latest",
    thresholds: ["p99<50ms", "errors<1"],
    name: "evening",
  });
});

Deno.test("a late answer to the start of a run does not overwrite newer reports on it", async () => {
  const load = loadOf(() => {
    load.update(runOf(1, "put", [1]));
    return Response.json(running);
  });
  await load.start();
  assert.equal(load.runs.value[0]?.state, "done");
});

Deno.test("a refusal is shown until the next start, and the form stays open", async () => {
  let refuse = true;
  const problem = { type: "x", title: "Conflict", status: 409, detail: "Load 1 is running" };
  const headers = { "Content-Type": "application/problem+json" };
  const load = loadOf(() =>
    refuse ? Response.json(problem, { status: 409, headers }) : Response.json(running)
  );
  await load.start();
  assert.equal(load.problem.value?.detail, "Load 1 is running");
  assert.equal(load.isFormOpen.value, true);
  refuse = false;
  await load.start();
  assert.equal(load.problem.value, null);
});

Deno.test("an older run is shown, and one beside it, each completed with its points in time", async () => {
  const whole = [runOf(1, "put", [5, 6]), runOf(2, "put", [3]), runOf(3, "get", [1, 2])];
  const asked: string[] = [];
  const load = loadOf((url) => {
    asked.push(url);
    return Response.json(whole[Number(url.at(-1)) - 1]);
  }, [...whole.slice(0, 2).map(listed), whole[2] as LoadRunView]);
  assert.equal(load.shown.value?.run, 3);
  assert.equal(load.compared.peek(), null);
  await load.compare(2);
  await load.show(1);
  assert.equal(load.shown.value?.findings?.points.length, 2);
  assert.equal(load.compared.value?.findings?.points.length, 1);
  await load.show(3);
  assert.deepEqual(asked, ["GET /api/clusters/a/load/2", "GET /api/clusters/a/load/1"]);
  await load.show(2);
  assert.equal(load.compared.value, null, "no run is compared with itself");
});

Deno.test("after a lost connection the server's runs are shown, with the points that are known", () => {
  const [first, second] = [runOf(1, "put", [5, 6]), runOf(2, "get", [1])];
  const load = loadOf(() => Response.json({}), [first, { ...running, run: 2 }]);
  load.refresh([listed(first), second]);
  assert.deepEqual(load.runs.value, [first, second]);
  load.refresh([{ ...listed(first), startedAt: "2027-01-01T00:00:00.000Z" }]);
  assert.equal(load.runs.value[0]?.findings?.points.length, 0, "a run of another cluster");
});

Deno.test("runs are named, kept, deleted, and cleared except for kept ones", async () => {
  const runs = [1, 2, 3].map((run) => runOf(run, "get", [run]));
  const load = loadOf((url, body) => {
    if (url.startsWith("PUT")) return Response.json({ ...runs[0], ...JSON.parse(body) });
    return new Response(null, { status: 204 });
  }, runs);
  await load.edit(1, { name: "first", kept: true });
  assert.deepEqual([load.runs.value[0]?.name, load.runs.value[0]?.kept], ["first", true]);
  await load.delete(2);
  assert.deepEqual(load.runs.value.map(({ run }) => run), [1, 3]);
  await load.clear();
  assert.deepEqual(load.runs.value.map(({ run }) => run), [1]);
});

Deno.test("only the newest RUNS_KEPT finished runs stay, and kept ones", () => {
  const load = loadOf(() => Response.json({}));
  load.update({ ...runOf(1, "get", [1]), kept: true });
  for (let run = 2; run <= RUNS_KEPT + 4; run++) load.update(runOf(run, "get", [1]));
  assert.equal(load.finished.value.length, RUNS_KEPT + 1);
  assert.equal(load.finished.value[0]?.run, 1);
  assert.equal(load.finished.value.at(-1)?.run, RUNS_KEPT + 4);
});

Deno.test("a load of another cluster is drawn beside the shown one, under its cluster's name", async () => {
  const own = runOf(1, "put", [1, 2]);
  const other = { ...runOf(1, "put", [5, 6]), cluster: { ...own.cluster, id: "b", w: 3 } };
  const answers: Record<string, unknown> = {
    "GET /api/clusters": { clusters: [{ id: "a" }, { id: "b" }] },
    "GET /api/clusters/b/load": { runs: [listed(other), { ...running, run: 2 }] },
    "GET /api/clusters/b/load/1": other,
  };
  const load = loadOf((asked) => Response.json(answers[asked]), [own]);
  await load.findOthers();
  assert.equal(load.others.value.length, 1);
  await load.compareOther(load.others.value[0] ?? null);
  const compared = load.compared.value;
  assert.deepEqual([compared?.name, compared?.cluster.w], ["put #1 on b", 3]);
  assert.equal(compared?.findings?.points.length, 2);
  await load.compareOther(null);
  assert.equal(load.compared.value, null);
});
