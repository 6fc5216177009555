import assert from "node:assert/strict";
import { join } from "node:path";
import { emptySummary } from "../../lib/simulation/scenario/fuzz.ts";
import { withDirectory } from "../../tests/support/live_cluster.ts";
import { mergeShards, seedsOf, type Sweep, writeShard } from "./shard_file.ts";

const SWEEP: Sweep = { from: 10, seeds: 4 };

/** Writes a shard in which the first seed has failed, and returns its path. */
function write(dir: string, i: number, { n = 2, sweep = SWEEP, seeds = 2 } = {}): string {
  const violations = [{ checker: "durability", message: "lost", key: "k" }];
  const failures = [{ seed: seedsOf(sweep, { i, n }).from, violations }];
  writeShard(dir, { i, n }, { sweep, summary: { ...emptySummary(), seeds, failures }, realMs: 1 });
  return join(dir, `shard-${i}-of-${n}.json`);
}

Deno.test("the shards of a fuzz run have each seed once", () => {
  for (const [seeds, n] of [[1, 1], [2, 5], [7, 3], [100_000_000, 99_999]] as const) {
    let next = 5;
    for (let i = 1; i <= n; i++) {
      const part = seedsOf({ from: 5, seeds }, { i, n });
      assert.equal(part.from, next);
      assert.ok(Math.abs(part.seeds - seeds / n) < 1);
      next += part.seeds;
    }
    assert.equal(next, 5 + seeds);
  }
});

Deno.test("fuzz merge keeps all failures, and names missing and stopped shards", () =>
  withDirectory((dir) => {
    write(dir, 2, { seeds: 1 });
    assert.deepEqual(mergeShards([dir]).unfinished, [1, 2]);
    const { summary, unfinished } = mergeShards([write(dir, 2), write(dir, 1)]);
    assert.deepEqual(unfinished, []);
    const failures = summary.failures.map(({ seed, violations }) => [seed, violations[0]?.key]);
    assert.deepEqual(failures, [[10, "k"], [12, "k"]]);
    return Promise.resolve();
  }));

Deno.test("fuzz merge says nothing of a situation that its shards have not counted", () =>
  withDirectory(async (dir) => {
    for (const path of [write(dir, 1), write(dir, 2)]) {
      const text = await Deno.readTextFile(path);
      await Deno.writeTextFile(path, text.replaceAll(/"guard fenced"(:0)?,/g, ""));
    }
    const { sometimes, never } = mergeShards([dir]).summary;
    assert.ok(!("guard fenced" in sometimes) && !never.includes("guard fenced"));
    assert.ok(never.includes("guard fence-during-write"));
  }));

Deno.test("fuzz merge names the files of another split, wherever they stand", () =>
  withDirectory((dir) => {
    const [first, last] = [write(dir, 1, { n: 1 }), write(dir, 3, { n: 3 })];
    for (const i of [1, 2]) write(dir, i);
    const end = `other splits: ${last} (of 3), ${first} (of 1)`;
    assert.throws(() => mergeShards([dir]), ({ message }: Error) => message.endsWith(end));
    return Promise.resolve();
  }));

Deno.test("fuzz merge refuses repeated, foreign and damaged shards", () =>
  withDirectory(async (dir) => {
    assert.throws(() => mergeShards([dir]), /contains no finished shard/);
    const first = write(dir, 1);
    const refuses = (other: string, why: RegExp) =>
      assert.throws(() => mergeShards([first, other]), why);
    refuses(dir, /shard 1\/2 is repeated/);
    refuses(join(dir, "absent"), /Cannot read .*absent/);
    refuses(write(dir, 2, { n: 3 }), /different splits.*shard-1-of-2\.json \(of 2\)$/);
    const foreign: [Partial<Sweep>, RegExp][] = [
      [{ from: 11 }, /--from is 11 there, and 10 in/],
      [{ seeds: 5 }, /--seeds is 5/],
      [{ faults: "none" }, /--faults is none/],
      [{ churn: true }, /--churn is given/],
      [{ readFanout: "all" }, /--read-fanout is all/],
    ];
    for (const [other, why] of foreign) {
      refuses(write(dir, 2, { sweep: { ...SWEEP, ...other } }), why);
    }
    const second = write(dir, 2);
    const text = await Deno.readTextFile(second);
    const damaged: [string, RegExp][] = [
      [text.slice(0, -20), /it is cut or damaged/],
      [text.replace(/"version":"[^"]+"/, '"version":"0.0.1"'), /version is 0\.0\.1 there/],
      [text.replace('"events":0', '"events":"0"'), /summary\.events: .*expected number/],
    ];
    for (const [content, why] of damaged) {
      await Deno.writeTextFile(second, content);
      refuses(second, why);
    }
  }));

Deno.test("fuzz merge reads a shard above the limit for users' JSON files", () =>
  withDirectory((dir) => {
    const path = write(dir, 1, { n: 1, seeds: 4 });
    Deno.writeFileSync(path, new Uint8Array(128 * 2 ** 20).fill(32), { append: true });
    assert.deepEqual(mergeShards([path]).unfinished, []);
    return Promise.resolve();
  }));
