import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { EQUIVALENTS, namesCode, pathOf } from "./equivalents.ts";
import { mutationsOf } from "./mutations.ts";

/** Returns the code and the line of each mutation of a file; none if the file is gone. */
function mutationsIn(file: string): { readonly line: string; readonly code: string }[] {
  const url = new URL(`../../${pathOf(file)}`, import.meta.url);
  const text = existsSync(url) ? Deno.readTextFileSync(url) : "";
  const lines = text.split("\n");
  return mutationsOf(text).map(({ line, host }) => ({
    line: lines[line - 1] ?? "",
    code: text.slice(host.start, host.end),
  }));
}

Deno.test("equivalents: every entry names code that exists and is mutated", () => {
  const outdated = [...Map.groupBy(EQUIVALENTS, ({ file }) => file)].flatMap(([file, entries]) => {
    const mutations = mutationsIn(file);
    return entries
      .filter((entry) => !mutations.some(({ line, code }) => namesCode(entry, line, code)))
      .map(({ code, line }) => `${file}: ${code ?? line}`);
  });
  assert.deepEqual(outdated, [], `Update or remove in equivalents.ts:\n${outdated.join("\n")}`);
});
