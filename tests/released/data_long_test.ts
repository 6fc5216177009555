/** Tests the data of the oldest and the newest release of each store format. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { refusal, start, type Started } from "../../nodes/process/node_under_test.ts";
import { ask, testData } from "./data_checks.ts";
import { moveToFreePorts, withReleasedData } from "./released_data.ts";

testData("long");

Deno.test("data of 036b341: a member needs its cluster's file once, and no peer to serve", async () => {
  await withReleasedData("036b341", "launched", async (directory) => {
    await moveToFreePorts(directory);
    const home = join(directory, "n1");
    for (const name of ["secret", "founding.json"]) {
      await Deno.copyFile(join(directory, name), join(home, name));
    }
    const flags = ["--secret-file", join(home, "secret")];
    const { code, stderr } = await refusal(home, [...flags, "--port", "0"]);
    assert.equal(code, 2);
    assert.match(stderr, /began with several members.*--initial-config FILE/);
    const first = await start(home, [...flags, "--initial-config", join(home, "founding.json")]);
    const statusOf = async (node: Started) => {
      const secret = await Deno.readTextFile(join(home, "secret"));
      return await ask(node.ready.url, "/status", secret).finally(() => node.end("SIGTERM"));
    };
    const before = await statusOf(first);
    // The disk is unconfirmed at first, because only a peer can tell whether the migrated store is
    // rolled back.
    assert.deepEqual([before.ready, before.recovery.status], [true, "unconfirmed"]);
    const after = await statusOf(await start(home, flags));
    assert.deepEqual([after.clusterId, after.dataId], [before.clusterId, before.dataId]);
    assert.equal(after.recovery.status, "unconfirmed");
  });
});
