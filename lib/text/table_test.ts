import assert from "node:assert/strict";
import { tableLines } from "./table.ts";

Deno.test("a column is as wide as its widest cell, and no line ends in spaces", () => {
  const rows = [["id", "keys", "state"], ["node-1", "7", "up"], ["n2"]];
  assert.deepEqual(tableLines(rows, (column) => column === 1), [
    "id      keys  state",
    "node-1     7  up",
    "n2",
  ]);
  assert.deepEqual(tableLines([["", "a", "b"]]), ["  a  b"]);
});
