import assert from "node:assert/strict";
import { join } from "node:path";
import { withDirectory } from "./live_cluster.ts";
import { madeOnce, SHARED_FOLDER_VARIABLE } from "./made_once.ts";
import { runProgram } from "./programs.ts";

Deno.test("made once: of several processes one makes it, and all find it whole", () =>
  withDirectory(async (shared) => {
    const code = `import { madeOnce } from "${import.meta.resolve("./made_once.ts")}";
      const folder = await madeOnce("thing", async (folder) => {
        await new Promise((resolve) => setTimeout(resolve, 200));
        Deno.writeTextFileSync(folder + "/maker", String(Deno.pid));
      });
      console.log(Deno.readTextFileSync(folder + "/maker"));`;
    const env = { [SHARED_FOLDER_VARIABLE]: shared };
    const runs = [1, 2, 3].map(() => runProgram(Deno.execPath(), ["eval", code], { env }));
    const makers = (await Promise.all(runs)).map(({ out }) => out.trim());
    assert.deepEqual(makers, Array(3).fill(Deno.readTextFileSync(join(shared, "thing", "maker"))));
  }));

Deno.test("made once: what a failure has left is not used", async () => {
  const name = crypto.randomUUID();
  const failing = madeOnce(name, async (folder) => {
    await Deno.writeTextFile(join(folder, "half"), "");
    throw new Error("broken");
  });
  await assert.rejects(failing, /broken/);
  const folder = await madeOnce(name, (folder) => Deno.writeTextFile(join(folder, "whole"), ""));
  assert.deepEqual([...Deno.readDirSync(folder)].map(({ name }) => name), ["whole"]);
});
