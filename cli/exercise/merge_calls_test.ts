import assert from "node:assert/strict";
import type { Siblings } from "../../lib/dynamo/versions/versions.ts";
import { checked, describeWitness, type Merge, MergeCalls } from "./merge_calls.ts";

const written = (value: string, node: string): Siblings => [
  {
    value: btoa(value),
    contentType: "text/plain",
    dot: [`${node}/d1/1.1`, 1],
    clock: [],
    stampUs: 1,
  },
];
const [MILK, BREAD, TEA] = [written("milk", "n1"), written("bread", "n2"), written("tea", "n3")];

/**
 * Merges three replicas with `merge`, and returns the lines of the counterexample for a check's
 * message.
 */
function shown(merge: Merge, message: string): string[] {
  const calls = new MergeCalls(checked(merge));
  try {
    calls.merge(calls.merge(MILK, BREAD), TEA);
  } catch {
    // The exception is ignored: a real run would end here too, and then look for a counterexample.
  }
  const witness = calls.witnessOf(message);
  assert.ok(witness !== undefined);
  return describeWitness(witness).split("\n").slice(0, -2).map((line) => line.replace(/ +/g, " "));
}

Deno.test("exercise: a broken law is shown with its inputs and results", () => {
  assert.deepEqual(shown((a, b) => [...a, ...b], "merging is not idempotent").slice(1), [
    " a = milk (n1:1)",
    " merge(a, a) = milk (n1:1) | milk (n1:1)",
  ]);
  assert.deepEqual(shown((a) => a, "merging is not commutative").slice(3), [
    " merge(a, b) = milk (n1:1)",
    " merge(b, a) = bread (n2:1)",
  ]);
  const onlyPairs: Merge = (a, b) => a.length > 1 ? a : [...a, ...b];
  assert.deepEqual(shown(onlyPairs, "merging is not associative").slice(4), [
    " merge(merge(a, b), c) = milk (n1:1) | bread (n2:1)",
    " merge(a, merge(b, c)) = milk (n1:1) | bread (n2:1) | tea (n3:1)",
  ]);
});

Deno.test("exercise: a function that throws or returns no list is shown with its inputs", () => {
  const inputs = [" a = milk (n1:1)", " b = bread (n2:1)"];
  assert.deepEqual(shown(() => assert.fail(new Error("no")), ""), [
    "Your merge(a, b) threw Error: no:",
    ...inputs,
  ]);
  assert.deepEqual(shown(() => undefined as unknown as Siblings, ""), [
    "Your merge(a, b) returned no list of versions:",
    ...inputs,
  ]);
});
