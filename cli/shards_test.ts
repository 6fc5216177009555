import assert from "node:assert/strict";
import { namedShards, shardOf } from "./shards.ts";

const AUTO = { shard: "auto" } as const;

function slurm(task: Record<string, string | number>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(task).map(([name, value]) => [`SLURM_ARRAY_TASK_${name}`, `${value}`]),
  );
}

Deno.test("--shard auto numbers the tasks of an array from 1, wherever it starts", () => {
  for (const [MIN, STEP] of [[0, 1], [1, 1], [100, 1], [5, 3]] as const) {
    for (const i of [1, 2, 3]) {
      const env = slurm({ ID: MIN + (i - 1) * STEP, MIN, MAX: MIN + 2 * STEP, STEP, COUNT: 3 });
      assert.deepEqual(shardOf(AUTO, env), { i, n: 3 });
    }
  }
  assert.deepEqual(shardOf(AUTO, slurm({ ID: 8, MIN: 7, COUNT: 2 })), { i: 2, n: 2 });
  assert.deepEqual(shardOf(AUTO, slurm({ ID: 1, MIN: 1, COUNT: 1 })), { i: 1, n: 1 });
  const alone = slurm({ ID: 2, MIN: 2, COUNT: 1 });
  assert.deepEqual(shardOf({ ...AUTO, shards: 1 }, alone), { i: 1, n: 1 });
  assert.deepEqual(shardOf({ ...AUTO, shards: 4 }, { JOB_COMPLETION_INDEX: "0" }), { i: 1, n: 4 });
});

Deno.test("without --shard auto, the variables of a batch system are ignored", () => {
  const env = slurm({ ID: 8, MIN: 7, COUNT: 2 });
  assert.equal(shardOf({}, env), undefined);
  assert.deepEqual(shardOf({ shard: { i: 1, n: 5 } }, env), { i: 1, n: 5 });
});

Deno.test("--shard auto says why it cannot tell the shard", () => {
  const wrong: [number | undefined, Record<string, string>, RegExp][] = [
    [undefined, {}, /SLURM_ARRAY_TASK_ID .* or JOB_COMPLETION_INDEX .* neither is set/],
    [undefined, { JOB_COMPLETION_INDEX: "0" }, /needs --shards/],
    [4, { JOB_COMPLETION_INDEX: "4" }, /JOB_COMPLETION_INDEX .* from 0 to 3: it is '4'/],
    [undefined, slurm({ ID: 1, COUNT: 3 }), /SLURM_ARRAY_TASK_MIN .* it is not set/],
    [undefined, slurm({ ID: "x", MIN: 1, COUNT: 3 }), /SLURM_ARRAY_TASK_ID .* it is 'x'/],
    [undefined, slurm({ ID: 4, MIN: 1, COUNT: 3 }), /from 1 to 3: it is '4'/],
    [undefined, slurm({ ID: 1, MIN: 1, MAX: 5, COUNT: 3 }), /3 tasks from 1 to 5, with gaps/],
    [undefined, slurm({ ID: 2, MIN: 1, MAX: 5, STEP: 2, COUNT: 3 }), /with gaps/],
    [undefined, slurm({ ID: 2, MIN: 2, COUNT: 1 }), /the whole sweep in task 2.*--shard i\/n/],
    [4, slurm({ ID: 1, MIN: 1, COUNT: 3 }), /the size of the Slurm array, 3: it is 4/],
  ];
  for (const [shards, env, message] of wrong) {
    assert.throws(() => shardOf(shards === undefined ? AUTO : { ...AUTO, shards }, env), message);
  }
  assert.throws(() => shardOf({ shards: 2 }, {}), /--shards needs --shard auto/);
});

Deno.test("a long list of shards is shortened", () => {
  const numbers = Array.from({ length: 12 }, (_, index) => index + 1);
  assert.match(namedShards(numbers, 20), /^shards 1\/20, .* 10\/20 and 2 more$/);
});
