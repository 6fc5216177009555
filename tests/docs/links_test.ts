/** Links in Markdown files lead somewhere. */
import assert from "node:assert/strict";
import { brokenLinks, linksOf, pageOf, pages } from "../support/markdown.ts";

Deno.test("docs: every link, anchor and picture exists", async () => {
  const all = await pages();
  assert.ok(all.flatMap(linksOf).length > 50, "the rule must apply to some links");
  assert.deepEqual(brokenLinks(all), []);
});

Deno.test("docs: the check of links finds the broken ones in example pages", () => {
  const good = "[a](b.md#the-r-of-n--3) [b](#top) [c](../LICENSE) [d](https://example.com/x)";
  const bad = "[e](b.md#comment) ![f](none.png) [g](#none)\n\n[h]: none.md";
  const found = brokenLinks([
    pageOf("docs/a.md", `# Top\n${good} \`[code](no.md)\`\n${bad}\n`),
    pageOf("docs/b.md", "## The `r` of N = 3\n```sh\n# comment\n[i](no.md)\n```\n"),
  ]);
  const expected = ["b.md#comment", "none.png", "#none", "none.md"];
  assert.deepEqual(found, expected.map((link) => `docs/a.md: ${link}`));
});
