import assert from "node:assert/strict";
import { RELEASE } from "../../../lib/simulation/scenario/release.ts";
import { pointsWorker, workerOnThread } from "../../../tests/support/worker_on_thread.ts";
import { RunServer } from "./server.ts";
import { PageRuns } from "./session.ts";

function pageRuns(): PageRuns {
  const worker = workerOnThread(new RunServer(pointsWorker));
  return new PageRuns(() => worker, { points: "points.js", version: RELEASE });
}

const REQUEST = { experiment: "load-balance", engine: "model", seed: "1" } as const;

Deno.test("a run in the page: what it would do, what is wrong, and its report", async () => {
  const runs = pageRuns();
  const wrong = await runs.start({ ...REQUEST, set: { rings: "0" } });
  assert.ok(!wrong.ok);
  assert.deepEqual(wrong.problem.errors?.map(({ field }) => field), ["set.rings"]);
  assert.equal(runs.run.value, null);

  const request = { ...REQUEST, set: { rings: "1", tokens: "2,4" } };
  const outlook = await runs.outlook(request);
  assert.ok(outlook.ok && outlook.value.command.includes("--set tokens=2,4"));
  assert.ok((await runs.start(request)).ok);
  await new Promise<void>((resolve) =>
    runs.run.subscribe((run) => run?.state === "done" && resolve())
  );
  const report = runs.report.value;
  assert.deepEqual(report?.points, { done: outlook.value.points, total: outlook.value.points });
  assert.ok(report.facts.some(([name, value]) => name === "Version" && value === RELEASE));
  assert.match(await runs.file("report.html") ?? "", /^<!doctype html>/);
  assert.equal(await runs.file("other.csv"), null);
});

Deno.test("a worker that cannot be loaded is an answer, and the next question tries again", async () => {
  let started = 0;
  const newWorker = () => {
    started++;
    const worker = workerOnThread({});
    worker.postMessage = () => queueMicrotask(() => worker.dispatchEvent(new Event("error")));
    return worker;
  };
  const runs = new PageRuns(newWorker, { points: "", version: "" });
  for (const count of [1, 2]) {
    const answer = await runs.outlook(REQUEST);
    assert.ok(!answer.ok && answer.problem.detail === "It could not be loaded");
    assert.equal(started, count);
  }
});
