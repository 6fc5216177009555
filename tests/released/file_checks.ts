/**
 * Tests that the files that each release made still work. `tools/record_release.ts` records them.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { readLesson } from "../../islands/lesson/lesson.ts";
import { readResult } from "../../lib/experiments/report/result.ts";
import { runScenario } from "../../lib/simulation/run.ts";
import { RELEASE, releaseNote } from "../../lib/simulation/scenario/release.ts";
import { parseScenarioText } from "../../lib/simulation/scenario/scenario.ts";
import { withDirectory } from "../support/live_cluster.ts";
import { assertKeeps, FixtureTests, readJson } from "./released_fixtures.ts";
import { until } from "../support/until.ts";
import { PROJECT } from "../support/sources.ts";
import { Checkout } from "./checkout.ts";

const run = (scratch: string, program: string, args: string[]) =>
  new Checkout(PROJECT, scratch).deno(["run", "-A", "-q", program, ...args]);

export const FILE_TESTS = new FixtureTests();

FILE_TESTS.add("scenario.json", "a scenario with all faults is read unchanged, and runs", (dir) => {
  const scenario = parseScenarioText(Deno.readTextFileSync(join(dir, "scenario.json")));
  const file = readJson(dir, "scenario.json");
  assertKeeps({ ...scenario, release: file.release }, file);
  if (file.release !== RELEASE) assert.match(releaseNote(file) ?? "", /trace may differ/);
  const { violations, operations } = runScenario(scenario);
  assert.deepEqual([violations, operations.total], [[], 50]);
});

FILE_TESTS.add(
  "shard1",
  "the shards of an experiment are merged",
  (dir) =>
    withDirectory(async (out) => {
      const shards = ["shard1", "shard2"].map((shard) => join(dir, shard));
      await new Checkout(PROJECT, out).run("cli/experiment.ts", ["merge", ...shards, "--out", out]);
      const rows = shards.flatMap((shard) => readResult(readJson(shard, "result.json")).rows);
      assert.equal(rows.length, 2);
      assertKeeps(readJson(out, "result.json").rows, rows);
    }),
);

FILE_TESTS.add(
  "shard1",
  "an experiment that was stopped goes on",
  (dir) =>
    withDirectory(async (out) => {
      // With its `shard` field cleared, the first shard looks like an unsharded run that was stopped
      // after one point.
      const points = Deno.readTextFileSync(join(dir, "shard1", "points.jsonl"))
        .replace('"shard":"1/2"', '"shard":null');
      Deno.writeTextFileSync(join(out, "points.jsonl"), points);
      const args = ["run", "sibling-explosion", "--set", "writes=10", "--resume", "--out", out];
      const { code, err } = await run(out, "cli/experiment.ts", args);
      assert.equal(code, 0, err);
      const isOlder = !points.includes(`"version":"${RELEASE}"`);
      assert.equal(/^warning: \S+ has points of .* They are kept/m.test(err), isOlder, err);
      const [, kept, added] = Deno.readTextFileSync(join(out, "points.jsonl")).split("\n");
      assertKeeps(JSON.parse(kept as string), JSON.parse(points.split("\n")[1] as string));
      assert.equal(JSON.parse(added as string).index, 1);
    }),
);

FILE_TESTS.add(
  "fuzz",
  "the shards of a fuzz run are merged",
  (dir) =>
    withDirectory(async (cwd) => {
      const { code, out, err } = await run(cwd, "cli/fuzz.ts", [
        "merge",
        join(dir, "fuzz"),
        "--json",
      ]);
      assert.equal(code, 0, err);
      const isOlder = readJson(dir, "fuzz", "shard-1-of-2.json").version !== RELEASE;
      assert.equal(/^warning: \S+ made these shards/.test(err), isOlder, err);
      const events = (i: number) => readJson(dir, "fuzz", `shard-${i}-of-2.json`).summary.events;
      assertKeeps(JSON.parse(out), { seeds: 2, events: events(1) + events(2) });
    }),
);

FILE_TESTS.add(
  "dashboard",
  "the dashboard shows, compares and resumes its runs",
  (dir) =>
    withDirectory(async (data) => {
      for (const { name } of Deno.readDirSync(join(dir, "dashboard"))) {
        const bytes = gunzipSync(Deno.readFileSync(join(dir, "dashboard", name)));
        Deno.writeFileSync(join(data, name.replace(/\.gz$/, "")), bytes);
      }
      await using server = await new Checkout(PROJECT, data).serveDashboard(data);
      const text = async (path: string, method = "GET") => {
        const response = await fetch(`${server.url}${path}`, { method });
        const body = await response.text();
        assert.ok(response.ok, `${path}: ${body}`);
        return body;
      };
      const json = async (path: string) => JSON.parse(await text(path));
      assertKeeps(await json("/api/runs"), readJson(dir, "runs.json"));
      assertKeeps(await json("/api/runs/1/files/result.json"), readJson(dir, "run1_result.json"));
      assert.match(await text("/runs/compare?run=1&run=2"), /<svg/);
      await text("/api/runs/3/resume", "POST");
      await until("run 3 is done", async () => (await json("/api/runs/3")).state === "done");
      const { rows } = await json("/api/runs/3/files/result.json");
      assert.equal(new Set(rows.map(({ quorums }: { quorums: string }) => quorums)).size, 4);
    }),
);

FILE_TESTS.add("lesson.json", "a lesson and an exercise are read unchanged", (dir) => {
  for (const file of ["lesson.json", "exercise.json"]) {
    assertKeeps(readLesson(readJson(dir, file)), readJson(dir, file), file);
  }
});
