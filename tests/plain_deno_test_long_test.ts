import assert from "node:assert/strict";
import { join } from "node:path";
import { withDirectory } from "./live_cluster.ts";
import { PROJECT } from "./sources.ts";

Deno.test("a plain `deno test` of the core finds no type error, and needs nothing new in the lock", () =>
  withDirectory(async (directory) => {
    const [own, copy] = [join(PROJECT, "deno.lock"), join(directory, "deno.lock")];
    await Deno.copyFile(own, copy);
    // The README's command runs these tests.
    const args = ["test", "-A", "--no-run", `--lock=${copy}`, "lib/dynamo"];
    const { success, stderr } = await new Deno.Command(Deno.execPath(), { args, cwd: PROJECT })
      .output();
    assert.ok(success, new TextDecoder().decode(stderr));
    assert.equal(await Deno.readTextFile(copy), await Deno.readTextFile(own));
  }));
