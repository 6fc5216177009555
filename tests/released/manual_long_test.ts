/**
 * Tests the list of breaks, and the last release's example questions. The other examples of its
 * manual run beside those of this version: `git grep released/manual.ts` lists the tests.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { sourceOf } from "../../cli/experiment/own_file.ts";
import { preparePlan } from "../../lib/experiments/prepare.ts";
import { withDirectory } from "../support/live_cluster.ts";
import { isRun, pageOf } from "../support/markdown.ts";
import { PROJECT } from "../support/sources.ts";
import { editionsAmong, lastManual, mend } from "./manual.ts";
import { BREAKS } from "./manual_breaks.ts";
import { LATEST } from "./released.ts";

Deno.test("last manual: the changelog has the step of each break", () => {
  const [, newest] = Deno.readTextFileSync(join(PROJECT, "CHANGELOG.md")).split(/^## /m);
  const text = newest.replaceAll(/\s+/g, " ");
  assert.deepEqual(BREAKS.filter(({ step }) => step === "" || !text.includes(step)), []);
});

Deno.test("last manual: a break mends its example, and must name one", () =>
  withDirectory(async (folder) => {
    await Deno.writeTextFile(join(folder, "a.md"), "dynamo node --old; dynamo cluster --old");
    const renaming = { file: "a.md", shown: "--old", mended: "--new $&", step: "" };
    mend(folder, renaming);
    const text = await Deno.readTextFile(join(folder, "a.md"));
    assert.equal(text, "dynamo node --new $&; dynamo cluster --new $&");
    assert.throws(() => mend(folder, renaming), /a\.md of the last release does not show '--old'/);
  }));

Deno.test("last manual: a page is tested unless this version has the same examples", () => {
  const page = (path, code, prose = "") => pageOf(path, `${prose}\n\`\`\`sh\n${code}\n\`\`\`\n`);
  const current = [page("same", "a", "New words."), page("changed", "b"), pageOf("cut", "")];
  const released = ["same", "changed", "cut", "gone"].map((path) => page(path, "a"));
  assert.deepEqual(editionsAmong(current, released, isRun).map(({ name }) => name), [
    "same",
    "changed",
    ...["changed", "cut", "gone"].map((path) => `${path} of ${LATEST}`),
  ]);
});

Deno.test("last manual: the questions in examples/ are accepted, with the files that they name", async () => {
  const folder = join(await lastManual(), "examples");
  const files = [...Deno.readDirSync(folder)].filter(({ name }) => name.endsWith(".json"));
  assert.notDeepEqual(files, []);
  for (const { name } of files) {
    const { pointCount } = preparePlan({ ...await sourceOf(join(folder, name), {}), given: {} });
    assert.ok(pointCount > 0, name);
  }
});
