/** The manual is ordered by its readers, and pages for users do without the code's own words. */
import assert from "node:assert/strict";
import { CHECKERS } from "../../lib/simulation/checkers/mod.ts";
import { MUTANTS } from "../../lib/simulation/mutants/mutants.ts";
import { linksOf, pageOf, pages } from "../support/markdown.ts";

const PAGES = await pages();
const README = PAGES.find(({ path }) => path === "README.md");
const [, INDEX] = /## Five ways in\n([^]*?)\n## /.exec(README.prose);
const linksIn = (text) => linksOf(pageOf("", text));

Deno.test("docs: each page belongs to one reader or to the reference, and a reader has five at most", () => {
  const others = PAGES.map(({ path }) => path).filter((path) => path !== README.path);
  assert.deepEqual(linksIn(INDEX).toSorted(), others.toSorted());
  const counts = INDEX.match(/^\|.*\]\(.*/gm).map((row) => linksIn(row).length);
  assert.equal(counts.length, 5);
  assert.deepEqual(counts.filter((count) => count > 5), []);
});

const FOR_CONTRIBUTORS = [
  "ARCHITECTURE.md",
  "CONTRIBUTING.md",
  "docs/design.md",
  "docs/protocol.md",
];

const CORE_WORDS =
  "eras?|epochs?|life|lives|boots?|incarnations?|actors?|fence[sd]?|registers?|slots?";

/** A field of the export format, a model of Elle, and a certificate's life. */
const OTHER_USES = /`\[actor, counter\]`|sorted by actor|rw-register|third\s+of\s+its\s+life/g;

Deno.test("docs: pages for users have none of the core's words, and name no checker or mutant", () => {
  // Names of one word, such as `bounds`, are ordinary words too.
  const names = [...CHECKERS, ...MUTANTS].map(({ name }) => name).filter((name) =>
    name.includes("-")
  );
  const words = new RegExp(`\\b(${CORE_WORDS})\\b|\`(${names.join("|")})\``, "gi");
  const found = PAGES.filter(({ path }) => !FOR_CONTRIBUTORS.includes(path))
    .flatMap(({ path, prose }) =>
      (prose.replaceAll(OTHER_USES, "").match(words) ?? []).map((word) => `${path}: ${word}`)
    );
  assert.deepEqual(found, []);
});
