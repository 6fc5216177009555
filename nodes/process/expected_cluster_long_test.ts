/** Tests `--cluster-id` on node processes, with the stores of this release and of format 1. */
import { deepEqual, equal, match } from "node:assert/strict";
import { hash } from "node:crypto";
import { dirname, join } from "node:path";
import { withLoneStore, withReleasedData } from "../../tests/released/released_data.ts";
import { refusal, start } from "./node_under_test.ts";
import { QUICK, until, withSite } from "./site_under_test.ts";
import { previewMemory } from "./disk_memory.ts";

/** Returns the digest of each file in the directory whose name has this prefix. */
function filesIn(directory: string, prefix = ""): Map<string, string> {
  const names = [...Deno.readDirSync(directory)].map(({ name }) => name)
    .filter((name) => name.startsWith(prefix));
  return new Map(
    names.map((name) => [name, hash("md5", Deno.readFileSync(join(directory, name)))]),
  );
}

Deno.test("nodes with --cluster-id run only in that cluster", (t) =>
  withSite(async (site) => {
    await site.init(["a", "b", "c"].map((disk, i) => site.start(disk, ...site.listed(i))));
    deepEqual(await site.each(0, "PUT", "?w=3"), [200]);
    const { clusterId } = await site.status(0);
    const flag = ["--cluster-id", clusterId];
    await Promise.all(["a", "b", "c"].map((disk) => site.stop(disk)));

    await t.step("a disk of another cluster exits with 2, and keeps its bytes", async () => {
      const before = filesIn(site.directory, "a.db");
      const { code, stderr } = await refusal(
        site.directory,
        site.args("a", ["--cluster-id", "typo"]),
      );
      equal(code, 2);
      match(stderr, new RegExp(`is 'typo', but .* the id '${clusterId}'`));
      deepEqual(filesIn(site.directory, "a.db"), before);
    });

    await t.step("empty disks wait, and are alive but not ready, until a member runs", async () => {
      const file = join(site.directory, "cluster.json");
      const { initialConfig } = await previewMemory(site.kv("a")) ?? {};
      Deno.writeTextFileSync(file, JSON.stringify(initialConfig));
      // n1 knows no node to ask, so it needs a member's call.
      const starting = Promise.all([
        site.start("new1", ...site.at("n1", 0), ...QUICK, ...flag),
        site.start("new2", "--id", "n2", "--initial-config", file, ...flag),
      ]);
      for (const place of [0, 1]) {
        await until("it is alive", async () => await site.code(place, "/health") === 200);
        deepEqual(await site.each(place, "GET"), [503]);
        const ready = await fetch(`${site.url(place)}/ready`);
        equal(ready.status, 503);
        match(await ready.text(), new RegExp(`waits for a member of .* ${clusterId}`));
      }
      await site.start("c", ...site.listed(2), ...flag);
      await starting;
      for (const place of [0, 1]) {
        await site.whole(place);
        equal((await site.status(place)).clusterId, clusterId);
      }
      match(await site.stop("new2"), /To create a new cluster instead, .* without --cluster-id/);
    });

    await t.step("a damaged store is set aside, and refilled from that cluster", async () => {
      const path = site.kv("new2");
      Deno.writeFileSync(path, Deno.readFileSync(path).fill(255, 4_096, 12_288));
      await site.start("new2", ...site.listed(1), ...flag);
      await site.whole(1);
      match(await site.warnings(1), /was set aside as \S+damaged/);
    });
  }));

Deno.test("the files of a killed node keep their bytes when they are read for their cluster", () =>
  withReleasedData("d7b13b00", "launched", async (directory) => {
    const location = join(directory, "n1", "node.sqlite3");
    const { members } = JSON.parse(Deno.readTextFileSync(join(directory, "cluster.json")));
    for (const hasIndex of [false, true]) {
      if (hasIndex) Deno.writeFileSync(`${location}-shm`, new Uint8Array(32_768).fill(7));
      const before = filesIn(dirname(location));
      deepEqual([before.has("node.sqlite3-wal"), before.has("node.sqlite3-shm")], [true, hasIndex]);
      deepEqual((await previewMemory(location))?.initialConfig?.members, members);
      deepEqual(filesIn(dirname(location)), before);
    }
  }));

Deno.test("a store of format 1 is migrated only for its own cluster", () =>
  withLoneStore(async (location) => {
    const directory = dirname(location);
    const before = filesIn(directory);
    const { code, stderr } = await refusal(directory, ["--port", "0", "--cluster-id", "other"]);
    equal(code, 2, stderr);
    deepEqual(filesIn(directory), before);
    const { dataId = "" } = await previewMemory(location) ?? {};
    const node = await start(directory, ["--port", "0", "--cluster-id", dataId]);
    const { clusterId } = await (await fetch(`${node.ready.url}/status`)).json();
    equal(await node.end("SIGTERM"), 0);
    equal(clusterId, dataId);
    match(await node.stderr, /migrated and checked/);
  }));
