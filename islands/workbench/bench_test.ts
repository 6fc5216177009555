import assert from "node:assert/strict";
import original from "../../lib/experiments/data/original.json" with { type: "json" };
import { ONE_LEG } from "../../lib/experiments/engines/workload_engines.ts";
import { Run } from "../../lib/simulation/run.ts";
import { parseScenario } from "../../lib/simulation/scenario/scenario.ts";
import { editable } from "../../lib/simulation/time_machine/timeline.ts";
import { ask } from "../../tests/support/own_results.ts";
import { readLink } from "../time_machine/link.ts";
import { withoutNamedFile } from "./named_files.ts";
import { withFigures } from "./plot_choice.ts";
import { opened, SMALL } from "../../tests/support/workbench.ts";

Deno.test("the published figures stand beside the original's setup, and beside no other", async () => {
  assert.equal(original.network.latency, ONE_LEG);
  const { bench, editor, set, drawn } = await opened();
  bench.showsPublished.value = true;
  const { tables: [gets] } = await drawn(({ tables }) => tables[0].rows.length === 4);
  assert.deepEqual(gets.rows[2], { cells: ["4/1/3", "published", 29.22, 7, 36.68], point: null });
  await set("Nodes", 5);
  assert.doesNotMatch(JSON.stringify((await drawn()).tables), /published/);
  assert.equal(editor.question.value.question, "Distribution of latency, by N/R/W");
});

Deno.test("another figure needs no run, another seed does, and hours wait for a click", async () => {
  const { bench, editor, set, drawn } = await opened({ ...SMALL, question: "Mine" });
  const first = bench.main.value;
  await editor.edit((question) => withFigures(question, ["stale"]));
  assert.match((await drawn()).answer, /^Stale reads/);
  assert.ok(bench.main.value === first);
  await set("Seed", "2");
  assert.ok(bench.main.value !== first);
  await editor.edit((question) => ({ ...question, runs: 100, workload: { operations: 1e6 } }));
  assert.ok(bench.checked.value.estimateMs.simulated > 600_000);
  assert.deepEqual([bench.main.value, bench.isOutdated.value], [undefined, true]);
  assert.equal(editor.question.value.question, "Mine");
});

Deno.test("a mistake is named at its control, and the old result does not pass for new", async () => {
  const { bench, editor, set } = await opened();
  const wrong = {
    "R, for a get": 9,
    "Keys": "many",
    "or as N/R/W": "3/2",
    "Down for, ms": -1,
    "Between nodes, ms": "exp(",
    "Runs of each point": 0,
  };
  for (const [label, value] of Object.entries(wrong)) {
    await editor.show({ ...SMALL, faults: [{ kind: "crash", everyMs: 900, downMs: 9 }] });
    await set(label, value);
    assert.equal(editor.faultyControl.value?.label, label, bench.mistake.value?.message);
    assert.ok(bench.isOutdated.value);
  }
  editor.typeJson("{ nodes");
  assert.deepEqual([editor.json.value, editor.isJsonInvalid.value], ["{ nodes", true]);
});

Deno.test("a point's link replays the very run, at its slowest request", async () => {
  const faults = [{ kind: "crash", everyMs: 200, downMs: 100 }];
  const { bench } = await opened({ ...SMALL, runs: 2, faults });
  await bench.open(1);
  const { slowest } = bench.simulated.value.data.value.find(({ index }) => index === 1).series;
  assert.equal(bench.opened.value.runs.length, 4);
  for (const { cells: [kind, number], fragment } of bench.opened.value.runs) {
    const { scenario, at, key } = await readLink(fragment);
    const run = Run.start(editable(parseScenario(scenario)));
    run.advance(Infinity);
    const replayed = run.driver.history.operations.find(({ endedAt }) => endedAt === at);
    const { tookMs } = slowest.find((row) => row.operation === kind && row.run === number);
    assert.equal(replayed.kind, kind);
    assert.deepEqual([replayed.key, (at - replayed.startedAt) / 1_000], [key, tookMs]);
  }
});

Deno.test("a dropped file wins over the controls, and an unclear one is asked about", async () => {
  const { bench, editor, drop } = await opened();
  await drop("w", "recordcount=7\noperationcount=30\n");
  const { keys, operations } = bench.checked.value.scenario.workload;
  assert.deepEqual([keys, operations], [7, 30]);
  await drop("w", "recordcount=7\nmaxexecutiontime=2\ntarget=50\n");
  assert.equal(Math.round(bench.checked.value.load.forMs), 2_000);
  await drop("t.csv", "time_ms,key,operation\n0,secret,put\n40,secret,get\n");
  assert.equal(bench.checked.value.scenario.workload.operations, 2);
  await editor.edit((question) => withoutNamedFile(question, "t.csv"));
  assert.doesNotMatch(editor.json.value, /secret|files/);

  const matrix = ",eu,us\neu,0,80\nus,80,0\n";
  await drop("m.csv", matrix);
  await drop("m.csv", matrix, editor.dropError.value.choices[0]);
  assert.equal(bench.checked.value.scenario.network.zones.eu.us, "40");
  const wide = ["from,to,rtt_ms", ...[..."bcdefghij"].map((to) => `a,${to},10`)].join("\n");
  await drop("wide.csv", wide);
  assert.equal(editor.dropError.value.zones.length, 10);
  await drop("wide.csv", wide, { only: ["a", "c"] });
  assert.deepEqual(Object.keys(bench.checked.value.scenario.network.zones), ["a", "c"]);
  await drop("notes.txt", "hello");
  assert.match(editor.dropError.value.error, /notes.txt.*no YCSB workload/);
});

Deno.test("real processes start by a choice, never by a link, and share the plot", async () => {
  const started = [];
  const run = { ok: true, value: { id: "1", state: "done", progress: { done: 2, total: 2 } } };
  const api = {
    start: (request) => started.push(request) && run,
    follow: () => [run],
    result: async () => ({ ok: true, value: { ...await ask(SMALL, "9"), engine: "live" } }),
  };
  const { bench, editor, set, drawn } = await opened({ ...SMALL, engine: "live", seed: 7 }, api);
  assert.deepEqual([started, (await drawn()).engine], [[], "simulated"]);
  await editor.setEngine("live");
  const { plots } = await drawn(({ engine }) => engine === "live");
  assert.match(plots[0].svg, /solid: real, dashed: simulated/);
  await set("Nodes", 5);
  assert.deepEqual(started.map(({ engine, seed }) => [engine, seed]), [["live", "7"]]);
  assert.equal((await drawn()).engine, "simulated");
  await set("Steps a second", 100);
  assert.match(bench.mistake.value.message, /must be empty on real processes/);
});

Deno.test("a control that is there only for its values stays while they are typed anew", async () => {
  const { editor } = await opened({ ...SMALL, vary: { "workload.readBack": [0, 1] } });
  const shown = () => editor.controls.value.plain["Also varied"];
  editor.type(shown()[0], "0.1");
  assert.equal(shown().length, 1);
  editor.type(shown()[0], "0.1, 0.2");
  assert.deepEqual(editor.question.value.vary, { "workload.readBack": [0.1, 0.2] });
  await editor.show({});
});

Deno.test("a figure that is chosen after the run says why it is empty", async () => {
  const { editor, drawn } = await opened();
  await editor.edit((question) => withFigures(question, ["recoverMs"]));
  assert.match(JSON.stringify(await drawn()), /points?, recoverMs is empty because no fault/);
});

Deno.test("runs share the cores, but a quick question that needs much memory waits for a click", async () => {
  const { bench, editor } = await opened({ question: "q", runs: 2, workload: { operations: 20 } });
  assert.equal(bench.checked.value.workers, 2);
  const workload = { keys: 3_000, preload: true, valueBytes: 1_000_000 };
  await editor.edit((question) => ({ ...question, workload }));
  const { workers, estimateMs, hints } = bench.checked.value;
  assert.ok(estimateMs.simulated < 30_000);
  assert.deepEqual([workers, bench.main.value], [1, undefined]);
  assert.match(hints[0].text, /may crash, .* values of 1,000,000 bytes/);
  await editor.edit((question) => ({
    ...question,
    workload: { ...workload, keys: 400, operations: 10 },
  }));
  assert.deepEqual([bench.checked.value.workers, bench.main.value], [2, undefined]);
});

Deno.test("a question that cannot fit into the page is refused without a click", async () => {
  const { bench, editor } = await opened({ question: "q", workload: { operations: 20 } });
  using browser = new DisposableStack();
  performance.memory = { jsHeapSizeLimit: 2 ** 32 };
  browser.defer(() => delete performance.memory);
  const config = { gossipIntervalMs: 1_000 };
  await editor.edit((question) => ({ ...question, nodes: 10_000, config }));
  assert.match(bench.mistake.value.message, /needs at least .*: use fewer nodes/);
});

Deno.test("a small question starts by itself on many cores", async () => {
  using machine = new DisposableStack();
  Object.defineProperty(navigator, "hardwareConcurrency", { value: 32, configurable: true });
  machine.defer(() => delete navigator.hardwareConcurrency);
  const { bench } = await opened({ question: "q", runs: 12, workload: { operations: 20 } });
  assert.equal(bench.checked.value.workers, 12);
  assert.equal(bench.main.value?.status.value.state, "done");
});
