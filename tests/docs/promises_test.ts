/**
 * Tests that the checkers, mutants and scopes that docs/design.md names for each guarantee exist.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { CHECKERS } from "../../lib/simulation/checkers/mod.ts";
import { SCOPES } from "../../lib/simulation/explore/scopes.ts";
import { mutantNamed } from "../../lib/simulation/mutants/mutants.ts";
import { PROJECT } from "../support/sources.ts";

async function section(page: string, heading: string) {
  const text = await Deno.readTextFile(join(PROJECT, "docs", page));
  return text.split(/^## /m).find((part) => part.startsWith(heading)) ?? "";
}

Deno.test("the promises: each has checkers and mutants that exist, and every checker has one", async () => {
  const table = await section("design.md", "What checks each promise");
  const rows = table.match(/^\|.*`.*/gm).map((row) => row.split("|").slice(2, 5));
  const promises = (await section("guarantees.md", "What is promised")).match(/^- /gm);
  assert.equal(rows.length, promises.length);
  const named = (column) => rows.flatMap((row) => row[column].match(/[a-z-]+/g) ?? []);
  assert.deepEqual(named(0).toSorted(), CHECKERS.map(({ name }) => name).toSorted());
  assert.ok(rows.every(([, mutants]) => mutants.includes("`")));
  for (const name of named(1)) assert.ok(mutantNamed(name), `there is no mutant ${name}`);
  assert.deepEqual(named(2).toSorted(), SCOPES.map(({ name }) => name).toSorted());
});
