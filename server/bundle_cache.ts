/** Keeps the bundles of a clone's pages from one start to the next: making them takes two seconds. */
import { createHash } from "node:crypto";
import { lstatSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { replaceFile } from "../nodes/system/replace_file.ts";

/** Bundles by path: `islands/pbs.js`, `browser/hydrate.js`, and shared chunks at the top. */
export type Bundles = ReadonlyMap<string, Uint8Array>;

/** In the project, and not in the repository. */
const CACHE = join("tmp", "pages.json");
/** All that a page can import; `tests/project/structure_test.ts` sees to that. */
const FOLDERS = ["browser", "components", "contract", "islands", "lib"];
const FILES = ["deno.json", "deno.lock", "package.json"];

interface Cached {
  readonly stamp: string;
  readonly scripts: readonly (readonly [path: string, text: string])[];
}

/** The bundles of an earlier call if no source has changed since, or else those of `bundle`. */
export async function cachedBundles(
  project: string,
  bundle: () => Promise<Bundles>,
): Promise<Bundles> {
  const file = join(project, CACHE);
  // It is taken first, so a file that changes during the bundling is bundled again next time.
  const stamp = stampOf(project);
  const cached: Cached | null = await Deno.readTextFile(file).then(JSON.parse).catch(() => null);
  if (cached?.stamp === stamp) {
    return new Map(cached.scripts.map(([path, text]) => [path, new TextEncoder().encode(text)]));
  }
  const bundles = await bundle();
  const scripts = [...bundles].map(([path, bytes]) =>
    [path, new TextDecoder().decode(bytes)] as const
  );
  // A clone that cannot be written to bundles at every start.
  await replaceFile(file, JSON.stringify({ stamp, scripts } satisfies Cached)).catch(() => {});
  return bundles;
}

function stampOf(project: string): string {
  const sources = FOLDERS.flatMap((folder) =>
    readdirSync(join(project, folder), { recursive: true, encoding: "utf8" })
      .map((path) => join(folder, path))
  );
  // The options of the bundler are in `assets.ts`.
  const states = [...FILES, join("server", "assets.ts"), ...sources.toSorted()].map((path) => {
    const state = lstatSync(join(project, path), { throwIfNoEntry: false });
    return [path, state?.mtimeMs, state?.size];
  });
  return createHash("sha256").update(JSON.stringify([Deno.version.deno, states])).digest("hex");
}
