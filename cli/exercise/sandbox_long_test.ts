import assert from "node:assert/strict";
import { join } from "node:path";
import { handIn, runCli, SOLUTIONS } from "../../tests/course/hand_ins.ts";
import { withDirectory } from "../../tests/support/live_cluster.ts";

const { "clocks.ts": CLOCKS = "", "merge.ts": MERGE = "" } = SOLUTIONS;

/** Writes the files, and runs `exercise` on the first of them. */
async function exercise(dir: string, files: Record<string, string>) {
  await handIn(dir, files);
  const file = join(dir, Object.keys(files)[0] ?? "");
  return await runCli("exercise", file, "--seeds", "5", "--out", dir);
}

Deno.test("sandbox: a solution may import, print, and unite versions by their identity", () =>
  withDirectory(async (dir) => {
    const united = MERGE.replace(/const all = .*/, "const all = [...new Set([...a, ...b])];");
    assert.notEqual(united, MERGE);
    const { code, out, err } = await exercise(dir, {
      "mine/merge.ts": `import assert from "node:assert";
        import { merge as inner } from "../common/inner.ts";
        const { word } = await import(${JSON.stringify("./word.ts")});
        export function merge(a, b) { assert(a); console.log(word); return inner(a, b).values(); }`,
      "mine/word.ts": 'export const word = "called";',
      "common/inner.ts": united,
    });
    assert.equal(code, 0, out + err);
    assert.match(out, /^called\n[^]*All 5 clusters passed/);
  }));

Deno.test("sandbox: the code has no permission, even while it is loaded", () =>
  withDirectory(async (dir) => {
    const { code, out } = await exercise(dir, {
      "clocks.ts":
        `for (const name of ["read", "write", "net", "env", "sys", "run", "ffi", "import"]) {
          if (Deno.permissions.querySync({ name }).state === "granted") console.log("may", name);
        }
        try { Deno.readFileSync(new URL(import.meta.url)); } catch (e) { console.log(e.name); }
        ${CLOCKS}`,
    });
    assert.match(out, /^NotCapable\nAll 5 clusters passed/);
    assert.equal(code, 0);
  }));

Deno.test("sandbox: a file that exits, hangs, grows or solves another step does not pass", () =>
  withDirectory(async (dir) => {
    const cases = [
      ["quorum.ts", "Deno.exit(0);", 2, /must not call exit/],
      ["cart.ts", CLOCKS, 2, /exports 'mergeCarts\(a, b\)'/],
      ["clocks.ts", "export function compare() { for (;;); }", 1, /5 seconds .*\n {2}a = /],
      ["clocks.ts", "for (const all = [];;) all.push(new Uint8Array(1e7).fill(1));", 1, /1 GiB/],
    ] as const;
    for (const [name, source, expected, told] of cases) {
      const { code, out, err } = await exercise(dir, { [name]: source });
      assert.match(out + err, told);
      assert.equal(code, expected);
    }
  }));
