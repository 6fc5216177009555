import assert from "node:assert/strict";
import { countsOf, textOf } from "./counts.ts";

const HERE = [700, 0, 690, 5];
const THERE = [702, 0, 690, 5];

Deno.test("counts: they are read as they were written, each from the one before it or from a base", () => {
  assert.deepEqual(countsOf(textOf(HERE), 2), HERE);
  assert.equal(textOf(THERE, HERE), "EAAA", "what is the same on both sides takes a character");
  assert.deepEqual(countsOf("EAAA", 2, HERE), THERE);
  assert.deepEqual(countsOf(textOf(HERE, THERE), 2, THERE), HERE);
  assert.deepEqual([textOf([]), countsOf("", 0)], ["", []]);
});

Deno.test("counts: text of other nodes, or of counts that cannot be, is not read", () => {
  const text = textOf(HERE);
  for (const size of [1, 3]) assert.equal(countsOf(text, size), null);
  for (const wrong of ["A", "D" + "A", "A" + "D", "A!", "g"]) {
    assert.equal(countsOf(wrong, 1), null);
  }
  const most = [Number.MAX_SAFE_INTEGER, 0];
  assert.equal(countsOf("CA", 1, most), null);
});
