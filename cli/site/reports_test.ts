import assert from "node:assert/strict";
import { join } from "node:path";
import { withDirectory } from "../../tests/support/live_cluster.ts";
import { REPORT, reportsBelow } from "./reports.ts";
import { siteFiles } from "./static_page.ts";

Deno.test("site: reports in folders of the same name are all published", () =>
  withDirectory(async (directory) => {
    for (const folder of ["a/x", "b/x", "b/y", "b-x", "index.html"]) {
      await Deno.mkdir(join(directory, folder), { recursive: true });
      await Deno.writeTextFile(join(directory, folder, REPORT), folder);
    }
    assert.deepEqual(Object.fromEntries(await reportsBelow(directory)), {
      "a-x": "a/x",
      "b-x": "b-x",
      "b-x-2": "b/x",
      "index.html-2": "index.html",
      "y": "b/y",
    });
  }));

Deno.test("site: the name of a report's folder stays text in the index", () => {
  const index = siteFiles(['<b> "R=1?" #2'])["reports/index.html"];
  const link = '<a href="%3Cb%3E%20%22R%3D1%3F%22%20%232/">&lt;b&gt; &quot;R=1?&quot; #2</a>';
  assert.ok(index.includes(link), index);
});
