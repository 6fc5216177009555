import assert from "node:assert/strict";
import { join } from "node:path";
import { withDirectory } from "../../tests/support/live_cluster.ts";
import { PROJECT } from "../../tests/support/sources.ts";

/** Each case is a type, the same type after a change, and a guard that must fit only the first. */
const CHANGES = [
  ["{ a: string }", "{ a: string; b: string }", "g.object({ a: g.TEXT })"],
  ["{ a: string }", "{ a: string; b?: true }", "g.object({ a: g.TEXT })"],
  ["{}", "{ b?: true }", "g.object({})"],
  ["{ a: string }", "{ a?: string }", "g.object({ a: g.TEXT })"],
  ["{ a?: string }", "{ a: string }", "g.object({ a: g.optional(g.TEXT) })"],
  ["string", "number", "g.TEXT"],
  ["string", "string | null", "g.TEXT"],
  ['"x"', '"x" | "y"', 'g.oneOf("x")'],
  ['"x" | "y"', '"x"', 'g.oneOf("x", "y")'],
  ["[string]", "[string, number?]", "g.tuple([g.TEXT])"],
  ["readonly A[]", "readonly (A & { b?: true })[]", "g.list(A)"],
  ["{ in?: A }", "{ in?: { a: string; b?: true } }", "g.object({ in: g.optional(A) })"],
  ['A & { t: "x" }', 'A & { t: "x" } | { t: "y" }', 'g.variants<T, "t">("t", { x: A })'],
  ['A & { t: "x" }', 'A & { t: "x"; b?: true }', 'g.variants<T, "t">("t", { x: A })'],
];

Deno.test("a change of a type fails the type check until its guard follows", () =>
  withDirectory(async (directory) => {
    const use = (type, guard) => `{ type T = ${type}; void (${guard} satisfies g.Guard<T>); }`;
    const lines = [
      `import * as g from "${import.meta.resolve("./guards.ts")}";`,
      "interface A { a: string }",
      "const A = g.object<A>({ a: g.TEXT });",
      ...CHANGES.flatMap(([type, changed, guard]) => [
        use(type, guard),
        "// @ts-expect-error -- the guard has not followed the change",
        use(changed, guard),
      ]),
    ];
    const file = join(directory, "changes.ts");
    await Deno.writeTextFile(file, lines.join("\n"));
    const args = ["check", `--config=${join(PROJECT, "deno.json")}`, file];
    const { success, stderr } = await new Deno.Command(Deno.execPath(), { args }).output();
    assert.ok(success, new TextDecoder().decode(stderr));
  }));
