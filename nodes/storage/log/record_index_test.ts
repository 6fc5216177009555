import assert from "node:assert/strict";
import * as fc from "fast-check";
import { positionOf } from "../../../lib/dynamo/ring/position.ts";
import { type Address, objectAddress, OBJECTS_END, objectsFrom } from "../format/record_address.ts";
import { RecordIndex } from "./record_index.ts";

const POSITION = "0123456789abcdef";

/**
 * Returns an address in one of only a few ring positions, so that many addresses share a position.
 * The addresses use every value of a byte.
 */
function crowdedAddress(number: number): Address {
  const position = POSITION.slice(0, 15) + String.fromCharCode(number % 5 * 60);
  return `o${position}${String.fromCharCode(number * 7 & 255, number >> 8, number & 255)}12345`;
}

Deno.test("index: agrees with a sorted Map after any history of sets and deletes", async () => {
  const step = fc.record({
    number: fc.integer({ min: 0, max: 900 }),
    size: fc.integer({ min: 0, max: 5 }),
  });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 2_000, size: "max" }), (steps) => {
      const index = new RecordIndex();
      const model = new Map<Address, number>();
      for (const { number, size } of steps) {
        const address = crowdedAddress(number);
        if (size === 0) {
          index.delete(address);
          model.delete(address);
        } else {
          index.set(address, size, 2 ** 52 + number * 10 + size);
          model.set(address, size);
        }
      }
      assert.equal(index.count, model.size);
      assert.equal(index.bytes, [...model.values()].reduce((sum, size) => sum + size, 0));
      for (let number = 0; number <= 900; number++) {
        const address = crowdedAddress(number);
        const size = model.get(address);
        assert.equal(index.sizeOf(address), size ?? 0);
        assert.equal(
          index.placeOf(address),
          size === undefined ? 0 : 2 ** 52 + number * 10 + size,
        );
      }
      const sorted = [...model.keys()].sort();
      assert.deepEqual(index.from("o", OBJECTS_END, Infinity), sorted);
      const start = crowdedAddress(450);
      const end = crowdedAddress(704);
      assert.deepEqual(
        index.from(start, end, Infinity),
        sorted.filter((address) => address >= start && address < end),
      );
    }),
    { numRuns: 40 },
  );
});

Deno.test("index: a list has all addresses of a position or none", () => {
  const index = new RecordIndex();
  const addresses = Array.from({ length: 600 }, (_, i) => crowdedAddress(i)).sort();
  for (const address of addresses) index.set(address, 1, 1);
  const listed = index.from("o", OBJECTS_END, 1);
  assert.deepEqual(listed, addresses.slice(0, 120));
  const rest = index.from(`${listed.at(-1)}\0`, OBJECTS_END, 121);
  assert.deepEqual(rest, addresses.slice(120, 360));
});

Deno.test("index: many keys are found in ranges of the ring", () => {
  const index = new RecordIndex();
  const addresses = Array.from(
    { length: 20_000 },
    (_, i) => objectAddress(`key-${i}`, positionOf(`key-${i}`)),
  );
  addresses.forEach((address, i) => index.set(address, 10, i + 1));
  addresses.forEach((address, i) => assert.equal(index.placeOf(address), i + 1));
  const [start, end] = ["4", "8"].map((digit) => objectsFrom(digit + "0".repeat(31)));
  assert.ok(start && end);
  const expected = addresses.filter((address) => address >= start && address < end).sort();
  assert.deepEqual(index.from(start, end, Infinity), expected);
  for (const address of addresses) index.delete(address);
  assert.deepEqual([index.count, index.bytes], [0, 0]);
  assert.deepEqual(index.from("o", OBJECTS_END, Infinity), []);
});
