import assert from "node:assert/strict";
import { CATALOGUE } from "../../lib/experiments/catalogue/catalogue.ts";
import { anchorsOf, linksOf, pageOf } from "../support/markdown.ts";

const read = (path: string) => Deno.readTextFile(new URL(`../../${path}`, import.meta.url));
const PAGE = pageOf("docs/experiments.md", await read("docs/experiments.md"));

Deno.test("docs/questions.md shows the example of an own experiment as it is", async () => {
  const blocks = pageOf("docs/questions.md", await read("docs/questions.md")).blocks.filter((
    { language },
  ) => language === "json");
  const example = JSON.parse(await read("lib/experiments/data/partition.json"));
  assert.deepEqual(blocks.map(({ code }) => JSON.parse(code)), [example]);
});

Deno.test("docs/experiments.md has a section and a plot for every experiment", () => {
  const isShown = (name: string) =>
    anchorsOf(PAGE).includes(name) && linksOf(PAGE).includes(`experiments/${name}.svg`);
  assert.deepEqual(CATALOGUE.map(({ name }) => name).filter((name) => !isShown(name)), []);
});
