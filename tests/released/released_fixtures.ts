/** Helpers for testing the files that releases made, which are in `tests/fixtures/interface`. */
import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { brotliDecompressSync } from "node:zlib";
import { RECORDS, recordWork } from "../../tools/record_release_work.ts";
import { madeOnce } from "../support/made_once.ts";
import { PROJECT } from "../support/sources.ts";
import { Checkout } from "./checkout.ts";
import { FIXTURES, type Release, RELEASES, shareOf, type Suite } from "./released.ts";

/** Reads and parses a `.json` or `.json.br` file. */
export function readJson(...parts: string[]) {
  const path = join(...parts);
  const bytes = readFileSync(path);
  return JSON.parse((path.endsWith(".br") ? brotliDecompressSync(bytes) : bytes).toString());
}

/** The fixture files that no recorded release has yet. */
const UNRELEASED: readonly string[] = [];

const thisVersion = () => madeOnce("saved", (dir) => recordWork(new Checkout(PROJECT, dir), dir));

/** Returns the releases that made the fixture `file`, the oldest first. */
export function releasesWith(file: string): Release[] {
  const found = RELEASES.filter((release) => existsSync(join(FIXTURES, release, file)));
  assert.ok(found.length > 0 || UNRELEASED.includes(file), `no release has ${file}`);
  return found;
}

/** A test of the fixture `file`. It gets the directory with all the fixtures of one release. */
interface FixtureTest {
  readonly file: string;
  readonly title: string;
  readonly test: (dir: string) => void | Promise<void>;
}

/** Collects tests of fixtures, so that each suite can declare them for its own releases. */
export class FixtureTests {
  private readonly tests: FixtureTest[] = [];

  add(file: string, title: string, test: FixtureTest["test"]): void {
    this.tests.push({ file, title, test });
  }

  /**
   * Declares each test for the suite's share of the releases that made its file. If one of the
   * recorder's programs makes that file, `test:long` also tests this version's output, so that the
   * program still works when the next release needs it.
   */
  declare(suite: Suite): void {
    for (const { file, title, test } of this.tests) {
      for (const release of shareOf(suite, releasesWith(file))) {
        Deno.test(`${release}: ${title}`, () => test(join(FIXTURES, release)));
      }
      if (suite === "long" && file in RECORDS) {
        Deno.test(`this version: ${title}`, async () => test(await thisVersion()));
      }
    }
  }
}

/** Asserts that `actual` contains everything in `expected`. It may have more fields. */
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
