/** The manual's index is complete, and pages for users do without the code's own words. */
import assert from "node:assert/strict";
import { posix } from "node:path";
import { CHECKERS } from "../../lib/simulation/checkers/mod.ts";
import { MUTANTS } from "../../lib/simulation/mutants/mutants.ts";
import { linksOf, pageOf, pages } from "../support/markdown.ts";

const PAGES = await pages();
const proseOf = (path) => PAGES.find((page) => page.path === path).prose;

/** The pages to which a section of a page links, as paths from the project's root. */
function pagesUnder(path, heading) {
  const section = proseOf(path).split(/^## /m).find((part) => part.startsWith(`${heading}\n`));
  return linksOf(pageOf(path, section)).map((link) => posix.join(posix.dirname(path), link));
}

const INDEX = "docs/README.md";
const GUIDES = pagesUnder(INDEX, "Guides");
const REFERENCE = pagesUnder(INDEX, "Reference");

Deno.test("docs: the index lists each page once, as a guide, a reference or internals", () => {
  const listed = [...GUIDES, ...REFERENCE, ...pagesUnder(INDEX, "Internals"), INDEX, "README.md"];
  assert.deepEqual(listed.toSorted(), PAGES.map(({ path }) => path).toSorted());
});

Deno.test("docs: each of the five ways in begins with a guide, and has five pages at most", () => {
  const ways = proseOf("README.md").match(/^\|.*\]\(.*/gm).map((row) => linksOf(pageOf("", row)));
  assert.equal(ways.length, 5);
  assert.deepEqual(ways.filter((way) => !GUIDES.includes(way[0]) || way.length > 5), []);
  assert.ok(pagesUnder("README.md", "Five ways in").includes(INDEX));
});

Deno.test("docs: a guide and its reference link to each other", () => {
  const companions = REFERENCE.filter((path) => path.endsWith("-reference.md"));
  assert.ok(companions.length > 0, "the rule must apply to some pages");
  for (const reference of companions) {
    const guide = reference.replace("-reference", "");
    assert.ok(GUIDES.includes(guide), `${guide} is no guide`);
    assert.ok(proseOf(guide).includes(`](${posix.basename(reference)}`), guide);
    assert.ok(proseOf(reference).includes(`](${posix.basename(guide)}`), reference);
  }
});

const FOR_CONTRIBUTORS = [
  "ARCHITECTURE.md",
  "CONTRIBUTING.md",
  "docs/design.md",
  "docs/protocol.md",
];

const CORE_WORDS =
  "eras?|epochs?|life|lives|boots?|incarnations?|actors?|fence[sd]?|registers?|slots?";

/** Fields of the export format and of a node's API, a model of Elle, and a certificate's life. */
const OTHER_USES =
  /`\[actor, counter\]`|`registers`|sorted by actor|rw-register|third\s+of\s+its\s+life/g;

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
