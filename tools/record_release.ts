/**
 * Records the files, links, lessons and runs that users of a release save, in
 * `tests/fixtures/interface/COMMIT`. From then on the tests fail if one of them does not open. Run
 * it once for each release, before the modules that its programs import are changed:
 *
 *     deno run -A --lock=tools/deno.lock tools/record_release.ts COMMIT DIRECTORY_WITH_THE_RELEASE
 */
import { join, resolve } from "node:path";
import { Checkout } from "../tests/released/checkout.ts";
import { FIXTURES } from "../tests/released/released.ts";
import { withDirectory } from "../tests/support/live_cluster.ts";
import { DEVELOPERS_LOCK, recordFiles } from "./record_release_files.ts";
import { recordWork } from "./record_release_work.ts";

const [release, directory] = Deno.args;
if (release === undefined || directory === undefined || !/^\w[\w.-]*$/.test(release)) {
  console.error("error: give the commit of the release, and a directory that has its files");
  Deno.exit(2);
}
const project = resolve(directory);
// Fetch the release's packages first: nodes load some of them late, and only from the cache.
const checkout = new Checkout(project, "");
const fetched = await checkout.deno(["install", "--frozen", DEVELOPERS_LOCK]);
if (fetched.code !== 0) throw new Error(`Cannot fetch the release's packages: ${fetched.err}`);
const target = join(FIXTURES, release);
await Deno.mkdir(target, { recursive: true });
for (const record of [recordFiles, recordWork]) {
  await withDirectory((scratch) => record(new Checkout(project, scratch), target));
}
