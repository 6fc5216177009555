/** Tests `admin export --store` on the stores of releases, and on files that it must refuse. */
import { deepEqual, ok, rejects } from "node:assert/strict";
import { Buffer } from "node:buffer";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { positionOf } from "../../../lib/dynamo/ring/position.ts";
import type { Version } from "../../../lib/dynamo/versions/versions.ts";
import { exists, outdatedFiles } from "../../../nodes/storage/disk/kv_file.ts";
import { openStorage } from "../../../nodes/storage/open_storage.ts";
import { withCluster, withDirectory } from "../../../tests/support/live_cluster.ts";
import { until } from "../../../tests/support/until.ts";
import { storesOf } from "../../../tests/released/released_data.ts";
import { put } from "../../../tests/support/rest_calls.ts";
import { exportStore } from "./export_store.ts";
import { exported, testReleasedStore } from "../../../tests/released/exported_store.ts";
import { replacing } from "./members_under_test.ts";

const VERSION: Version = {
  value: "YQ==",
  contentType: "a/b",
  dot: ["a", 1],
  clock: [],
  stampUs: 1e15,
};

/** Makes a closed store whose records are hints. Each value begins with its key. */
async function makeStore(location: string, count: number): Promise<string[]> {
  const store = await openStorage({ location });
  await store.writeMeta("fixed-config", { id: "n7", config: { cluster: "c", mode: "lww" } });
  const keys = Array.from({ length: count }, (_, i) => `key-${i}`);
  for (const key of keys) {
    const siblings = [{ ...VERSION, value: btoa(key.padEnd(600)) }];
    const hintFor = [{ node: "n2", since: 1 }];
    await store.store({ key, siblings, hintFor }, positionOf(key), { add: ["n2"] });
  }
  await store.close();
  await until("the file is closed", () => !exists(`${location}-wal`));
  return keys;
}

storesOf("long").forEach(testReleasedStore);

Deno.test("export --store: a running node's file is refused, and a killed one's has its log", () =>
  withCluster({ nodes: 1, config: { n: 1, r: 1, w: 1 } }, async (cluster) => {
    const path = join(cluster.dataDir, "n1", "node.sqlite3");
    await put(cluster.node("n1").url, "k", "v");
    await withDirectory(async (directory) => {
      using _signals = replacing(Deno, "addSignalListener", () => {});
      const out = join(directory, "out");
      await rejects(exportStore(path, { out }), {
        kind: "refused",
        message: /is in use: stop its/,
      });
    });
    await cluster.kill("n1");
    ok(Deno.statSync(`${path}-wal`).size > 0);
    await Deno.chmod(path, 0o400);
    const whole = await exported(path);
    deepEqual(
      [whole.values, whole.stderr.includes("-wal")],
      [new Map([["k", [btoa("v")]]]), false],
    );
  }));

Deno.test("export --store: a file that was set aside gives its hints, its node and its age", () =>
  withDirectory(async (directory) => {
    const location = join(directory, "db");
    const keys = await makeStore(location, 3);
    await (await openStorage({ location, setAside: "it is old" })).close();
    await until("the file is closed", () => !exists(`${location}-wal`));
    const { values, head, end, stderr } = await exported(outdatedFiles(location)[0] as string);
    ok(stderr.includes("-wal: if the node was killed"), stderr);
    deepEqual([[...values.keys()].sort(), head?.mode], [keys, "lww"]);
    deepEqual(end?.store, { node: "n7", lastWriteAt: "2001-09-09T01:46:40.000Z" });
  }));

Deno.test("export --store: damage fails, and --partial saves the rest and tells what it lacks", () =>
  withDirectory(async (directory) => {
    const path = join(directory, "db");
    const keys = await makeStore(path, 60);
    const sound = await Deno.readFile(path);
    const at = Buffer.from(sound).lastIndexOf(btoa("key-30".padEnd(30)));
    const pageBytes = new DataView(sound.buffer).getUint16(16);
    const damages = [
      [at, 4, /has 1 damaged record\. --partial/],
      [at - at % pageBytes, 12, /db is damaged \(.*\)\. --partial/],
    ] as const;
    for (const [start, length, message] of damages) {
      await Deno.writeFile(path, sound.slice().fill(0xff, start, start + length));
      await rejects(exported(path), { kind: "failed", message });
      const { values, end } = await exported(path, true);
      const lacking = keys.filter((key) => !values.has(key));
      ok(lacking.includes("key-30") && lacking.length < 30, lacking.join());
      const { damagedRecords = [], lostPages = 0 } = end ?? {};
      ok(damagedRecords.every(({ position }) => lacking.map(positionOf).includes(position)));
      // Each page of this log has one record, so every missing key is a damaged record or a lost
      // page.
      deepEqual(damagedRecords.length + lostPages, lacking.length);
    }
    await Deno.writeFile(path, sound.subarray(0, at - at % pageBytes));
    const { values, end } = await exported(path, true);
    ok(values.has("key-1") && !values.has("key-30") && Number(end?.lostPages) > 0, "a cut file");
  }));

Deno.test("export --store: a damaged write-ahead log fails, and --partial saves the writes before", () =>
  withDirectory(async (directory) => {
    const [path, crashed] = [join(directory, "db"), join(directory, "crashed")];
    const keys = await makeStore(path, 2);
    const store = await openStorage({ location: path });
    for (const key of ["before", "flipped", "after"]) {
      await store.store({ key, siblings: [VERSION] }, positionOf(key));
    }
    const log = await Deno.readFile(`${path}-wal`);
    log[Buffer.from(log).indexOf("flipped")] ^= 1;
    await Deno.writeFile(`${crashed}-wal`, log);
    await Deno.copyFile(path, crashed);
    await store.close();
    await until("the file is closed", () => !exists(`${path}-wal`));
    await rejects(exported(crashed), { kind: "failed", message: /write-ahead log.* --partial/ });
    const { values, end } = await exported(crashed, true);
    deepEqual([[...values.keys()].sort(), end?.lostPages], [["before", ...keys], 1]);
  }));

Deno.test("export --store: what is no store is refused with the cause", () =>
  withDirectory(async (directory) => {
    const path = (name: string) => join(directory, name);
    await Deno.writeTextFile(path("empty"), "");
    await Deno.writeTextFile(path("text"), '{"format":"dynamo-export"}');
    await Deno.mkdir(path("folder"));
    {
      using other = new DatabaseSync(path("other"));
      other.exec("CREATE TABLE people (name)");
    }
    await (await openStorage({ location: path("unused") })).close();
    await until("the file is closed", () => !exists(path("unused-wal")));
    const causes = {
      missing: /^cannot read .*missing: No such file/,
      empty: /is not a node's store: it is empty/,
      text: /is not a node's store: it is no SQLite file/,
      folder: /is not a node's store: it is a directory/,
      other: /other must be a database of this program/,
      unused: /names no cluster/,
    };
    for (const [name, message] of Object.entries(causes)) {
      await rejects(exported(path(name)), { kind: "refused", message });
    }
  }));

Deno.test("export --store: it replaces no file, not even its store", () =>
  withDirectory(async (directory) => {
    const [path, table] = [join(directory, "db"), join(directory, "table")];
    await makeStore(path, 1);
    await Deno.writeTextFile(table, "name,city");
    for (const out of [path, table]) {
      const before = await Deno.readFile(out);
      await rejects(exportStore(path, { out }), { kind: "refused", message: /replaces no file/ });
      deepEqual(await Deno.readFile(out), before);
    }
  }));

Deno.test("export --store: a store that has given a damaged record up needs --partial", () =>
  withDirectory(async (directory) => {
    const path = join(directory, "db");
    await makeStore(path, 2);
    const store = await openStorage({ location: path });
    await store.store({ key: "key-0", siblings: [], isLost: true }, positionOf("key-0"));
    await store.close();
    await until("the file is closed", () => !exists(`${path}-wal`));
    await rejects(exported(path), { kind: "failed", message: /has 1 damaged record\. --partial/ });
    const { values, end } = await exported(path, true);
    deepEqual([...values.keys()], ["key-1"]);
    deepEqual(end?.damagedRecords, [{ position: positionOf("key-0"), key: "key-0" }]);
  }));
