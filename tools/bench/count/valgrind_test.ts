import assert from "node:assert/strict";
import { countsIn } from "./valgrind.ts";

Deno.test("a count is read from each of valgrind's lines, once that line is complete", () => {
  const two = "==18== \n==18== I   refs:      4,147,928,043\nready\n==7== I   refs:      512\n";
  assert.deepEqual(countsIn(two), [4_147_928_043, 512]);
  assert.deepEqual(countsIn("==18== I   refs:      4,147"), []);
});
