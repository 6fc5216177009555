import assert from "node:assert/strict";
import { COMPUTING, LONGEST } from "./test_costs.ts";
import { countsOf, isTest, planOf, projectFiles, suiteOf } from "./test_plan.ts";

Deno.test("test plan: every test file is in exactly one batch", () => {
  const files = projectFiles().filter(isTest);
  assert.ok(files.includes("tools/test_plan_test.ts"));
  const { waiting, computing } = planOf(files);
  assert.deepEqual([...waiting, ...computing].flat().toSorted(), files);
  assert.ok(waiting.flat().includes("tests/store/cluster_test.ts"));
  assert.ok(computing.flat().includes("lib/simulation/regressions_test.ts"));
});

Deno.test("test plan: the lists of costs name only tests that exist", () => {
  const files = projectFiles().filter(isTest);
  const isUnused = (place: string) => !files.some((file) => file.startsWith(place));
  assert.deepEqual([...COMPUTING, ...LONGEST].filter(isUnused), []);
});

Deno.test("test plan: the longest start first, and a long file has a batch of its own", () => {
  const files = projectFiles().filter(isTest);
  const planFor = (suite: string) => planOf(files.filter((file) => suiteOf(file) === suite));
  assert.deepEqual(planFor("long").waiting.slice(0, 2), [[LONGEST[0]], [LONGEST[1]]]);
  assert.ok(planFor("quick").computing[0].includes("lib/simulation/regressions_test.ts"));
});

Deno.test("test plan: the README's command covers every room, a cluster of processes and a page", () => {
  const files = projectFiles().filter(isTest);
  const quick = files.filter((file) => suiteOf(file) === "quick");
  // The benchmarks have only long tests.
  const roomOf = (file: string) =>
    file.startsWith("tests/") ? "tests" : file.split("/").slice(0, -1).slice(0, 2).join("/");
  const roomsOf = (some: string[]) => new Set(some.map(roomOf)).add("cli/bench");
  assert.deepEqual(roomsOf(quick), roomsOf(files));
  assert.ok(
    quick.includes("tests/store/cluster_test.ts") &&
      quick.includes("tests/dashboard/dashboard_test.ts"),
  );
});

Deno.test("test plan: the end of a file's name chooses its task", () => {
  const files = [
    "a_test.ts",
    "a_long_test.ts",
    "a_release_test.ts",
    "a_outside_test.ts",
    "long_run_test.ts",
  ];
  assert.deepEqual(files.map(suiteOf), ["quick", "long", "release", "outside", "quick"]);
});

Deno.test("test plan: a run that ends badly is a failure, whatever it has printed", () => {
  const good = "ok | 12 passed (3 steps) | 0 failed | 1 ignored (2s)\n";
  const bad = "FAILED | 4 passed | 2 failed (1 step) (1m2s)\n";
  assert.deepEqual(countsOf(good, true), { passed: 12, failed: 0, leftOut: 0 });
  assert.deepEqual(countsOf(good + bad, false), { passed: 4, failed: 2, leftOut: 0 });
  assert.deepEqual(countsOf(good, false), { passed: 12, failed: 1, leftOut: 0 });
  assert.deepEqual(countsOf("error: Module not found", false), {
    passed: 0,
    failed: 1,
    leftOut: 0,
  });
  assert.equal(countsOf("ok | 0 passed | 0 failed (2ms)\n", true).failed, 1, "it has run nothing");
  assert.equal(countsOf("ok | 0 passed | 0 failed | 2 ignored (2ms)\n", true).failed, 0);
  const ignored = "a page (needs Chromium) ... ignored (0ms)\nLinux alone ... ignored (0ms)\n";
  assert.equal(countsOf(ignored + good, true).leftOut, 1);
});
