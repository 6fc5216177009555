import assert from "node:assert/strict";
import { join } from "node:path";
import { isTest, projectFiles } from "../../tools/test_plan.ts";
import { withDirectory } from "../support/live_cluster.ts";
import { PROJECT } from "../support/sources.ts";

Deno.test("a plain `deno test` takes the core's tests, finds no type error, and adds nothing to the lock", () =>
  withDirectory(async (directory) => {
    const own = join(PROJECT, "deno.lock");
    const copy = join(directory, "deno.lock");
    await Deno.copyFile(own, copy);
    // The README's command already runs these tests, so `Deno.test` is stubbed and each file is
    // only loaded.
    const preload = join(directory, "preload.js");
    await Deno.writeTextFile(preload, "Deno.test = () => {};");
    const { success, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
      args: ["test", "-A", `--preload=${preload}`, `--lock=${copy}`],
      cwd: PROJECT,
    }).output();
    assert.ok(success, new TextDecoder().decode(stderr));
    const loaded = new TextDecoder().decode(stdout).match(/(?<= from \.\/)[\w/.]+/g);
    assert.deepEqual(loaded?.toSorted(), projectFiles("lib/dynamo/").filter(isTest));
    assert.equal(await Deno.readTextFile(copy), await Deno.readTextFile(own));
  }));
