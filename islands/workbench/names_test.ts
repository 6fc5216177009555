import assert from "node:assert/strict";
import { PRESETS } from "../../contract/forms/presets.ts";
import original from "../../lib/experiments/data/original.json" with { type: "json" };
import { opened } from "../../tests/support/workbench.ts";
import { shownValues } from "./control.ts";
import { DELAY_SHAPE, MEAN_DELAY } from "./delay.ts";
import { suggestionsOf } from "./edits.ts";
import { FAULT_MENU } from "./fault_menu.ts";
import { withWords } from "./names.ts";
import { headingOf } from "./plot_choice.ts";
import { withLabels } from "./settings.ts";

const BASE = {
  question: "Mean latency, by operation",
  runs: 1,
  network: { latency: "all=uniform(0,10)" },
  workload: { operations: 20, rate: 50 },
  plots: [{ y: "mean" }],
};
const textsOf = (svg) => [...svg.matchAll(/>([^<]+)</g)].map(([, text]) => text);

Deno.test("a varied delay has one name, from the heading to the replay", async () => {
  const { bench, editor, set, drawn } = await opened({ ...BASE, config: { timeoutMs: 500 } });
  await set("Mean delay, ms", 5, 300);
  const { answer, hints, tables, plots: [{ svg, csv }] } = await drawn();
  assert.equal(editor.question.value.question, "Mean latency, by “Mean delay”");
  assert.match(answer, /\(Mean delay = 5 ms\) to .* \(Mean delay = 300 ms\)/);
  assert.match(hints[0].text, /^Some requests failed.*\(Mean delay = 300 ms\)/);
  assert.equal(tables[0].heads[0], "Mean delay, ms");
  assert.doesNotMatch(textsOf(svg).join(" "), /uniform/);
  assert.match(svg, /<desc>.*Some requests failed.*300 ms\) were served\./);
  assert.match(csv, /^meanDelayMs,/);
  assert.equal(withLabels("`network.latency`", editor.flat.value), "“Mean delay”");
  await bench.open(1);
  assert.equal(bench.opened.value.place, "Mean delay = 300 ms");
});

Deno.test("axes, legends and facets have the controls' words, and files the fields'", async () => {
  const vary = {
    "workload.routing": ["any", "primaries"],
    "config.readRepair": [false, true],
    "config.tokensPerNode": [2, 8],
  };
  const { tables: [table], plots: [{ svg, csv }] } = await (await opened({ ...BASE, vary }))
    .drawn();
  assert.deepEqual(table.heads.slice(0, 3), ["Clients ask", "Read repair", "Tokens per node"]);
  assert.deepEqual(table.rows.at(-1).cells.slice(0, 3), ["a key's owner", "yes", 8]);
  for (
    const text of ["Clients ask", "any node", "Read repair:", "yes", "Tokens per node = 8, get"]
  ) {
    assert.ok(textsOf(svg).includes(text), text);
  }
  assert.match(csv, /^routing,readRepair,tokensPerNode,.*\nany,false,2,/s);
});

Deno.test("the answer spells out N, R and W, and leaves out an N that all points share", async () => {
  const { set, drawn } = await opened({ ...BASE, vary: { quorums: ["3/1/3", "3/3/1"] } });
  assert.match((await drawn()).answer, /gets from [^(]+\(R=1, W=3\) to [^(]+\(R=3, W=1\)/);
  await set("or as N/R/W", "2/1/1", "3/3/3");
  assert.match((await drawn()).answer, /\(N=2, R=1, W=1\) to .* \(N=3, R=3, W=3\)/);
});

Deno.test("no setting that can be varied is named after its field", async () => {
  const { editor } = await opened(BASE);
  const menu = Object.keys(FAULT_MENU);
  for (const name of menu) await editor.addFault(name);
  const controls = editor.allControls.filter(({ isFixed, part }) => !isFixed && !part);
  assert.ok(editor.controls.value.faults.length >= menu.length && controls.length > 60);
  for (const control of controls) {
    const { path } = control;
    const values = suggestionsOf(control, 1);
    const question = { ...editor.flat.value, vary: { [path]: values } };
    const [{ words }] = withWords([{ path, values }], question);
    const names = [headingOf(question), words.label, ...words.values.map(({ named }) => named)];
    assert.doesNotMatch(
      names.join(" "),
      /[a-z][A-Z]|\w\.[a-z]|\[|true|false|undefined|bytes, bytes|, ms \(2\) =/,
      path,
    );
  }
});

Deno.test("a fault's field that only `vary` gives has its usual control", async () => {
  const faults = [{ kind: "crash", node: "n1", atMs: 0 }];
  const { editor } = await opened({ ...BASE, faults, vary: { "faults[0].downMs": [10, 20] } });
  assert.equal(editor.controls.value.faults[0].controls.at(-1).label, "Down for, ms");
  assert.equal(headingOf(editor.flat.value), "Mean latency, by “Down for”");
});

Deno.test("a saved heading that names a field as the file does follows an edit", async () => {
  const vary = { "config.tokensPerNode": [2, 8] };
  const { editor, set } = await opened({
    ...BASE,
    question: "Mean latency, by tokensPerNode",
    vary,
  });
  await set("R, for a get", 1, 2);
  assert.equal(editor.question.value.question, "Mean latency, by “Tokens per node” and R");
});

Deno.test("the original's delay is 10 ms here and in the presets, and typing it changes nothing", async () => {
  const workload = { ...original.workload, operations: 40 };
  const { bench, editor, set, drawn } = await opened({ ...original, runs: 1, workload });
  const [[shape], [ms]] = [DELAY_SHAPE, MEAN_DELAY].map((each) => shownValues(original, each));
  const presets = PRESETS.filter(({ fields }) => fields.latency === original.network.latency);
  assert.deepEqual(presets.map(({ why }) => why.endsWith(`mean delay ${ms} ms, ${shape}.`)), [
    true,
    true,
  ]);
  const before = bench.checked.value.scenario;
  await set("Mean delay, ms", 10);
  assert.deepEqual(bench.checked.value.scenario, before);
  await set("Mean delay, ms", 10, 20);
  assert.equal(editor.question.value.vary["network.latency"][0], original.network.latency);
  assert.doesNotMatch(editor.note.value, /each way/);
  const { tables, plots: [{ csv }] } = await drawn();
  assert.deepEqual(tables[0].rows.map(({ cells }) => cells[0]), [10, 10, 20, 20]);
  // A saved file has the mean of both directions, whatever the shape.
  assert.match(csv, /^meanDelayMs,.*,requestDelayMs\r\n5,.*,10\r\n/);
  await set("Shape of delay", "constant", shape);
  assert.match((await drawn()).plots[0].csv, /^original's 5 ms,/m);
});
