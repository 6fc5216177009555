/**
 * Tests that every experiment run by a release still opens completely, and is not judged by later
 * rules.
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { mergeRuns, resultIn } from "../../cli/experiment/directory.ts";
import { runInto } from "../../cli/experiment/run.ts";
import { reportView } from "../../contract/report_views.ts";
import { preparePlan } from "../../lib/experiments/prepare.ts";
import { reportHtml } from "../../lib/experiments/report/report_html.ts";
import { readResult } from "../../lib/experiments/report/result.ts";
import { runPoint } from "../../lib/experiments/runner.ts";
import { withDirectory } from "../support/live_cluster.ts";
import { pageOf } from "../support/markdown.ts";
import { PROJECT } from "../support/sources.ts";
import { FIXTURES, type Release, releasesFrom, shareOf, type Suite } from "./released.ts";
import { readJson, releasesWith } from "./released_fixtures.ts";

const FILE = "experiments.json.br";

export function testExperiments(suite: Suite): void {
  shareOf(suite, releasesWith(FILE)).forEach(testRuns);
  // The first release is skipped, as users could not define experiments in it.
  const manuals = shareOf(suite, releasesFrom("04a3087"));
  Deno.test("the own experiment of each release's manual runs", () => runsManuals(manuals));
}

async function assertOpens(dir: string, points: string, stored: unknown): Promise<void> {
  const result = readResult(stored);
  const { version } = result.environment;
  const lines = points.trim().split("\n");
  const header = JSON.parse(lines[0]);
  const prepared = preparePlan(header);
  const { experiment } = prepared;
  const { answer, summary } = reportView({ experiment, result });
  assert.ok(answer.includes(`begun by release ${version}`));
  // The reports of 0.1.0 had no summaries.
  const hasOwn = summary.some(({ table }) => table.name !== "The main figures");
  if (version !== "0.1.0") assert.equal(hasOwn, experiment.summary !== undefined);
  assert.doesNotMatch(reportHtml(experiment, result), /undefined|NaN/);

  const flags = { seed: header.seed, set: header.given, workers: 1 };
  const run = () => runInto(dir, prepared, flags, AbortSignal.abort());
  Deno.writeTextFileSync(join(dir, "points.jsonl"), points);
  Deno.writeTextFileSync(join(dir, "result.json"), JSON.stringify(stored));
  assert.deepEqual((await run()).result, stored, "its verdicts stay");

  const merged = await mergeRuns([dir]);
  const made = await resultIn(join(dir, "merged"), merged.prepared, merged);
  assert.deepEqual([made.environment.version, made.checks], [version, []]);
  assert.ok(made.notChecked?.[0].reason.endsWith(`these are of ${version}`));
  assert.deepEqual([made.rows.length, made.series], [result.rows.length, result.series]);

  if (header.points === prepared.pointCount) return;
  Deno.writeTextFileSync(join(dir, "points.jsonl"), lines.slice(0, -1).join("\n"));
  await assert.rejects(run, new RegExp(`${version} began this run with a grid of `));
}

function testRuns(release: Release): void {
  Deno.test(`${release}: every experiment's run opens`, async (t) => {
    const runs = readJson(FIXTURES, release, FILE);
    assert.notDeepEqual(runs, []);
    for (const { points, result } of runs) {
      await t.step(
        result.experiment,
        () => withDirectory((dir) => assertOpens(dir, points, result)),
      );
    }
  });
}

async function runsManuals(releases: readonly Release[]): Promise<void> {
  // The definitions go into a set, because several manuals show the same file.
  const definitions = new Set(
    releases.map((release) => {
      const page = releasesFrom("86f67dd0").includes(release) ? "questions.md" : "experiments.md";
      const path = `${release}:docs/${page}`;
      const text = execFileSync("git", ["show", path], { cwd: PROJECT, encoding: "utf8" });
      return pageOf(path, text).blocks.find(({ language }) => language === "json").code;
    }),
  );
  for (const definition of definitions) {
    const prepared = preparePlan({
      experiment: JSON.parse(definition).name,
      definition,
      given: {},
    });
    assert.equal(prepared.pointCount, 8);
    const { series } = await runPoint(prepared, 4, "1", new AbortController().signal);
    const [{ quorums, sloppy, served, stale, lost }] = series.all;
    assert.deepEqual([quorums, sloppy, stale, lost], ["3/2/2", false, 0, 0]);
    assert.ok(served > 0 && served < 100, `${served}% are served`);
  }
}
