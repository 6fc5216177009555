import { equal, notEqual } from "node:assert/strict";
import { existsSync } from "node:fs";
import { makeInitialRing } from "../../lib/dynamo/ring/initial_ring.ts";
import { clusterConfig } from "../../lib/dynamo/types/config.ts";
import type { InitialClusterConfig } from "../../lib/dynamo/types/initial_config.ts";
import { SeededRandom } from "../../lib/random/seeded.ts";
import { ClusterDirectory } from "./cluster_directory.ts";
import { until } from "../../tests/support/until.ts";

function initialConfig(port: number): InitialClusterConfig {
  const config = clusterConfig({ n: 1, r: 1, w: 1 });
  const members = [{ id: "n1", url: `http://127.0.0.1:${port}`, weight: 1 }];
  return { config, members, ring: makeInitialRing(members, config, SeededRandom.from(1)) };
}

Deno.test("a start from data writes no file that stays the same", async () => {
  const path = await Deno.makeTempDir({ prefix: "dynamo-test-" });
  const file = `${path}/cluster.json`;
  const start = async (port: number) => {
    const directory = await ClusterDirectory.open(path);
    try {
      await directory.write(initialConfig(port));
    } finally {
      directory.close();
    }
    // The inode shows whether the file was rewritten, as a write renames a new file into place.
    return (await Deno.stat(file)).ino;
  };
  try {
    const first = await start(9_101);
    equal(await start(9_101), first);
    notEqual(await start(9_102), first);
  } finally {
    await Deno.remove(path, { recursive: true });
  }
});

Deno.test("a secret that is deleted under its cluster is put back, as an export needs it", async () => {
  const directory = await ClusterDirectory.open();
  try {
    await directory.write(initialConfig(9_101));
    const secret = await Deno.readTextFile(directory.secretFile);
    await Deno.remove(directory.path, { recursive: true });
    await until("it is back", () => existsSync(directory.secretFile));
    equal(await Deno.readTextFile(directory.secretFile), secret);
    equal((await Deno.stat(directory.secretFile)).mode! & 0o777, 0o600);
  } finally {
    directory.close();
  }
});
