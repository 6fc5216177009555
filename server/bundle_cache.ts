/**
 * Caches the bundles of a clone's pages from one start to the next, because bundling takes two
 * seconds.
 */
import { createHash } from "node:crypto";
import { lstatSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { replaceFile } from "../nodes/system/replace_file.ts";

/**
 * The bundles by path, such as `islands/pbs.js` and `browser/hydrate.js`. Shared chunks have no
 * folder.
 */
export type Bundles = ReadonlyMap<string, Uint8Array>;

/** The cache file, relative to the project. Git ignores its folder. */
const CACHE = join("tmp", "pages.json");
/** All folders that a page can import from; `tests/project/structure_test.ts` enforces that. */
const FOLDERS = ["browser", "components", "contract", "islands", "lib"];
const FILES = ["deno.json", "deno.lock", "package.json"];

interface Cached {
  readonly stamp: string;
  readonly scripts: readonly (readonly [path: string, text: string])[];
}

/**
 * Returns the cached bundles if no source has changed since they were made. Otherwise calls
 * `bundle`, and caches its result.
 */
export async function cachedBundles(
  project: string,
  bundle: () => Promise<Bundles>,
): Promise<Bundles> {
  const file = join(project, CACHE);
  // Take the stamp before bundling, so that a file that changes meanwhile is bundled again next
  // time.
  const stamp = stampOf(project);
  const cached: Cached | null = await Deno.readTextFile(file).then(JSON.parse).catch(() => null);
  if (cached?.stamp === stamp) {
    return new Map(cached.scripts.map(([path, text]) => [path, new TextEncoder().encode(text)]));
  }
  const bundles = await bundle();
  const scripts = [...bundles].map(([path, bytes]) =>
    [path, new TextDecoder().decode(bytes)] as const
  );
  // Ignore a failed write: a read-only clone simply bundles at every start.
  await replaceFile(file, JSON.stringify({ stamp, scripts } satisfies Cached)).catch(() => {});
  return bundles;
}

function stampOf(project: string): string {
  const sources = FOLDERS.flatMap((folder) =>
    readdirSync(join(project, folder), { recursive: true, encoding: "utf8" })
      .map((path) => join(folder, path))
  );
  // `assets.ts` is part of the stamp, because it holds the bundler's options.
  const states = [...FILES, join("server", "assets.ts"), ...sources.toSorted()].map((path) => {
    const state = lstatSync(join(project, path), { throwIfNoEntry: false });
    return [path, state?.mtimeMs, state?.size];
  });
  return createHash("sha256").update(JSON.stringify([Deno.version.deno, states])).digest("hex");
}
