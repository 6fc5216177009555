import assert from "node:assert/strict";
import { readDropped } from "./dropped.ts";

const drop = (content, options = {}) =>
  readDropped(
    new File([typeof content === "string" ? content : JSON.stringify(content)], "f"),
    options,
  );

Deno.test("a dropped file is refused as what it is", async () => {
  const cases = [
    [{ name: "shop", version: "1.0.0", config: { port: 80 } }, /JSON of another kind/],
    [{ experiment: "own", seed: "1", rows: [] }, /result of a run/],
    ['{"question": }', /invalid JSON at line 1/],
    ["time,key,op\n0,proportion,get\n" + "1\n".repeat(1_000_002), /as a trace: .*at most/],
    ["time,key\n0,a", /as a trace: .*no operation/],
    ["rtt a b c\na 1 2\nb 1 3\nc 2 3", /as a matrix.*line 2/],
    ["Some short notes\nWe have 3 nodes in all.", /no matrix/],
    ["recordcount=many", /as a YCSB workload/],
    [{ eu: { eu: 1, us: "1,250" } }, /as a matrix.*'1,250'/],
    [{ p50: { eu: { us: 8 } }, p99: { eu: { us: 9 } } }, /p50 and p99/],
    [{ oneWay: false, data: { eu: { us: 8 } } }, /round trips or one way$/],
  ];
  for (const [content, why] of cases) assert.match((await drop(content)).error, why);
});

Deno.test("JSON may be a matrix or a scenario", async () => {
  const matrix = { eu: { us: 80 } };
  const asked = await drop(matrix, (await drop(matrix)).choices[0]);
  const told = await drop({ metadata: { unit: "s" }, rtt: { eu: { us: 0.08 } } });
  for (const { fields } of [asked, told]) assert.deepEqual(fields.zones, { eu: { us: "40" } });
  const { question, nodes } = JSON.parse((await drop({ name: "Shop", nodes: 7 })).json);
  assert.deepEqual([question.split(":")[0], nodes], ["Shop", 7]);
});

Deno.test("JSON keeps its kind with a list of regions, a missing pair or a typo", async () => {
  const matrices = [{ nodes: ["eu", "us"], rtt_ms: { eu: { us: 8 } } }, { eu: { us: 8, asia: 9 } }];
  for (const each of matrices) {
    assert.equal((await drop(each, { zonesAre: "one-way" })).kind, "zones");
  }
  assert.match((await drop({ questoin: "q", nodes: 3, runs: 2 })).json, /^\{"questoin"/);
  assert.match((await drop('{"key":"a"}\n{"key":"b"}\n')).error, /JSON of another kind/);
});
