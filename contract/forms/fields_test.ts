import assert from "node:assert/strict";
import {
  changedValues,
  defaultsOf,
  errorsByField,
  type FieldDeclaration,
  labelOf,
  valuesOf,
} from "./fields.ts";

const NUMBER = { kind: "number", isWhole: true, least: 1, most: 9 } as const;
const FIELDS: readonly FieldDeclaration[] = [
  { name: "nodes", label: "Nodes", why: "", input: NUMBER, default: "5" },
  {
    name: "repairs",
    label: "Repairs",
    why: "",
    input: { kind: "choices", options: ["a", "b", "c"] },
    default: "a",
  },
];

Deno.test("a submitted form is read with its declarations", () => {
  const read = (form: string) => valuesOf(FIELDS, new URLSearchParams(form));
  assert.deepEqual(read(""), defaultsOf(FIELDS));
  assert.deepEqual(read("nodes=+7+&repairs=&repairs=a&repairs=c"), { nodes: "7", repairs: "a,c" });
  // An empty value means that no box is checked, which differs from the default.
  assert.deepEqual(read("repairs="), { nodes: "5", repairs: "" });
  assert.deepEqual(read("other=1"), { nodes: "5", repairs: "a" });
});

Deno.test("only values that differ from the defaults count as changed", () => {
  assert.deepEqual(changedValues(FIELDS, {}), {});
  assert.deepEqual(changedValues(FIELDS, { nodes: "5", repairs: "b" }), { repairs: "b" });
});

Deno.test("a problem's messages belong to their fields, the first one of each", () => {
  assert.deepEqual(errorsByField(null), {});
  const errors = [{ field: "r", message: "one" }, { field: "r", message: "two" }];
  assert.deepEqual(
    errorsByField({ type: "about:blank", title: "", status: 400, errors }),
    { r: "one" },
  );
});

Deno.test("labels come from names", () => {
  assert.deepEqual(["n", "warmUp", "keys"].map(labelOf), ["N", "Warm up", "Keys"]);
});
