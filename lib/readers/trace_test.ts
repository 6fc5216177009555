import assert from "node:assert/strict";
import type { CurveOptions } from "./curve_csv.ts";
import { readTrace } from "./trace.ts";

const HEAD = "time,key,op\n";
const rowsOf = (text: string, options: CurveOptions = {}) =>
  (readTrace(text, options).fields.trace as { rows: string }).rows.split("\n");
const timed = (...times: string[]) => HEAD + times.map((time) => `${time},k,get`).join("\n");

Deno.test("traces: headers, separators and Twitter's columns", () => {
  for (
    const text of [
      "Export\r\nid;Command;Key;Time (s)\r\n1;UPDATE;a;1,5\r\n2;read;b;2\r\n",
      "# time_ms op key\n0  set a\n500 get b",
      "| ts | key | op |\n|--|--|--|\n| 0 | a | put |\n| 0.5 | b | get |",
      "date,time,key,op\n2024-03-01,23:59:59.5,a,put\n2024-03-02,00:00:00,b,get",
      "7,a,1,20,3,add,60\n7,b,1,0,3,gets,0",
      "timestamp,anonymized key,key size,value size,client id,operation,TTL\n" +
      "7,a,1,9,3,cas,0\n7,b,1,0,3,get,0",
    ]
  ) assert.deepEqual(rowsOf(text), ["0 put a", "500000 get b"], text);
  assert.deepEqual(readTrace("0,a,b,3,20,1,append,0\n1,c,1,900,1,get,0", {}).fields, {
    trace: { rows: "0 update a,b\n1000000 get c" },
    sharedContexts: true,
    valueBytes: 20,
  });
});

Deno.test("traces: keys keep their names, and rows that are left out are counted", () => {
  const keys = ["total", "#1", "key", "a, b", "１", "null", "max"];
  const text = "key,op,time\n" + keys.map((key, i) => `"${key}",get,${i}\n`).join("") +
    `..,get,8\na,scan,8\nb,scan,9\n${"é".repeat(513)},get,9`;
  assert.deepEqual(rowsOf(text), keys.map((key, i) => `${i * 1e6} get ${key}`));
  assert.match(readTrace(text, {}).about, /taken as seconds.*2 rows .*'scan'.*'\.\.'.*over 1024/);
});

Deno.test("traces: forms of time", () => {
  for (
    const times of [
      ["1700000000", "1700000000.25"],
      ["1700000000000", "1700000000250"],
      ["1700000000000000", "1700000000250000"],
      ["1700000000000000000", "1700000000250000000"],
      ["2024-03-01T12:00:00Z", "2024-03-01T17:30:00.25+05:30"],
      ["3/13/2024 12:59:59.75 PM", "3/13/2024 1:00:00 PM"],
      ["23:59:59.75", "00:00:00"],
    ]
  ) assert.deepEqual(rowsOf(timed(...times)), ["0 get k", "250000 get k"], times[0]);
  const open = timed("01/02/2024 10:00", "02/02/2024 10:00");
  assert.throws(() => rowsOf(open), { option: "dates" });
  assert.equal(rowsOf(open, { dates: "day-first" })[1], "86400000000 get k");
});

Deno.test("traces: rows are sorted stably, then spread over their second", () => {
  const text = `${HEAD}1,c,get\n0,b,del\n1,a,get`;
  assert.deepEqual(rowsOf(text), ["0 delete b", "1000000 get c", "1500000 get a"]);
  assert.match(readTrace(text, {}).about, /sorted.*2 rows that share a second/);
});

Deno.test("traces: refusals name the cause", () => {
  assert.throws(() => rowsOf('{"time":1,"key":"a","op":"get"}'), /format is unknown/);
  assert.throws(() => rowsOf(timed("45365.41", "45365.42")), /spreadsheet/);
  assert.throws(() => rowsOf("key,op\na,get"), /names no time/);
  assert.throws(() => rowsOf(timed("1", "soon")), { line: 3 });
  assert.throws(() => rowsOf(timed("0", "50000000000")), /time_ns/);
  assert.throws(() => rowsOf(`${HEAD}0,a,b,get`), /double quotes/);
  assert.throws(() => rowsOf(HEAD + "0,a,get\n".repeat(1_000_001)), /head -n 1000001/);
});
