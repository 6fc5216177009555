import { deepEqual, doesNotMatch, equal, ok, throws } from "node:assert/strict";
import * as fc from "fast-check";
import { DENSE_JSON, screenedJson, SPARSE_JSON } from "./json_structure.ts";

const FLAT = { ...SPARSE_JSON, smallCharactersMax: 0, isFlat: true };
const many = (length, item) => Array.from({ length }, (_, i) => item(i));
const listOf = (length, item) => `[${many(length, item)}]`;

Deno.test("JSON structure: each costly shape is refused, unless the text is small or a string", () => {
  const shapes = [
    (count) => "[".repeat(count) + "]".repeat(count),
    (count) => listOf(count, () => "{}"),
    (count) => listOf(count, () => "[]"),
    (count) => listOf(count, () => "0"),
    (count) => listOf(6 * count, () => '""'),
    (count) => listOf(count, (i) => `{"${i}" :0}    `),
    (count) => `{${many(count, (i) => `"${i}":0`)}}`,
    (count) => `{${many(count, () => '"a":0')}}`,
    (count) => `["\\\\",${listOf(count, () => "{}")}]`,
  ];
  for (const shape of shapes) {
    const [small, large] = [shape(3_000), shape(500_000)];
    for (const form of [SPARSE_JSON, DENSE_JSON]) {
      throws(() => screenedJson(large, form), /nested at most|more lists, objects/, `${shape}`);
    }
    for (const text of [small, JSON.stringify([`"\\"${large}`])]) {
      equal(screenedJson(text, DENSE_JSON), text);
    }
  }
});

Deno.test("JSON structure: the densest messages that guards accept are not refused", () => {
  const version = (clock, dots) =>
    `{"value":"","contentType":"a","dot":["",1],"clock":${clock},"dots":${dots},"stampUs":0}`;
  const clock = listOf(10_000, (i) => `["${String.fromCharCode(0x4e00 + i)}",0]`);
  const position = `"${"0".repeat(32)}"`;
  const owners = `"owners":${listOf(20, () => '"a"')},"slots":${listOf(20, (i) => i)}`;
  const texts = [
    listOf(100, () => version(clock, listOf(10_000, (i) => `["",${i + 1}]`))),
    listOf(10, () => listOf(20_000, () => version("[]", listOf(9, (i) => `["",${i + 1}]`)))),
    listOf(65_536, () => `{"start":${position},"end":${position},${owners},"epoch":1}`),
    listOf(100_000, () => '["a",0,0,0]'),
    listOf(100_000, () => "0"),
  ];
  for (const text of texts) equal(screenedJson(text, DENSE_JSON), text);
  const starts = listOf(110_000, () => position);
  equal(screenedJson(starts, SPARSE_JSON), starts);
});

Deno.test("JSON structure: a flat text loses only what is nested, and keeps its syntax errors", () => {
  const text = '{"a":[[1,"]\\"]"],{}],"b":"[\\\\","c":{"d":[]},"id":7}';
  deepEqual(JSON.parse(screenedJson(text, FLAT)), { a: [], b: "[\\", c: {}, id: 7 });
  throws(() => JSON.parse(screenedJson('{"a":[[1]],x}', FLAT)), /position 11/);
  for (const broken of ['{"a":[[1]', '{"a":["]}', '{"a":[1}}', '{"a":1}{"a":[1]}']) {
    throws(() => JSON.parse(screenedJson(broken, FLAT)), SyntaxError, broken);
  }
});

Deno.test("JSON structure: a flat text is refused if and only if the parser refuses it", async () => {
  const pieces = [
    ..."[]{},:\"\\ \t\r\n\0\x1f\x7f\u00a0\u2028-+.019eEux/'",
    ...["", "[]", "{}", '"a"', '"a":', "\\u00e9", "\\u00g9", "\\n", "true", "nul", "1e+5", "-0.5"],
  ];
  const edit = fc.tuple(fc.nat(), fc.nat(2), fc.constantFrom(...pieces));
  const inner = fc.jsonValue({ maxDepth: 3, stringUnit: "binary-ascii" });
  const texts = fc.tuple(inner, inner, fc.nat(1), fc.array(edit, { maxLength: 2 }))
    .map(([a, b, indent, edits]) =>
      edits.reduce((text, [place, length, piece]) => {
        const at = place % text.length;
        return text.slice(0, at) + piece + text.slice(at + length);
      }, `{"v":${JSON.stringify([a, { b }], null, indent)},"v":1}`)
    );
  const parsed = (text) => {
    try {
      const emptied = (each) => Array.isArray(each) ? [] : typeof each === "object" ? {} : each;
      return Object.entries(JSON.parse(text)).map(([name, each]) => [name, emptied(each)]);
    } catch (error) {
      return error.name;
    }
  };
  const seen = { valid: 0, broken: 0 };
  const agrees = (text) => {
    const [expected, screened] = [parsed(text), screenedJson(text, FLAT)];
    deepEqual(parsed(screened), expected);
    equal(screened.length, text.length);
    // If a valid field stayed unemptied, the parser would take memory for all that follows.
    if (expected !== "SyntaxError") doesNotMatch(screened, /^\{"v":\[\s*[^\s\]]/);
    seen[expected === "SyntaxError" ? "broken" : "valid"]++;
  };
  await fc.assert(fc.property(texts, agrees), { numRuns: 5_000 });
  ok(seen.valid > 1_000 && seen.broken > 1_000, JSON.stringify(seen));
});

Deno.test("JSON structure: the parser names an inner error, without reading what precedes it", () => {
  const errorOf = (text) => {
    try {
      JSON.parse(text);
    } catch ({ message }) {
      // The parser quotes the text around some errors.
      return message.replace(/, (\.\.\.)?".*/s, "");
    }
  };
  const deep = "[".repeat(100_000);
  for (const wrong of ["not json", "1,,", "1 2", "1}", '{"a" 1}', '{"a":1,}', '"\\x"', '"\t"']) {
    const text = `{"a":${deep}${wrong}],"a":1}`;
    const screened = screenedJson(text, FLAT);
    ok(screened.replaceAll(" ", "").length < 30, wrong);
    equal(errorOf(screened), errorOf(text));
  }
});
