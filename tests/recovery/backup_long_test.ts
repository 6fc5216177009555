/** `admin export` and `admin import` on real clusters. */
import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { join } from "node:path";
import { Access } from "../../cli/admin/access.ts";
import { OwnerClient } from "../../cli/admin/backup/owner_client.ts";
import { RingReader } from "../../cli/admin/backup/ring_reader.ts";
import { ClusterError } from "../../cluster/client/cluster_error.ts";
import type { Question } from "../../lib/client/node_requests.ts";
import { positionOf } from "../../lib/dynamo/ring/position.ts";
import { type Version, versioning } from "../../lib/dynamo/versions/versions.ts";
import type { KeyVersions, RecordPage } from "../../nodes/backup/messages.ts";
import type { RunningCluster } from "../../cluster/launcher/launcher.ts";
import { withCluster, withDirectory } from "../support/live_cluster.ts";
import { until } from "../support/until.ts";
import { call, contextOf, get, put } from "../support/rest_calls.ts";
import { PROJECT } from "../support/sources.ts";

/** Settings that turn off repair, so that replicas stay as different as a test has made them. */
const QUIET = { antiEntropyIntervalMs: 0, reapIntervalMs: 0, gossipIntervalMs: 100 };
const VERSION: Version = {
  value: "YQ==",
  contentType: "a/b",
  dot: ["a", 1],
  clock: [],
  stampUs: 1,
};
const MANY = Array.from({ length: 200 }, (_, i) => ({ key: `key-${i}`, siblings: [VERSION] }));

const keysOf = (records: readonly KeyVersions[]) => records.map(({ key }) => key).sort();
const urlsOf = ({ nodes }: RunningCluster) => nodes.map(({ url }) => url);

function accessTo(cluster: RunningCluster): Access {
  return new Access({ url: urlsOf(cluster), secretFile: cluster.secretFile, timeout: 30_000 });
}

async function admin(cluster: RunningCluster, args: string[], input = "") {
  const flags = ["--url", urlsOf(cluster).join(), "--secret-file", cluster.secretFile];
  const child = new Deno.Command(Deno.execPath(), {
    args: ["run", "-A", join(PROJECT, "cli", "admin.ts"), ...args, ...flags],
    stdin: "piped",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
  await new Blob([input]).stream().pipeTo(child.stdin);
  const { code, stdout, stderr } = await child.output();
  return { code, out: new TextDecoder().decode(stdout), err: new TextDecoder().decode(stderr) };
}

/**
 * An interceptor for each request that reads records from the member `id`. `ask` sends the request.
 */
type Interceptor = (id: string, ask: () => Promise<RecordPage>) => Promise<RecordPage>;

async function readAll(cluster: RunningCluster, intercept: Interceptor = (_, ask) => ask()) {
  const access = accessTo(cluster);
  const ask = (url: string, route: "GET /backup/records", question: Question<typeof route>) => {
    const direct = () => access.ask(url, route, question);
    const id = cluster.nodes.find((node) => node.url === url)?.id ?? "";
    return question.query?.since ? intercept(id, direct) : direct();
  };
  const { members } = await access.members();
  const asker = { ask: ask as Access["ask"], timeoutMs: 500 };
  const reader = new RingReader(asker, members, versioning("dvv"));
  const records = (await Array.fromAsync(reader.windows())).flatMap((window) => window.records);
  return { records, missed: reader.missed };
}

async function writeAll(cluster: RunningCluster, records: readonly KeyVersions[]) {
  const access = accessTo(cluster);
  const asker = { ask: access.ask.bind(access), timeoutMs: 3_000 };
  const writer = new OwnerClient(asker, await access.members(), "dvv");
  await writer.write(records);
  return writer.behind;
}

async function keyCounts(cluster: RunningCluster): Promise<number[]> {
  const { reached } = await accessTo(cluster).members();
  return reached.map(({ status }) => status.keys);
}

async function ownersOf(cluster: RunningCluster, key: string): Promise<string[]> {
  const { preferenceList } = (await call(`${cluster.node("n1").url}/ring/${key}`)).json;
  return preferenceList.filter(({ primary }) => primary).map(({ id }) => id);
}

Deno.test("backup: a cluster moves to another N, size and partitioning", async (t) => {
  const target = { n: 2, r: 2, w: 2, partitioning: "random-tokens", siblingsMax: 3 } as const;
  await withDirectory((directory) =>
    withCluster(
      { nodes: 3, config: QUIET },
      (from) =>
        withCluster({ nodes: 2, config: { ...QUIET, ...target } }, async (to) => {
          const source = from.node("n1").url;
          const destination = to.node("n1").url;
          const file = join(directory, "backup.jsonl");
          const bytes = Uint8Array.from({ length: 300_000 }, (_, i) => i);
          await put(source, "cart", "milk", { contentType: "text/plain" });
          await put(source, "cart", "[1]", { contentType: "application/json" });
          await put(source, "\uFEFFä/\n", bytes, { contentType: "image/png" });
          await put(source, "gone", "x");
          await call(`${source}/kv/gone`, { method: "DELETE" });
          await writeAll(from, MANY);
          const exported = await admin(from, ["export", "--out", file, "--json"]);
          deepEqual(JSON.parse(exported.out), {
            keys: 203,
            unreachable: [],
            liveKeys: 202,
            deletedKeys: 1,
          }, exported.err);
          const text = await Deno.readTextFile(file);

          await t.step("a cut or damaged file writes nothing", async () => {
            const cut = await admin(to, ["import", "--in", "-"], text.slice(0, -100));
            const damaged = await admin(
              to,
              ["import", "--in", "-"],
              text.replace("key-1", "kex-1"),
            );
            deepEqual([cut.code, damaged.code], [2, 2]);
            match(cut.err, /standard input is cut.*Nothing was written/);
            match(damaged.err, /checksum.*Nothing was written/);
            deepEqual(await keyCounts(to), [0, 0]);
          });

          await t.step("siblings, content types and deletes arrive, and only once", async () => {
            const { out } = await admin(to, ["import", "--in", file]);
            match(
              out,
              /^Imported 203 keys\.\n203 added, 0 unchanged, 0 superseded\.\n.* 1 key that/,
            );
            equal((await admin(to, ["import", "--in", "-"], text)).code, 0);
            const lines = (all: string) => all.split("\n").slice(1, -2);
            deepEqual(lines((await admin(to, ["export", "--out", "-"])).out), lines(text));
            const { siblings } = (await get(destination, "cart")).json;
            deepEqual(siblings, (await get(source, "cart")).json.siblings);
            equal(siblings.length, 2);
            const image = await get(destination, "\uFEFFä/\n");
            deepEqual([image.bytes, image.headers.get("content-type")], [bytes, "image/png"]);
            equal((await get(destination, "gone")).status, 404);
          });

          await t.step("a node with the same id issues other dots", async () => {
            await put(destination, "cart", "eggs");
            const read = await get(destination, "cart");
            equal(read.json.siblings.length, 3);
            await put(destination, "cart", "all", { context: contextOf(read) });
            await writeAll(to, (await readAll(from)).records);
            equal((await get(destination, "cart")).text, "all");
          });

          await t.step("a lower limit of siblings refuses the file", async () => {
            for (const value of ["c", "d"]) await put(source, "cart", value);
            const { out } = await admin(from, ["export", "--out", "-"]);
            const { code, err } = await admin(to, ["import", "--in", "-"], out);
            equal(code, 2);
            match(err, /'cart' has 4 siblings, and the cluster's siblingsMax is 3/);
          });

          await t.step("an unreachable member is named", async () => {
            await from.kill("n3");
            const { code, out, err } = await admin(from, [
              "export",
              "--out",
              `${file}.2`,
              "--json",
            ]);
            const counts = { keys: 203, liveKeys: 202, deletedKeys: 1 };
            deepEqual([code, JSON.parse(out)], [0, { ...counts, unreachable: ["n3"] }]);
            match(err, /n3 was not read completely: .* is down/);
          });

          await t.step("W members that are down need --partial, though an owner runs", async () => {
            await from.kill("n2");
            const exporting = ["export", "--out", `${file}.3`];
            const refused = await admin(from, exporting);
            match(`${refused.code} ${refused.err}`, /^1 .* only on n2 and n3.* --partial/);
            match((await admin(from, [...exporting, "--partial"])).out, /^Exported 203 keys/);
          });

          await t.step(
            "another version mode refuses the file",
            () =>
              withCluster(
                { nodes: 1, config: { n: 1, r: 1, w: 1, mode: "lww" } },
                async (other) => {
                  const { code, err } = await admin(other, ["import", "--in", file]);
                  equal(code, 2);
                  match(err, /version mode dvv, and the cluster has lww/);
                },
              ),
          );
        }),
    )
  );
});

Deno.test("backup: replicas that differ or fail", async (t) => {
  const config = { ...QUIET, n: 2, r: 1, w: 2 };
  await withCluster({ nodes: 3, config, allowFaults: true }, async (cluster) => {
    await writeAll(cluster, MANY);
    const [first, second] = await ownersOf(cluster, "key-0") as [string, string];

    await t.step("a tombstone wins over a stale replica", async () => {
      const siblings: Version[] = [{ ...VERSION, value: null, dot: ["a", 2], clock: [["a", 1]] }];
      const body = { mode: "dvv", records: [{ key: "key-0", siblings }] } as const;
      const { url } = cluster.node(second);
      await accessTo(cluster).ask(url, "POST /backup/records", { body });
      const { records } = await readAll(cluster);
      deepEqual(records.find(({ key }) => key === "key-0")?.siblings, siblings);
    });

    await t.step("a member that fails half-way is named", async () => {
      const failure = new ClusterError("failed", "it has failed");
      const { records, missed } = await readAll(
        cluster,
        (id, ask) => id === first ? Promise.reject(failure) : ask(),
      );
      deepEqual([keysOf(records), [...missed.keys()]], [keysOf(MANY), [first]]);
      match(missed.get(first) ?? "", /it has failed/);
    });

    await t.step("a damaged record needs another owner's copy", async () => {
      const damaged = [{ position: positionOf("key-0"), key: null }];
      const losing = (lacking: string[]): Interceptor => async (id, ask) => {
        const page = await ask();
        const records = page.records.filter(({ key }) => key !== "key-0" || !lacking.includes(id));
        return { ...page, records, damaged: id === first ? damaged : [] };
      };
      const { records, missed } = await readAll(cluster, losing([first]));
      deepEqual([keysOf(records), [...missed.keys()]], [keysOf(MANY), [first]]);
      await rejects(readAll(cluster, losing([first, second])), /damaged record .* no other owner/);
    });

    await t.step(
      "an import does not count its own offer to a damaged owner as a copy",
      async () => {
        const access = accessTo(cluster);
        const offered = new Set();
        const ask = async (url, route, question) => {
          if (route === "POST /backup/records") offered.add(url);
          const answer = await access.ask(url, route, question);
          return route === "POST /backup/lookup" && !offered.has(url)
            ? { ...answer, versions: [null] }
            : answer;
        };
        const owners = new OwnerClient({ ask, timeoutMs: 3_000 }, await access.members(), "dvv");
        const [{ ofOwners }] = await owners.read([MANY[1]], true);
        deepEqual([ofOwners, offered.size], [[[], []], 2]);
      },
    );

    await t.step("an import that misses its quorum gives the cause", async () => {
      await cluster.setFaults(first, { disk: { full: true } });
      const record = { key: "key-0", siblings: [{ ...VERSION, dot: ["b", 1] as const }] };
      await rejects(writeAll(cluster, [record]), /1 of the 2 owners needed .*disk is full/);
    });

    await t.step("a disk that is being refilled is no owner, and no file is left", async () => {
      await cluster.kill(second);
      await cluster.wipe(first);
      await withDirectory(async (directory) => {
        const file = join(directory, "backup.jsonl");
        const { code, err } = await admin(cluster, ["export", "--out", file, "--timeout", "3000"]);
        equal(code, 1);
        match(err, /no reachable owner with complete data .*--partial/);
        match(err, new RegExp(`${first}: its disk is not known to be complete`));
        deepEqual([...Deno.readDirSync(directory)], []);
      });
    });
  });
});

Deno.test("backup: the only copy of a key moves between the reads of two members", async (t) => {
  const config = { ...QUIET, n: 1, r: 1, w: 1, handoffIntervalMs: 50 };
  await withCluster({ nodes: 2, config, allowFaults: true }, async (cluster) => {
    /**
     * Returns an interceptor that reads from the member `early` first, then runs `move`, and only
     * then reads from the others.
     */
    const moving = (early: string, move: () => Promise<void>): Interceptor => {
      const moved = Promise.withResolvers<void>();
      let hasBegun = false;
      return async (id, ask) => {
        if (id !== early || hasBegun) return await moved.promise.then(ask);
        hasBegun = true;
        const page = await ask();
        await move().finally(moved.resolve);
        return page;
      };
    };

    await t.step("a hint, before and during its delivery", async () => {
      const [owner] = await ownersOf(cluster, "key-0") as [string];
      const holder = owner === "n1" ? "n2" : "n1";
      const { url } = cluster.node(holder);
      await cluster.setFaults(holder, { partition: { nodes: [owner] } });
      await until("the owner counts as down", async () => {
        const { peers } = JSON.parse((await call(`${url}/status`)).text);
        return !peers[owner].up;
      });
      deepEqual((await put(url, "key-0", "x")).json.hints, [{ holder, for: owner }]);
      deepEqual(keysOf((await readAll(cluster)).records), ["key-0"]);
      const deliver = async () => {
        await cluster.setFaults(holder, null);
        await until("the hint is gone", async () => {
          return JSON.parse((await call(`${url}/status`)).text).keys === 0;
        });
      };
      deepEqual(keysOf((await readAll(cluster, moving(owner, deliver))).records), ["key-0"]);
    });

    const settled = (members: number) =>
      until("the keys have moved", async () => {
        const counts = await keyCounts(cluster);
        return (await cluster.transfers()).left === 0 && counts.length === members &&
          counts.reduce((sum, count) => sum + count) === MANY.length;
      });
    const changes = {
      "a join": () => cluster.addNode().then(() => settled(3)),
      "a leave": () => cluster.removeNode("n2").then(() => settled(2)),
    };
    await writeAll(cluster, MANY);
    for (const [name, change] of Object.entries(changes)) {
      await t.step(name, async () => {
        const { records, missed } = await readAll(cluster, moving("n1", change));
        deepEqual(keysOf(records), keysOf(MANY));
        ok(missed.size === 0, [...missed].join());
      });
    }
  });
});
