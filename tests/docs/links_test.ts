/** Links in Markdown files lead somewhere. */
import assert from "node:assert/strict";
import { brokenLinks, linksOf, pageOf, pages } from "../support/markdown.ts";

Deno.test("docs: every link, anchor and picture exists", async () => {
  const all = await pages();
  assert.ok(all.flatMap(linksOf).length > 50, "the rule must apply to some links");
  assert.deepEqual(brokenLinks(all), []);
});

/** Releases have named these in their messages, pages, types and deployment files. */
const PRINTED =
  "backup experiments guarantees history monitoring operations performance questions " +
  "recovery scenarios simulation upgrading";

Deno.test("docs: the pages that releases have named exist", async () => {
  const links = [
    ...PRINTED.split(" ").map((name) => `${name}.md`),
    "recovery.md#most-machines-are-gone",
    "backup.md#keys-that-are-back",
    "guarantees.md#known-holes",
  ];
  const printed = pageOf("docs/printed.md", links.map((link) => `[a](${link})`).join("\n"));
  assert.deepEqual(
    brokenLinks([...await pages(), printed]).filter((link) => link.startsWith(printed.path)),
    [],
  );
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
