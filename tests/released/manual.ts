/**
 * Gives the tests of the manual the last release's manual too, so that its examples run against this
 * version. `manual_breaks.ts` lists the examples that this version breaks on purpose.
 */
import assert from "node:assert/strict";
import { cp } from "node:fs/promises";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { madeOnce } from "../support/made_once.ts";
import { type Block, type Page, pages } from "../support/markdown.ts";
import { type Break, BREAKS } from "./manual_breaks.ts";
import { LATEST, withRelease } from "./released.ts";

/**
 * Returns a folder with the last release's README.md, `docs` and `examples`, changed as the
 * changelog tells its users to.
 */
export function lastManual(): Promise<string> {
  return madeOnce("last manual", (folder) =>
    withRelease(LATEST, async (project) => {
      for (const name of ["README.md", "docs", "examples"]) {
        await cp(join(project, name), join(folder, name), { recursive: true });
      }
      for (const each of BREAKS) mend(folder, each);
    }));
}

export function mend(folder: string, { file, shown, mended }: Break): void {
  const text = Deno.readTextFileSync(join(folder, file));
  assert.ok(text.includes(shown), `${file} of the last release does not show '${shown}'`);
  Deno.writeTextFileSync(join(folder, file), text.replaceAll(shown, () => mended));
}

/** A page of this version or of the last release. `name` says which. */
interface Edition extends Page {
  readonly name: string;
}

/**
 * Returns the pages of both manuals that have examples, which are the blocks that `isExample`
 * picks. A page of the last release is left out if this version's page has the same examples,
 * because the test of that page runs them.
 */
export async function editions(isExample: (block: Block) => boolean): Promise<Edition[]> {
  return editionsAmong(await pages(), await pages(await lastManual()), isExample);
}

export function editionsAmong(
  current: readonly Page[],
  released: readonly Page[],
  isExample: (block: Block) => boolean,
): Edition[] {
  const examplesOf = (page?: Page) => page?.blocks.filter(isExample) ?? [];
  const differs = (page: Page) =>
    !isDeepStrictEqual(
      examplesOf(page),
      examplesOf(current.find(({ path }) => path === page.path)),
    );
  return [
    ...current.map((page) => ({ ...page, name: page.path })),
    ...released.filter(differs).map((page) => ({ ...page, name: `${page.path} of ${LATEST}` })),
  ].filter((page) => examplesOf(page).length > 0);
}
