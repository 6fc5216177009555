/**
 * Tests that everything that a release offered is still there. To rename something, keep its
 * released name in `lib/deprecated_names.ts`.
 */
import assert from "node:assert/strict";
import { PROJECT } from "../support/sources.ts";
import { Checkout } from "../survey/checkout.ts";
import { isOfferedOtherwise } from "../survey/commands.ts";
import { missingNames, type Part } from "../survey/released_names.ts";

const SUBJECTS: readonly (readonly [Part, string])[] = [
  ["flags", "tasks, programs, flags and their values"],
  ["outputs", "experiments, fields of --json and files"],
  ["exports", "exports and their members"],
  ["nodes", "routes, fields, events and metrics of a node"],
  ["dashboard", "pages, routes, fields and events of the dashboard"],
];

for (const [part, subject] of SUBJECTS) {
  Deno.test(`released ${subject} are all there`, async () => {
    assert.deepEqual(await missingNames(part), []);
  });
}

Deno.test("a flag, value or program that is gone counts as missing", async () => {
  const checkout = new Checkout(PROJECT, "");
  const gone = [
    "flag cli/node.ts --gone",
    "flag cli/pbs.ts --gone",
    "flag cli/admin.ts import --gone",
    "flag cli/gone.ts --json",
    "value cli/pbs.ts gone",
  ];
  const offered = await Promise.all(gone.map((name) => isOfferedOtherwise(checkout, name)));
  assert.deepEqual(offered, gone.map(() => false));
});

Deno.test("released fields of soak, bench and explore are all there", async () => {
  assert.deepEqual(await missingNames("long_outputs"), []);
});

Deno.test("released commands, variables, and flags and fields of admin are all there", async () => {
  assert.deepEqual(await missingNames("operations"), []);
});
