import assert from "node:assert/strict";
import { digest64 } from "./digest.ts";
import { fingerprintOfAll } from "./fingerprint.ts";

/** Nodes compare digests with peers that may run another release, so digests must never change. */
Deno.test("digests: they are the same in every release", () => {
  const hex = (text: string, start?: number) => {
    const { high, low } = digest64(text, start);
    return `${high.toString(16)} ${low.toString(16)}`;
  };
  assert.deepEqual(
    [hex(""), hex("greeting"), hex("grüße, 世界"), hex("greeting", 7)],
    ["4ebf502d e3d0a75d", "2be8ffbc 82ac7e88", "76290f10 c87f94d", "e4efd528 40642397"],
  );
  assert.equal(fingerprintOfAll([{ a: 1 }, { b: 2 }], [{ c: 3 }]), "67710949c3a77ad0");
});

Deno.test("digests: a fingerprint does not depend on the order or on the lists", () => {
  const [a, b, c] = [{ a: 1 }, { b: 2 }, { c: 3 }];
  const all = fingerprintOfAll([a, b, c]);
  assert.equal(fingerprintOfAll([c], [b, a]), all);
  assert.notEqual(fingerprintOfAll([a, b]), all);
  assert.equal(fingerprintOfAll([]), "0".repeat(16));
});
