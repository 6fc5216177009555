/**
 * Caches fixtures that are slow to build and that tests only read, such as the package and the
 * releases. The test runner gives all its batches one shared folder for them. Without the runner,
 * each process has its own folder.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";

export const SHARED_FOLDER_VARIABLE = "TEST_SHARED_FOLDER";

let ownFolder: string | undefined;

function sharedFolder(): string {
  return Deno.env.get(SHARED_FOLDER_VARIABLE) ?? (ownFolder ??= temporaryFolder());
}

function temporaryFolder(): string {
  const folder = Deno.makeTempDirSync({ prefix: "dynamo-test-" });
  addEventListener("unload", () => Deno.removeSync(folder, { recursive: true }));
  return folder;
}

/**
 * Returns the folder `name`, filled by `make`. The first caller runs `make` on an empty folder, and
 * other callers wait for it. If `make` fails, the next caller tries again, and so sees the error
 * too.
 */
export async function madeOnce(
  name: string,
  make: (folder: string) => Promise<void>,
): Promise<string> {
  const folder = join(sharedFolder(), name);
  using lock = await Deno.open(`${folder}.lock`, { create: true, write: true });
  await lock.lock(true);
  if (existsSync(`${folder}.done`)) return folder;
  if (existsSync(folder)) await Deno.remove(folder, { recursive: true });
  await Deno.mkdir(folder);
  await make(folder);
  await Deno.writeTextFile(`${folder}.done`, "");
  return folder;
}
