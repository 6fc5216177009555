import assert from "node:assert/strict";
import { decodeNumbers, encodeNumbers } from "./vlq.ts";

Deno.test("vlq: small numbers take one character, and all are read as they were written", () => {
  // These encodings are the same as in source maps.
  assert.equal(encodeNumbers([0, 1, -1, 15, 16, -16, 123_456]), "ACDegBhBgkxH");
  const most = Number.MAX_SAFE_INTEGER;
  const small = Array.from({ length: 100 }, (_, i) => i - 50);
  for (
    const numbers of [[], small, [31, 32, -511, 512], [2 ** 31, 2 ** 32, -(2 ** 40), most, -most]]
  ) {
    assert.deepEqual(decodeNumbers(encodeNumbers(numbers)), numbers);
  }
});

Deno.test("vlq: text that is cut off, foreign, or too large a number is refused", () => {
  const tooLarge = "g".repeat(10) + "Q";
  for (const text of ["g", "Ag", "A A", "A=", "é", tooLarge, "g".repeat(5_000) + "A"]) {
    assert.equal(decodeNumbers(text), null, text.slice(0, 20));
  }
});

Deno.test("vlq: the counts of the largest cluster fit into one text", () => {
  const numbers = Array.from({ length: 20_000 }, (_, i) => Number.MAX_SAFE_INTEGER - i);
  assert.deepEqual(decodeNumbers(encodeNumbers(numbers)), numbers);
});
