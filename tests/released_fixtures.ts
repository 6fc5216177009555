/** For tests of the files that releases made, in `tests/fixtures/interface`. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { brotliDecompressSync } from "node:zlib";
import { FIXTURES, releases } from "./survey/released_names.ts";

/** The content of a `.json.br` file. */
export function readPacked(...path: string[]) {
  return JSON.parse(brotliDecompressSync(Deno.readFileSync(join(...path))).toString());
}

/** Declares a test for each release that made this file. */
export function testEach(
  file: string,
  title: string,
  test: (dir: string) => void | Promise<void>,
): void {
  const found = releases().filter((release) => existsSync(join(FIXTURES, release, file)));
  assert.notDeepEqual(found, [], `no release has ${file}`);
  for (const release of found) {
    Deno.test(`${release}: ${title}`, () => test(join(FIXTURES, release)));
  }
}

/** `actual` has all that `expected` has, and may have more fields. */
export function assertKeeps(actual: unknown, expected: unknown, path = ""): void {
  if (typeof expected !== "object" || expected === null) {
    return assert.equal(actual, expected, `${path} is ${actual} instead of ${expected}`);
  }
  assert.ok(typeof actual === "object" && actual !== null, `${path} is missing`);
  if (Array.isArray(expected)) assert.equal((actual as unknown[]).length, expected.length, path);
  for (const [name, value] of Object.entries(expected)) {
    assertKeeps((actual as Record<string, unknown>)[name], value, `${path}.${name}`);
  }
}
