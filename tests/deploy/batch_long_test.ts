/**
 * Runs sweeps the way a Kubernetes indexed Job and a Slurm array would. `slurm_outside_test.ts`
 * uses a real Slurm.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { shardOf } from "../../cli/shards.ts";
import { withDirectory } from "../support/live_cluster.ts";
import { runOwn } from "../support/programs.ts";
import { PROJECT } from "../support/sources.ts";
import { verdictOf } from "./deploy_files.ts";

function dynamo(cwd: string, [name, ...args]: readonly string[], index?: number) {
  const env = { SLURM_ARRAY_TASK_ID: "", JOB_COMPLETION_INDEX: `${index ?? ""}` };
  return runOwn(`cli/${name}.ts`, args, { cwd, env });
}

Deno.test("fuzz: merged shards equal the whole run, and a missing one is named", () =>
  withDirectory(async (dir) => {
    const fuzz = (line: string, index?: number) => dynamo(dir, ["fuzz", ...line.split(" ")], index);
    const summaryOf = async (line: string, index?: number) => {
      const { code, out, err } = await fuzz(`${line} --json`, index);
      assert.equal(code, 0, err);
      return { ...JSON.parse(out), realMs: 0, seedsPerSecond: 0 };
    };
    const sweep = "--from 7 --seeds 2 --workers 1";
    const shard = (index: number) =>
      summaryOf(`${sweep} --shard auto --shards 3 --out shards`, index);
    await shard(0);
    const part = await fuzz("merge shards");
    assert.equal(part.code, 1);
    assert.match(part.err, /Only 1 of 2 seeds .* shards 2\/3, 3\/3/);
    await shard(1);
    assert.equal((await shard(2)).seeds, 0);
    assert.deepEqual(await summaryOf("merge shards"), await summaryOf(sweep));
    const wrong = { "--shard auto": /neither is set/, "merge shards --churn": /takes no --churn/ };
    for (const [line, why] of Object.entries(wrong)) {
      const { code, err } = await fuzz(line);
      assert.equal(code, 2);
      assert.match(err, why);
    }
    const path = join(dir, "shards/shard-2-of-3.json");
    const stored = JSON.parse(await Deno.readTextFile(path));
    stored.summary.failures = [{ seed: 8, violations: [{ checker: "any", message: "lost" }] }];
    await Deno.writeTextFile(path, JSON.stringify(stored));
    const failed = await fuzz("merge shards");
    assert.equal(failed.code, 1);
    assert.match(failed.out, /failing seeds: 8/);
    assert.match(failed.err, /seed 8 does not fail here/);
  }));

Deno.test("the arguments of deploy/batch/job.yaml run the last of its shards", () =>
  withDirectory(async (dir) => {
    const job = await Deno.readTextFile(join(PROJECT, "deploy/batch/job.yaml"));
    const completions = Number(/completions: (\d+)/.exec(job)?.[1]);
    const index = completions - 1;
    const args = (/args:\n((?: +- .*\n)+)/.exec(job)?.[1] ?? "")
      .replace("$(JOB_COMPLETION_INDEX)", `${index}`).replace("/results/", "").match(/(?<= - ).*/g);
    const { code, err } = await dynamo(dir, [...args ?? [], "--set", "rings=1"], index);
    assert.equal(code, 0, err);
    const result = JSON.parse(await Deno.readTextFile(join(dir, `shards/${index}/result.json`)));
    assert.equal(result.environment.shard, `${completions}/${completions}`);
    assert.ok(result.rows.length > 0);
  }));

/**
 * Runs the tasks of an array with the variables that Slurm would set. Returns each task's shard, or
 * its error.
 */
async function submit(dir: string, ids: readonly number[], step = 1): Promise<string[]> {
  const stub = '#!/bin/sh\nfor out; do :; done\necho "$out"; env | grep ^SLURM_ARRAY_TASK_\n';
  await Deno.writeTextFile(join(dir, "dynamo"), stub, { mode: 0o755 });
  const args = [join(PROJECT, "deploy/batch/sweep.sbatch"), join(dir, "out"), "fuzz"];
  return await Promise.all(ids.map(async (ID) => {
    const array = { ID, MIN: ids[0], MAX: ids.at(-1), STEP: step, COUNT: ids.length };
    const { success, output } = await verdictOf("sh", args, {
      PATH: `${dir}:${Deno.env.get("PATH")}`,
      ...Object.fromEntries(
        Object.entries(array).map(([k, v]) => [`SLURM_ARRAY_TASK_${k}`, `${v}`]),
      ),
    });
    if (!success) return output;
    const [out, ...variables] = output.trim().split("\n");
    assert.equal(out, join(dir, "out", `${ID}`));
    try {
      const shard = shardOf(
        { shard: "auto" },
        Object.fromEntries(variables.map((v) => v.split("="))),
      );
      return `${shard?.i}/${shard?.n}`;
    } catch (error) {
      return (error as Error).message;
    }
  }));
}

async function assertRefused(tasks: Promise<string[]>, why: RegExp): Promise<void> {
  for (const said of await tasks) assert.match(said, why);
}

Deno.test("sweep.sbatch: a later array repeats tasks of the first one", async () => {
  for (const [first, step] of [[1, 1], [0, 1], [5, 3]] as const) {
    await withDirectory(async (dir) => {
      const tasks = (...shards: number[]) => shards.map((i) => first + (i - 1) * step);
      const all = ["1/5", "2/5", "3/5", "4/5", "5/5"];
      assert.deepEqual(await submit(dir, tasks(1, 2, 3, 4, 5), step), all);
      for (const again of [[1], [2], [2, 5], [1, 2], [1, 2, 5]]) {
        assert.deepEqual(await submit(dir, tasks(...again)), again.map((i) => `${i}/5`));
      }
      await assertRefused(submit(dir, tasks(1, 2, 3, 4, 5, 6), step), /\.array .* has no task/);
      if (step > 1) await assertRefused(submit(dir, [first + 1]), /has no task 6/);
    });
  }
});

Deno.test("sweep.sbatch: a part of an unknown array is refused, and spoils nothing", () =>
  withDirectory(async (dir) => {
    await assertRefused(submit(dir, [2]), /would run the whole sweep/);
    await assertRefused(submit(dir, [1, 2, 5]), /with gaps/);
    // This imitates a sweep whose submitting script wrote no `.array` file.
    await Deno.mkdir(join(dir, "out/3"), { recursive: true });
    await assertRefused(submit(dir, [1]), /out\/3 is of another array/);
    assert.deepEqual(await submit(dir, [1, 2, 3]), ["1/3", "2/3", "3/3"]);
    await Deno.writeTextFile(join(dir, "out/.array"), "");
    await assertRefused(submit(dir, [2]), /\.array is damaged/);
  }));
