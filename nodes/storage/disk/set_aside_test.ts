import assert from "node:assert/strict";
import { join } from "node:path";
import { behaveAsOn } from "../../system/operating_system.ts";
import { setAside } from "./kv_file.ts";

/** Sets a database and its WAL aside, with `before` called ahead of each rename. Returns the files' names. */
async function namesAfter(before: (from: string) => void): Promise<string[]> {
  const directory = await Deno.makeTempDir();
  const path = join(directory, "store");
  const { rename } = Deno;
  try {
    for (const file of [path, `${path}-wal`]) await Deno.writeTextFile(file, "data");
    Deno.rename = async (from, to) => {
      before(String(from));
      await rename(from, to);
    };
    await setAside(path, "damaged", "a test", () => {});
    return [...Deno.readDirSync(directory)].map(({ name }) => name.replace(/-\d.*Z/, "")).sort();
  } finally {
    Deno.rename = rename;
    await Deno.remove(directory, { recursive: true });
  }
}

function refusing(times: number): () => void {
  return () => {
    if (times-- > 0) throw new Error("The file is being used by another process");
  };
}

Deno.test("on Windows, a file is set aside as soon as Deno KV has closed it", async () => {
  using _ = behaveAsOn("windows");
  assert.deepEqual(await namesAfter(refusing(3)), ["store.damaged", "store.damaged-wal"]);
});

Deno.test("on Linux, a rename that fails is reported at once", async () => {
  using _ = behaveAsOn("linux");
  await assert.rejects(namesAfter(refusing(1)), /being used/);
});

Deno.test("a file is set aside although the closing database removes its WAL meanwhile", async () => {
  const names = await namesAfter((from) => void (from.endsWith("-wal") && Deno.removeSync(from)));
  assert.deepEqual(names, ["store.damaged"]);
});
