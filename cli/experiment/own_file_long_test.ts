import assert from "node:assert/strict";
import { join } from "node:path";
import { preparePlan } from "../../lib/experiments/prepare.ts";
import { runPoint } from "../../lib/experiments/runner.ts";
import { withDirectory } from "../../tests/support/live_cluster.ts";
import { runOwn } from "../../tests/support/programs.ts";
import { PROJECT } from "../../tests/support/sources.ts";
import { sourceOf } from "./own_file.ts";

async function example(name, point, operation = "all") {
  const path = join(PROJECT, "examples", `${name}.json`);
  assert.ok(Deno.readTextFileSync(path).trim().split("\n").length <= 15, name);
  const prepared = preparePlan({ ...await sourceOf(path, {}), given: {} });
  const { rows, series, warnings = [] } = await runPoint(
    prepared,
    point,
    "1",
    new AbortController().signal,
  );
  const { engine, experiment } = prepared;
  const judged = experiment.judge({
    engine,
    rows,
    series,
    allWarnings: warnings.map((text) => `At 1 point, ${text}`),
  });
  // The last point of `saturation` is an overload on purpose.
  const expected = name === "saturation" ? ["Some requests failed"] : [];
  assert.deepEqual(judged.warnings.map((text) => text.split(",")[0]), expected, name);
  return { ...[...rows, ...series.all].find((row) => row.operation === operation), rows, series };
}

Deno.test("the examples agree with the models of docs/questions.md", async () => {
  const near = (value, model, share) =>
    assert.ok(Math.abs(value / model - 1) < share, `${value} for ${model}`);
  near((await example("skew", 0)).p999, 9.3, 0.1);
  near((await example("siblings", 4)).siblings, Math.sqrt(8 * Math.PI) - 1 / 3, 0.05);
  // The cheapest run has a single exchange.
  const exchangeBytes = async (point) =>
    Math.min(...(await example("repair", point)).series.runs.map(({ repairBytes }) => repairBytes));
  near(await exchangeBytes(4) - await exchangeBytes(0), 25 * 1_020, 0.15);
  near((await example("crashes", 2)).served, 67.6, 0.05);
  near((await example("saturation", 5)).throughput, 750, 0.02);
  near((await example("regions", 3)).p50, 150, 0.002);
  // Chance moves the share of puts, and with it the throughput by about 2%.
  const { throughput, operations, rows: [, puts] } = await example("ycsb", 1);
  const putShare = puts.operations / operations;
  near(putShare, 0.05, 0.15);
  near(throughput, 16_000 / ((1 - putShare) * 2.05 + putShare * 16.05), 0.02);
  near((await example("replace", 1)).recoverMs, 1_000 * 250 * 4_300 / 50_000, 0.1);
  near((await example("slow-node", 3)).p99, 7.96, 0.04);
  near(100 - (await example("paper-scale", 0, "put")).served, 8.6, 0.35);
});

Deno.test("a report's directory repeats its run without the files, and replaces none of the user's", async () => {
  await withDirectory(async (dir) => {
    const run = (file, out, ...more) =>
      runOwn("cli/experiment.ts", ["run", join(dir, file), "--out", join(dir, out), ...more]);
    const read = (name) => Deno.readTextFileSync(join(dir, name));
    const text = JSON.stringify({
      question: "Why?",
      network: { latency: "all=exp(1)" },
      workload: { trace: "log" },
    });
    Deno.writeTextFileSync(join(dir, "own.json"), text);
    Deno.writeTextFileSync(join(dir, "log"), "time,key,op\n0,a,set\n1,a,get\n2,a,scan\n");
    assert.match((await run("own.json", ".")).err, /1 row with .*'scan'.*own.json is kept/s);
    assert.equal(read("own.json"), text);
    await run("own.json", "a", "--seed", "7");
    Deno.removeSync(join(dir, "log"));
    await run("a/own.json", "b");
    assert.equal(read("b/rows.csv"), read("a/rows.csv"));
    assert.notEqual(read("b/rows.csv"), read("rows.csv"));
  });
});

Deno.test("a question that cannot fit is refused before it writes a file, but its small shard runs", async () => {
  await withDirectory(async (dir) => {
    const [file, out] = [join(dir, "own.json"), join(dir, "out")];
    const question = {
      question: "Why?",
      config: { gossipIntervalMs: 1_000 },
      workload: { operations: 10 },
      vary: { nodes: [5, 10_000] },
    };
    Deno.writeTextFileSync(file, JSON.stringify(question));
    const run = (...more) => runOwn("cli/experiment.ts", ["run", file, "--out", out, ...more]);
    const { code, err } = await run();
    assert.equal(code, 2);
    assert.match(err, /needs at least 13.0 GiB .* 10,000 gossiping nodes, but the heap has only/);
    assert.throws(() => Deno.statSync(out), Deno.errors.NotFound);
    assert.equal((await run("--shard", "1/2")).code, 0);
  });
});
