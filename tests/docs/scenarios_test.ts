/** Tests that docs/scenarios.md documents every field that a scenario can have. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { FAULT_KINDS, kindsWith } from "../../lib/faults/fault_table.ts";
import { ACTS, ROUTINGS } from "../../lib/simulation/workload/workload_plan.ts";
import { DEVIATION_KINDS } from "../../lib/simulation/world/event_order.ts";
import { PROJECT } from "../support/sources.ts";
import { KEY_PATTERNS } from "../../lib/random/keys.ts";

const PARSERS = [
  "simulation/scenario/scenario.ts",
  "simulation/scenario/deviations.ts",
  "faults/read_fault.ts",
  "simulation/workload/workload_plan.ts",
  "simulation/workload/key_plan.ts",
];
/** Matches the places where a parser reads a field by name, such as `fields.number("atMs", …)`. */
const FIELD = /\b(?:fields|network|disk|node)\.\w+\(\s*"(\w+)"/g;

const page = await Deno.readTextFile(join(PROJECT, "docs/scenarios.md"));

Deno.test("docs: every kind of fault and of deviation has a row in scenarios.md", () => {
  const kinds = [...FAULT_KINDS, ...DEVIATION_KINDS];
  assert.deepEqual(kinds.filter((kind) => !page.includes(`\n| \`${kind}\``)), []);
});

Deno.test("docs: scenarios.md marks the kinds of faults that only the simulator has", () => {
  const marked = FAULT_KINDS.filter((kind) => page.includes(`\n| \`${kind}\` †`));
  assert.deepEqual(marked, kindsWith(({ simulatorOnly }) => simulatorOnly !== null));
});

Deno.test("docs: scenarios.md names every field of a scenario", async () => {
  const names: string[] = [...ACTS, ...ROUTINGS, ...KEY_PATTERNS];
  for (const parser of PARSERS) {
    const code = await Deno.readTextFile(join(PROJECT, "lib", parser));
    const fields = [...code.matchAll(FIELD)].map(([, name = ""]) => name);
    assert.ok(fields.length > 5, `the fields of ${parser} must be found`);
    names.push(...fields);
  }
  assert.deepEqual(names.filter((name) => !page.includes(`\`${name}\``)), []);
});
