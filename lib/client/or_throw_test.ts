import { equal, throws } from "node:assert/strict";
import { orThrow } from "./mod.ts";

Deno.test("orThrow returns what is ok, and throws any other result with its outcome", () => {
  const absent = { outcome: "ok", found: false };
  equal(orThrow(absent), absent);
  const error = { code: "timed-out", message: "no answer", status: null, tried: [] };
  for (const outcome of ["failed", "indeterminate"]) {
    const message = new RegExp(`${outcome}.*: no answer`);
    throws(() => orThrow({ outcome, error }), { outcome, error, code: "timed-out", message });
  }
  throws(() => orThrow(Promise.resolve(absent) as never), /TypeError: .*await.* a promise$/);
  throws(() => orThrow(undefined as never), /TypeError: .* without an outcome$/);
});
