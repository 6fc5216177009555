/** The part of `released_interface_test.ts` whose commands take long. */
import assert from "node:assert/strict";
import { missingNames } from "./survey/released_names.ts";

Deno.test("released fields of soak, bench and explore are all there", async () => {
  assert.deepEqual(await missingNames("long_outputs"), []);
});

Deno.test("released commands, variables, and flags and fields of admin are all there", async () => {
  assert.deepEqual(await missingNames("operations"), []);
});
