/** Tests the ways of installing that rebuild the package: from a Git URL, and with npm 12. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { withDirectory } from "../support/live_cluster.ts";
import { SCRIPT_WARNING, testsCommand } from "./installed_commands.ts";
import { install, installNpm12, makeClone, outputOf, pack } from "./installed_package.ts";

Deno.test("package: it installs from Git, and works with the clone gone", (t) =>
  withDirectory(async (root) => {
    const clone = join(root, "clone");
    const user = await install(join(root, "from-git"), await makeClone(clone), "global");
    await Deno.remove(clone, { recursive: true });
    await testsCommand(t, user);
  }));

Deno.test("package: it is packed in a clone that has its dependencies already", () =>
  withDirectory(async (root) => {
    const clone = join(root, "clone");
    await makeClone(clone);
    await outputOf(clone, "npm", "install", "--ignore-scripts", "--no-audit");
    const { dynamo } = await install(root, join(root, await pack(clone)), "project");
    assert.match(await dynamo("simulate", "--ops", "100"), /trace hash/);
  }));

Deno.test("package: npm 12 installs it in both ways, and warns of no script", async () => {
  await withDirectory(async (root) => {
    const npm = await installNpm12(join(root, "npm"));
    const clone = join(root, "clone");
    const url = await makeClone(clone);
    const file = join(root, await pack(clone, npm));
    for (const [source, scope] of [[file, "global"], [url, "project"]] as const) {
      const { dynamo, warnings } = await install(join(root, scope), source, scope, npm);
      assert.doesNotMatch(warnings, SCRIPT_WARNING);
      assert.match(await dynamo("simulate", "--ops", "100"), /trace hash/);
    }
  });
});
