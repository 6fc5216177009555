import assert from "node:assert/strict";
import { PutValues } from "./put_values.ts";

Deno.test("put values: a value of any size names its put, and a damaged one names none", () => {
  for (const size of [8, 23, 24, 25, 26, 27, 20_000]) {
    const values = new PutValues(size);
    for (const id of [1, 53, 100_000]) {
      const bytes = `w${id}`.padEnd(size, ".");
      assert.equal(values.add(id, undefined), btoa(bytes));
      assert.equal(values.paddedValueOf(id), btoa(bytes));
      assert.equal(values.clone().writerOf(btoa(bytes)), id);
      for (const wrong of [bytes.slice(0, -1), `${bytes.slice(0, -1)}!`, `${bytes}.`]) {
        assert.equal(values.writerOf(btoa(wrong)), undefined);
      }
    }
    assert.equal(values.writerOf(values.add(7, "milk")), 7);
    assert.equal(values.writerOf(values.clone().add(8, undefined)), undefined);
  }
});
