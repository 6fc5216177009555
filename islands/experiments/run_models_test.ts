import assert from "node:assert/strict";
import { describeExperiment } from "../../lib/experiments/catalogue/description.ts";
import { experimentNamed } from "../../lib/experiments/catalogue/catalogue.ts";
import { defaultsOf } from "../../contract/forms/fields.ts";
import type { ReportView, RunView } from "../../contract/run_api.ts";
import { fieldsOf } from "../../contract/forms/run_fields.ts";
import { RunFormModel } from "./run_form_model.ts";
import { RunModel } from "./run_model.ts";
import { RunsApi } from "./runs_api.ts";

/** Returns a fake API that answers each request only when the test tells it to. */
function manualApi() {
  const asked: { readonly url: string; readonly body: string; answer(value: unknown): void }[] = [];
  const api = new RunsApi((url, init) =>
    new Promise((resolve) =>
      asked.push({ url, body: `${init?.body}`, answer: (value) => resolve(Response.json(value)) })
    )
  );
  return { api, asked };
}

const settled = () => new Promise((resolve) => setTimeout(resolve, 0));

Deno.test("the form sends only what differs from the defaults, and only its latest check counts", async () => {
  const { api, asked } = manualApi();
  const experiment = { ...describeExperiment(experimentNamed("table-1")), estimateMs: {} };
  const fields = fieldsOf(experiment);
  assert.deepEqual(fields.map(({ label }) => label).slice(-2), ["Warm up", "Live scale"]);
  const model = new RunFormModel(experiment, {
    engine: "simulated",
    seed: "1",
    values: defaultsOf(fields),
    outlook: null,
    problem: null,
  }, api);
  void model.check();
  model.change("set.nodes", "9");
  void model.check();
  assert.deepEqual(JSON.parse(asked[1]?.body ?? ""), {
    experiment: "table-1",
    engine: "simulated",
    seed: "1",
    set: { nodes: "9" },
  });
  asked[1]?.answer({ points: 2, estimateMs: 1, command: "second" });
  asked[0]?.answer({ points: 2, estimateMs: 1, command: "first" });
  await settled();
  assert.equal(model.outlook.value?.command, "second");
});

Deno.test("the report is loaded when points are added, one request at a time", async () => {
  const { api, asked } = manualApi();
  const run = (done: number, state = "running") =>
    ({ id: "7", state, progress: { done, total: 9, leftMs: null } }) as RunView;
  const model = new RunModel(run(0), null, api);
  model.apply(run(0.5));
  assert.equal(asked.length, 0);
  model.apply(run(1));
  model.apply(run(2.5));
  model.apply(run(3));
  assert.deepEqual(asked.map(({ url }) => url), ["/api/runs/7/report"]);
  const report = (done: number) => ({ points: { done, total: 9 } }) as ReportView;
  asked[0]?.answer(report(1));
  await settled();
  assert.equal(asked.length, 2, "what came meanwhile is loaded next");
  asked[1]?.answer(report(3));
  await settled();
  assert.equal(model.report.value?.points.done, 3);
  model.apply(run(3));
  assert.equal(asked.length, 2);
});
