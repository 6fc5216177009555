import assert from "node:assert/strict";
import * as fc from "fast-check";
import { plainCopy } from "./plain_copy.ts";

/**
 * Generates data like that of messages and records. Their field names come from the program, so
 * none is `__proto__`.
 */
const data = fc.letrec((tie) => ({
  any: fc.oneof(
    { depthSize: "small", withCrossShrink: true },
    fc.string({ unit: "binary" }),
    fc.double({ noNaN: true, noDefaultInfinity: true }),
    fc.boolean(),
    fc.constant(null),
    fc.array(tie("any")),
    fc.dictionary(
      fc.string().filter((name) => name !== "__proto__"),
      fc.option(tie("any"), { nil: undefined }),
      { noNullPrototype: true },
    ),
  ),
})).any;

Deno.test("plainCopy: the same as through JSON, and nothing is shared", async () => {
  await fc.assert(fc.property(data, (value) => {
    const copy = plainCopy(value);
    assert.deepEqual(copy, JSON.parse(JSON.stringify(value)));
    assert.equal(JSON.stringify(copy), JSON.stringify(value));
  }));
  const inner = { list: [1] };
  const copy = plainCopy({ inner });
  copy.inner.list.push(2);
  assert.deepEqual(inner, { list: [1] });
});

Deno.test("plainCopy: what JSON would change or drop is an error", () => {
  const values = [NaN, Infinity, new Map(), new Set(), new Date(), 1n, () => {}, [undefined]];
  for (const value of values) {
    assert.throws(() => plainCopy({ value }), /JSON cannot carry \[object/);
  }
});
