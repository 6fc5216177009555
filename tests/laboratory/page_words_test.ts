/**
 * Tests the vocabulary of the pages. They say "owner", "copy" and "stand-in", and only the glossary
 * gives the synonyms. They also say that a node "crashes" (not "is killed"), that processes are
 * "real" (not "live"), and that time "pauses" (not "stops").
 */
import assert from "node:assert/strict";
import { parse } from "@babel/parser";
import { EXERCISES, LESSONS } from "../../server/pages/lessons.ts";
import { manualPage } from "../../server/pages/manual.ts";
import { sources } from "../support/sources.ts";

/**
 * Matches the banned synonyms, except in quotation marks, where they name a released parameter or
 * value.
 */
const OTHER_NAME = /(?<![“-])\b(replicas?|primary|primaries|fallbacks?)\b/i;
/** Matches the other banned words, except in a flag, a CSS class or a quoted name. */
const OTHER_WORD = new RegExp(
  String.raw`(?<![“-]|--engine )\b(kill(s|ed|ing)?|live)\b|\bstop (the )?(time|feed|replay)\b`,
  "i",
);
/**
 * Matches the files of the API's reference, which are exempt because they must use the API's own
 * values.
 */
const API_REFERENCE = /^(routes|server)\/api\//;
const SHOWN =
  /^(islands|components|routes|contract|server|lib\/(config|load|choose|wars|readers|tables|stats|experiments|health|simulation\/time_machine))\//;
/** Matches strings that are not prose: a field name, a CSS class, a value or a path. */
const IDENTIFIER = /^[a-z./][\w./-]*$/;

/** Returns the string literals and the JSX text in a syntax tree. */
function textsIn(node): string[] {
  if (typeof node !== "object" || node === null) return [];
  if (node.type === "JSXText") return [node.value];
  if (node.type === "TemplateElement") return [node.value.raw];
  if (node.type === "StringLiteral") return IDENTIFIER.test(node.value) ? [] : [node.value];
  return Object.values(node).flatMap(textsIn);
}

/** Returns the pages' texts that match `words`, each prefixed with its file's path. */
async function textsWith(words: RegExp): Promise<string[]> {
  return (await sources())
    .filter(({ path }) => SHOWN.test(path))
    .filter(({ isTest, code }) => !isTest && words.test(code))
    .flatMap(({ path, text }) => {
      const plugins = path.endsWith("x") ? ["typescript", "jsx"] : ["typescript"];
      return textsIn(parse(text, { sourceType: "module", plugins }))
        .filter((each) => words.test(each)).map((each) => `${path}: ${each}`);
    });
}

Deno.test("page words: texts in the source have one name for one thing", async () => {
  assert.deepEqual(await textsWith(OTHER_NAME), []);
});

Deno.test("page words: nothing is killed or live, and time is not stopped", async () => {
  assert.deepEqual((await textsWith(OTHER_WORD)).filter((each) => !API_REFERENCE.test(each)), []);
  assert.doesNotMatch(manualPage("concepts"), OTHER_WORD);
});

Deno.test("page words: lessons and the concepts have one name for one thing", () => {
  // Quotations from the paper are exempt, because they keep the paper's words.
  for (const { paper: _paper, ...lesson } of [...LESSONS, ...EXERCISES]) {
    assert.doesNotMatch(JSON.stringify(lesson), OTHER_NAME);
    // The fault kind "kill" is exempt, because it is a released name in scenarios.
    assert.doesNotMatch(JSON.stringify(lesson).replaceAll('"kill"', ""), OTHER_WORD);
  }
  assert.equal(OTHER_NAME.exec(manualPage("concepts"))?.[0], undefined);
});
