import { deepEqual, throws } from "node:assert/strict";
import * as fc from "fast-check";
import { decodedValue, encodedValue } from "./decoded_values.ts";

Deno.test("decoded values of all sizes stay as they are while others are decoded", async () => {
  const value = fc.tuple(fc.nat(255), fc.oneof(fc.nat(8), fc.nat(4_200), fc.nat(20_000)))
    .map(([byte, length]) => new Uint8Array(length).fill(byte));
  await fc.assert(
    fc.property(fc.array(value, { minLength: 40 }), (values) => {
      deepEqual(values.map(encodedValue).map(decodedValue), values);
    }),
    { numRuns: 10 },
  );
});

Deno.test("a value is decoded or refused as the runtime's own decoder does it", async () => {
  const text = fc.string({ unit: fc.constantFrom(..."AAAQz9+/= \n!é"), maxLength: 10 });
  await fc.assert(
    fc.property(text, (base64) => {
      let expected;
      try {
        expected = Uint8Array.fromBase64(base64);
      } catch {
        return throws(() => decodedValue(base64), SyntaxError);
      }
      deepEqual(decodedValue(base64), expected);
    }),
    { numRuns: 2_000 },
  );
});
