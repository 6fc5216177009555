/**
 * Records the interface that a release offers, and the files that it writes, in
 * `tests/fixtures/interface/NAME`. From then on the tests fail if any of it stops working. Run it
 * once for each release, using that release's own version of this tool:
 *
 *     deno run -A --lock=tools/deno.lock tools/record_release.ts NAME DIRECTORY_WITH_THE_RELEASE
 */
import { join, resolve } from "node:path";
import { withDirectory } from "../tests/support/live_cluster.ts";
import { Checkout } from "../tests/survey/checkout.ts";
import {
  FIXTURES,
  type Part,
  PARTS,
  readNames,
  releases,
  survey,
  writeNames,
} from "../tests/survey/released_names.ts";
import { DEVELOPERS_LOCK, recordFiles } from "./record_release_files.ts";
import { recordWork } from "./record_release_work.ts";

/**
 * Parts that depend on timing are surveyed this many times, because some fields appear only
 * occasionally. A name is recorded only if every survey finds it.
 */
const SURVEYS = 3;
const TIMED: readonly Part[] = ["nodes", "dashboard", "long_outputs", "operations"];

async function recordNames(release: string, project: string, part: Part): Promise<void> {
  let names = new Set((await survey(project, part)).list());
  for (let done = 1; done < SURVEYS && TIMED.includes(part); done++) {
    names = names.intersection(new Set((await survey(project, part)).list()));
  }
  const others = releases().filter((other) => other !== release);
  const known = new Set(others.flatMap((other) => readNames(other, part)));
  const added = [...names.difference(known)].toSorted();
  writeNames(release, part, added);
  console.log(`${part}: ${names.size} names, ${added.length} of them new`);
}

const [release, directory] = Deno.args;
if (release === undefined || directory === undefined || !/^\w[\w.-]*$/.test(release)) {
  console.error("error: give the name of the release, and a directory that has its files");
  Deno.exit(2);
}
const project = resolve(directory);
// Fetch the release's packages first: nodes load some of them late, and only from the cache.
const checkout = new Checkout(project, "");
const fetched = await checkout.deno(["install", "--frozen", DEVELOPERS_LOCK]);
if (fetched.code !== 0) throw new Error(`Cannot fetch the release's packages: ${fetched.err}`);
const target = join(FIXTURES, release);
await Deno.mkdir(target, { recursive: true });
for (const part of Object.keys(PARTS) as Part[]) await recordNames(release, project, part);
for (const record of [recordFiles, recordWork]) {
  await withDirectory((scratch) => record(new Checkout(project, scratch), target));
}
