import assert from "node:assert/strict";
import { Fields } from "../../lib/config/fields.ts";
import { CONFIG_CHOICES } from "../../lib/dynamo/types/config.ts";
import { FAULT_KINDS } from "../../lib/faults/fault_table.ts";
import { KEY_PATTERNS } from "../../lib/random/keys.ts";
import { readFiles, withFiles } from "../../lib/readers/named_files.ts";
import { parseScenario } from "../../lib/simulation/scenario/scenario.ts";
import { ROUTINGS } from "../../lib/simulation/workload/workload_plan.ts";
import { DEVIATION_KINDS } from "../../lib/simulation/world/event_order.ts";
import { mayRecur } from "./drawn_faults.ts";
import { drawQuestion } from "./drawn_question.ts";

const SCENARIOS = Array.from({ length: 2_000 }, (_, seed) => {
  const { question: _question, runs: _runs, files = {}, ...scenario } = drawQuestion(seed);
  return withFiles(scenario, readFiles(new Fields("files", files)));
});

const NOT_DRAWN = [
  // These fields only label a file, except the seed, which the run of a question sets.
  ...["format", "version", "release", "name", "seed"].map((name) => `scenario.${name}`),
  // The file readers remove these fields before a scenario is parsed.
  "scenario.workload.ycsb",
  "scenario.network.zonesAre",
  // A question may not have stored keys, or settings of single nodes.
  "scenario.stored",
  "scenario.nodeConfig",
  // The parser knows these fields only in order to reject them.
  ...FAULT_KINDS.filter((kind) => !mayRecur({ kind }))
    .map((kind) => `scenario.faults(${kind}).everyMs`),
];

/**
 * Returns every object nested in `value`, with its path. Each kind of fault or deviation gets its
 * own path.
 */
function objectsIn(value: unknown, path: string): [string, Record<string, unknown>][] {
  if (typeof value !== "object" || value === null || path.endsWith(".zones")) return [];
  if (Array.isArray(value)) return value.flatMap((each) => objectsIn(each, path));
  const object = value as Record<string, unknown>;
  const kind = object.kind ?? object.do ?? "mix";
  const place = kind === "mix" ? path : `${path}(${kind})`;
  const inner = Object.entries(object).flatMap(([name, each]) =>
    objectsIn(each, `${place}.${name}`)
  );
  return [[place, object], ...inner];
}

/**
 * Returns the fields that the parser accepts in `object`. It reads them from the parser's error for
 * an unknown field, so no list here can go out of date.
 */
function knownFields(scenario: unknown, object: Record<string, unknown>): string[] {
  object.misspelt = 1;
  try {
    parseScenario(scenario);
  } catch (error) {
    const [, list] = /known fields here are (.*): current/.exec(`${error}`) ?? [];
    if (list === undefined) throw error;
    return list.split(", ");
  } finally {
    delete object.misspelt;
  }
  assert.fail(`the parser takes any field in ${JSON.stringify(object)}`);
}

Deno.test("drawn questions: a seed gives one question, which JSON can hold", () => {
  for (let seed = 0; seed < 24; seed++) {
    assert.deepEqual(JSON.parse(JSON.stringify(drawQuestion(seed))), drawQuestion(seed));
  }
});

Deno.test("drawn questions: every field that the parser knows is drawn", () => {
  const known = new Map<string, string[]>();
  const drawn = new Set(NOT_DRAWN);
  for (const scenario of SCENARIOS) {
    for (const [place, object] of objectsIn(scenario, "scenario")) {
      if (!known.has(place)) known.set(place, knownFields(scenario, object));
      for (const name of Object.keys(object)) drawn.add(`${place}.${name}`);
    }
  }
  const fields = [...known].flatMap(([place, names]) => names.map((name) => `${place}.${name}`));
  assert.deepEqual(fields.filter((field) => !drawn.has(field)), []);
});

Deno.test("drawn questions: all are valid, and every kind of fault and every choice is drawn", () => {
  const scenarios = SCENARIOS.map((each) => parseScenario(each));
  const mixes = scenarios.map(({ workload }) => workload).filter((each) => each.kind === "mix");
  const assertDrawn = (all: readonly string[], drawn: readonly unknown[]) =>
    assert.deepEqual(all.filter((each) => !drawn.includes(each)), []);
  assertDrawn(FAULT_KINDS, scenarios.flatMap(({ faults }) => faults.map(({ kind }) => kind)));
  assertDrawn(DEVIATION_KINDS, scenarios.flatMap(({ order = [] }) => order.map((each) => each.do)));
  assertDrawn(ROUTINGS, mixes.map(({ routing }) => routing));
  assertDrawn(KEY_PATTERNS, mixes.map(({ pattern }) => pattern));
  for (const [name, choices] of Object.entries(CONFIG_CHOICES)) {
    assertDrawn(choices, scenarios.map(({ config }) => config[name as keyof typeof config]));
  }
});
