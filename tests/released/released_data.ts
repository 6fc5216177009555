/**
 * Gives tests the data directories that released versions wrote. `tools/make_data_fixtures.ts`
 * creates them.
 */
import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { brotliDecompressSync } from "node:zlib";
import { positionOf } from "../../lib/dynamo/ring/position.ts";
import { freePorts } from "../../nodes/system/ports.ts";
import { openStorage } from "../../nodes/storage/open_storage.ts";
import { withDirectory } from "../support/live_cluster.ts";
import { type Release, releasesFrom, shareOf, type Suite } from "./released.ts";
import { PROJECT } from "../support/sources.ts";

/** Maps each key to its values in base64, and to the context that a client got with them. */
export type Written = Readonly<Record<string, { values: string[]; context: string }>>;

/** The releases of each store format, so that `test:long` opens stores of every format. */
const BY_FORMAT: readonly Release[][] = [["036b341"], releasesFrom("04a3087")];

/** Returns the releases whose stores the suite opens. */
export const storesOf = (suite: Suite): Release[] =>
  BY_FORMAT.flatMap((releases) => shareOf(suite, releases));

/** Runs `work` with a temporary copy of one of the release's data directories. */
export function withReleasedData(
  commit: Release,
  name: "launched" | "lone" | "founded",
  work: (directory: string, written: Written) => Promise<void>,
): Promise<void> {
  const file = `data_${commit}.json.br`;
  return withDataOf(file, name, (directory, { written }) => work(directory, written[name]));
}

/** Unpacks the directory `name` of a fixture, and runs `work` with it and the fixture's other fields. */
export async function withDataOf(file: string, name: string, work): Promise<void> {
  const packed = await Deno.readFile(join(PROJECT, "tests", "fixtures", file));
  const { files, ...fields } = JSON.parse(brotliDecompressSync(packed).toString());
  await withDirectory(async (root) => {
    for (const [path, content] of Object.entries<string>(files)) {
      if (!path.startsWith(`${name}/`)) continue;
      await Deno.mkdir(dirname(join(root, path)), { recursive: true });
      await Deno.writeFile(join(root, path), Uint8Array.fromBase64(content));
    }
    await work(join(root, name), fields);
  });
}

/** Changes the ports in the launcher's files to free ones. */
export async function moveToFreePorts(directory: string): Promise<void> {
  const ports = freePorts("127.0.0.1", 6);
  for (const { name } of Deno.readDirSync(directory)) {
    if (!name.endsWith(".json")) continue;
    const text = await Deno.readTextFile(join(directory, name));
    const moved = text.replaceAll(/(127\.0\.0\.1):\d+/g, (_, host) => `${host}:${ports.pop()}`);
    await Deno.writeTextFile(join(directory, name), moved);
  }
}

/**
 * Runs `work` with the store of a lone node, in format 1. Its early keys are in rows, and its late
 * keys are only in the journal.
 */
export function withLoneStore(
  work: (location: string, written: Written) => Promise<void>,
): Promise<void> {
  return withReleasedData(
    "036b341",
    "lone",
    (directory, written) => work(join(directory, "node.sqlite3"), written),
  );
}

export async function assertOpensWhole(location: string, written: Written): Promise<void> {
  const store = await openStorage({ location });
  try {
    for (const [key, { values }] of Object.entries(written)) {
      const { siblings = [] } = await store.load(key, positionOf(key)) ?? {};
      const expected = values.length === 0 ? [null] : values;
      assert.ok(
        JSON.stringify(siblings.map(({ value }) => value)) === JSON.stringify(expected),
        key,
      );
    }
    assert.equal(store.condition, "whole");
  } finally {
    await store.close();
  }
}

export function rowsOf(path: string): unknown[] {
  using database = new DatabaseSync(path);
  return database.prepare("SELECT k, hex(v) AS v FROM kv ORDER BY k").all();
}
