/** Checks out released versions from the repository's history, for tests of upgrades. */
import { join } from "node:path";
import { madeOnce } from "../support/made_once.ts";
import { PROJECT } from "../support/sources.ts";

/** The commits that were released, the oldest first. */
export const RELEASES = [
  "036b341",
  "04a3087",
  "e82594cd",
  "650abf37",
  "56d213ac",
  "86f67dd0",
  "d7b13b00",
  "69dd93d1",
] as const;
export type Release = typeof RELEASES[number];
export const LATEST = RELEASES.at(-1) as Release;

/** The folder with the files that users of each release have saved. */
export const FIXTURES = join(PROJECT, "tests", "fixtures", "interface");

/** Returns the release `first` and all later ones. */
export const releasesFrom = (first: Release): Release[] => RELEASES.slice(RELEASES.indexOf(first));

/** The tasks `test:long` and `test:release`, which divide the releases between them. */
export type Suite = "long" | "release";

/**
 * Returns the suite's share of the releases that a test applies to, which are given oldest first.
 * `test:long` takes the oldest, which differs most from this version, and the newest, which offers
 * most. `test:release` takes those between. So a new release does not make `test:long` longer.
 */
export function shareOf(suite: Suite, releases: readonly Release[]): Release[] {
  const suiteAt = (i: number): Suite => i === 0 || i === releases.length - 1 ? "long" : "release";
  return releases.filter((_, i) => suiteAt(i) === suite);
}

/**
 * Runs `work` with a temporary directory that holds the files of a release. `work` must not change
 * them. A program in that directory uses the release's own `deno.json` and `deno.lock`.
 */
export async function withRelease(
  commit: Release,
  work: (project: string) => Promise<void>,
): Promise<void> {
  // All tests share one directory per release, because Deno would compile the release again for
  // each new directory.
  await work(await madeOnce(commit, (project) => checkOut(commit, project)));
}

async function checkOut(commit: Release, project: string): Promise<void> {
  const archive = join(project, "release.tar");
  const failure = await failureOf("git", ["archive", `--output=${archive}`, commit], PROJECT);
  if (failure !== null) {
    throw new Error(
      `Cannot get release ${commit} from the repository's history: ${failure}\n` +
        "This test needs git and a clone with the whole history. In a shallow clone, run " +
        "`git fetch --unshallow`",
    );
  }
  const unpacking = await failureOf("tar", ["-xf", archive], project);
  if (unpacking !== null) throw new Error(`Cannot unpack release ${commit}: ${unpacking}`);
  // A release may need packages that this version has dropped. Only missing ones are fetched.
  const cache = ["cache", "--quiet", "--frozen", join("cli", "node.ts")];
  const fetching = await failureOf(Deno.execPath(), cache, project);
  if (fetching !== null) {
    throw new Error(
      `Cannot fetch the packages of release ${commit}, which needs a network once: ${fetching}`,
    );
  }
}

/** Runs a program. Returns a description of its failure, or null if it succeeds. */
async function failureOf(program: string, args: string[], cwd: string): Promise<string | null> {
  try {
    const { success, stderr } = await new Deno.Command(program, { args, cwd }).output();
    return success ? null : new TextDecoder().decode(stderr).trim();
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return `${program} is not installed`;
    throw error;
  }
}
