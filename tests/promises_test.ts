/** docs/guarantees.md names the checker, a mutant and a scope of each guarantee: they must exist. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { CHECKERS } from "../lib/simulation/checkers/mod.ts";
import { SCOPES } from "../lib/simulation/explore/scopes.ts";
import { mutantNamed } from "../lib/simulation/mutants/mutants.ts";
import { PROJECT } from "./sources.ts";

Deno.test("the promises: every checker is named, with mutants and scopes that exist", async () => {
  const text = await Deno.readTextFile(join(PROJECT, "docs/guarantees.md"));
  const section = /## What is promised[\s\S]*?(?=\n## )/.exec(text)?.[0] ?? "";
  const named = (word: string) =>
    [...section.matchAll(new RegExp(`\\b${word}s?((?:,?\\s+\`[a-z-]+\`)+)`, "gi"))]
      .flatMap(([, names = ""]) => [...names.matchAll(/`([a-z-]+)`/g)].map(([, name]) => name));
  assert.deepEqual(named("checker").toSorted(), CHECKERS.map(({ name }) => name).toSorted());
  const mutants = named("mutant");
  assert.ok(mutants.length >= 15);
  for (const name of mutants) assert.ok(mutantNamed(name ?? ""), `there is no mutant ${name}`);
  const scopes = new Set(SCOPES.map(({ name }) => name));
  assert.deepEqual(named("scope").filter((name) => !scopes.has(name ?? "")), []);
});
