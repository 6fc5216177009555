import assert from "node:assert/strict";
import { join } from "node:path";
import { withDirectory } from "../../tests/support/live_cluster.ts";
import { startTimeoutMs } from "./start_timeout.ts";

Deno.test("a start may take longer with more data, and beside more nodes that start", async () => {
  await withDirectory(async (directory) => {
    const database = join(directory, "node.sqlite3");
    const withoutData = startTimeoutMs(database, 0);
    // The file starts empty and is later only extended, so it takes no room on the disk.
    await Deno.writeFile(database, new Uint8Array());
    assert.equal(startTimeoutMs(database, 0), withoutData);
    await Deno.truncate(database, 2 ** 30);
    assert.ok(startTimeoutMs(database, 0) > 5 * withoutData);
    assert.ok(startTimeoutMs(database, 99) > startTimeoutMs(database, 0) + 2 * withoutData);
  });
});
