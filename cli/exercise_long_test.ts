import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { runProgram } from "../tests/support/programs.ts";

const VERSIONS = new URL("../lib/dynamo/versions/versions.ts", import.meta.url).href;

const SCRIPT = fileURLToPath(new URL("./exercise.ts", import.meta.url));
const RIGHT =
  `import { versioning } from "${VERSIONS}";\nexport const merge = versioning("dvv").merge;`;

/**
 * Runs `exercise` on the source. After a failure it also runs the printed replay command, once with
 * each of `edits` as the source.
 */
async function exercise(source: string, args: string[] = [], edits: string[] = []) {
  const folder = await Deno.makeTempDir({ prefix: "my work " });
  const file = join(folder, "merge.ts");
  await Deno.writeTextFile(file, source);
  const first = await runProgram(Deno.execPath(), [
    "run",
    "-A",
    SCRIPT,
    file,
    "--out",
    folder,
    ...args,
  ]);
  const [, printed] = /^replay: deno task exercise (.*)/m.exec(first.out) ?? [];
  const replays = [];
  for (const edit of edits) {
    await Deno.writeTextFile(file, edit);
    replays.push(
      await runProgram("sh", ["-c", `"$0" run -A "$1" ${printed}`, Deno.execPath(), SCRIPT]),
    );
  }
  await Deno.remove(folder, { recursive: true });
  return { ...first, replays };
}

Deno.test("exercise: a merge that keeps the newest version loses writes, the store's own does not", async () => {
  const source =
    "export const merge = (a, b) => [...a, ...b].sort((x, y) => y.stampUs - x.stampUs).slice(0, 1);";
  const newest = await exercise(source, [], [source, RIGHT]);
  assert.equal(newest.code, 1);
  assert.match(newest.out, /fails (no-lost-write|exact-siblings):/);
  const call = /Your merge dropped a version .*\n {2}a += .+\n {2}b += .+\n {2}merge\(a, b\) = /;
  assert.match(newest.out, call);
  // The printed command fails until the function is repaired.
  assert.deepEqual(newest.replays.map(({ code }) => code), [1, 0]);
  assert.match(newest.replays[0]?.out ?? "", call);
  const right = await exercise(RIGHT, ["--seeds", "10"]);
  assert.equal(right.code, 0, right.out);
  assert.match(right.out, /All 10 clusters passed/);
});

Deno.test("exercise: a file without the function is refused", async () => {
  const { code, err } = await exercise("export const unite = 1;");
  assert.equal(code, 2);
  assert.match(err, /must be a file that exports 'merge\(a, b\)'/);
});

Deno.test("exercise: --start keeps a student's work, and a starter's failure can be replayed", async () => {
  const folder = await Deno.makeTempDir();
  const run = (...args: string[]) => runProgram(Deno.execPath(), ["run", "-A", SCRIPT, ...args]);
  await Deno.writeTextFile(join(folder, "merge.ts"), "mine");
  const started = await run("--start", folder);
  assert.match(started.out, /^wrote .*clocks.ts.*\nkept .*merge.ts.*\nwrote .*\nwrote .*\nBegin /);
  assert.equal(await Deno.readTextFile(join(folder, "merge.ts")), "mine");
  const first = await run(join(folder, "cart.ts"), "--out", folder);
  const [, printed = ""] = /^replay: deno task exercise (.*)/m.exec(first.out) ?? [];
  for (const { code, out } of [first, await run(...printed.split(" "))]) {
    assert.equal(code, 1);
    assert.match(out, /removes \w+, and writes.*Your mergeCarts\(a, b\) brought back/s);
  }
  await Deno.remove(folder, { recursive: true });
});
