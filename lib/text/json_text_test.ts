import { deepEqual, doesNotMatch, equal } from "node:assert/strict";
import { jsonLine, startOfJson } from "./json_text.ts";

Deno.test("a line of JSON has no character at which a reader ends a line", () => {
  const ends = "\n\r\v\f\x1c\x1d\x1e\x85\u2028\u2029";
  const value = { [ends]: `\\${ends}😀`.repeat(5_000) };
  const line = jsonLine(value);
  doesNotMatch(line, new RegExp(`[${ends}]`));
  deepEqual(JSON.parse(line), value);
});

Deno.test("the start of a value's JSON is that of the whole, also of a deep one", () => {
  const wide = Object.fromEntries(Array.from({ length: 99 }, (_, i) => [i, i]));
  for (const value of [null, "x".repeat(99), Array(99).fill(0), wide, [[["a"]], { b: wide }]]) {
    equal(startOfJson(value, 20).slice(0, 20), JSON.stringify(value).slice(0, 20));
  }
  const deep = JSON.parse("[".repeat(30_000) + "]".repeat(30_000));
  equal(startOfJson(deep, 20).slice(0, 20), "[".repeat(20));
});
