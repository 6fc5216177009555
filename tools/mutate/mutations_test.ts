import assert from "node:assert/strict";
import { mutated, mutationsOf, switched } from "./mutations.ts";

const variants = (text: string) => mutationsOf(text).map((mutation) => mutated(text, mutation));

Deno.test("mutations: operators are turned, bounds are off by one, statements are missing", () => {
  assert.deepEqual(variants("if (a < 3) stop();"), [
    ";",
    "if (a <= 3) stop();",
    "if (a < 4) stop();",
    "if (a < 3) ;",
  ]);
  assert.deepEqual(variants("const x = (a || b) && !c;"), [
    "const x = ((a || b) || (!c));",
    "const x = (((a) && (b))) && !c;",
    "const x = (a || b) && c;",
  ]);
  assert.deepEqual(variants("const x = a ?? b;"), ["const x = ((a) && (b));"]);
  assert.deepEqual(variants("const x = a(-1);"), ["const x = a(1);"]);
  assert.deepEqual(variants("const order = a < b ? -1 : 1;").slice(2), [
    "const order = a < b ? 1 : 1;",
    "const order = a < b ? -1 : 0;",
  ]);
  assert.deepEqual(variants("const x = a > b ? 1 : 2;").slice(0, 2), [
    "const x = !(a > b) ? 1 : 2;",
    "const x = a >= b ? 1 : 2;",
  ]);
});

Deno.test("mutations: types, imports, messages and asserts stay as they are", () => {
  assert.deepEqual(
    variants(`
      import { assert } from "./assert.ts";
      type Size = 1 | 2;
      const message: "a" | "b" = "a";
      assert(1 < 2, "one is less than two");
    `),
    [],
  );
  assert.deepEqual(variants("const size = n as 1 | 2;"), []);
  assert.deepEqual(variants("const size = (n + m) as Size;"), ["const size = (n - m) as Size;"]);
});

Deno.test("mutations: the break that ends a switch may be missing", () => {
  const text = "switch (a) { case b: if (c) break; f(); break; case d: f(); break; }";
  const breaks = mutationsOf(text).filter(({ start }) => text.startsWith("break", start));
  assert.equal(breaks.length, 2);
});

Deno.test("mutations: each names its line", () => {
  assert.deepEqual(mutationsOf("const a = 1;\n\nconst b = 2;\n").map(({ line }) => line), [1, 3]);
});

Deno.test("mutations: behind switches all are in one text, and one at a time is made", () => {
  const text = "function f(a) { let n = 0; if (a > 1) n += a ? 2 : -1; return n + 3; }";
  const mutations = mutationsOf(text);
  const all = switched(text, mutations.map((mutation, id) => ({ id, mutation })));
  const results = (code: string, made: number) => {
    const f = new Function("$mistake", `${code}; return f;`)((id: number) => id === made);
    return [0, 1, 2, 3].map(f);
  };
  assert.deepEqual(results(all, -1), [3, 3, 5, 5]);
  for (const [id, mutation] of mutations.entries()) {
    assert.deepEqual(results(all, id), results(mutated(text, mutation), -1), `mistake ${id}`);
  }
});
