/**
 * Tests real processes with replaced, rolled-back and damaged disks. Acknowledged keys must never
 * be reported absent, and in the end every disk must be trusted again.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { positionOf } from "../../lib/dynamo/ring/position.ts";
import type { RecoveryState } from "../../lib/dynamo/types/boot.ts";
import type { ClusterConfig } from "../../lib/dynamo/types/config.ts";
import { ClusterView, contentsOf } from "../../cluster/client/cluster_view.ts";
import type { RunningCluster } from "../../cluster/launcher/launcher.ts";
import { NODE_DATABASE } from "../../cluster/launcher/node_process.ts";
import { objectAddress } from "../../nodes/storage/format/record_address.ts";
import { damageRecord, inDatabase } from "../../nodes/storage/testing/kv_files_under_test.ts";
import { withCluster, withDirectory } from "../support/live_cluster.ts";
import { until } from "../support/until.ts";
import { get, put } from "../support/rest_calls.ts";

const CONFIG: Partial<ClusterConfig> = {
  n: 3,
  r: 2,
  w: 2,
  timeoutMs: 1_000,
  partitions: 32,
  gossipIntervalMs: 100,
  handoffIntervalMs: 200,
  antiEntropyIntervalMs: 300,
};
const STRICT = "r=2&sloppy=false";

interface Status {
  readonly dataId: string;
  readonly recovery: RecoveryState;
  readonly peers: Readonly<Record<string, { readonly up: boolean }>>;
  readonly members: readonly { readonly id: string; readonly dataId?: string }[];
}

async function statusOf(cluster: RunningCluster, id: string): Promise<Status> {
  return await (await fetch(`${cluster.node(id).url}/status`)).json();
}

async function fill(cluster: RunningCluster, id: string, keys: readonly string[]): Promise<void> {
  const { url } = cluster.node(id);
  for (const key of keys) {
    const written = await put(url, key, `${key} kept`, { query: "w=2&sloppy=false" });
    assert.equal(written.status, 200, written.text);
  }
}

function named(count: number, prefix = "key"): string[] {
  return Array.from({ length: count }, (_, i) => `${prefix}-${i}`);
}

/** Waits until every key can be read through every node. */
async function allReadable(
  cluster: Pick<RunningCluster, "nodes">,
  keys: readonly string[],
): Promise<void> {
  for (const { id, url } of cluster.nodes) {
    for (const key of keys) {
      await until(`${id} answers ${key}`, async () => {
        const { status, text } = await get(url, key, STRICT);
        assert.notEqual(status, 404, `${key} at ${id}`);
        if (status === 200) assert.equal(text, `${key} kept`);
        return status === 200;
      });
    }
  }
}

async function allSettled(cluster: RunningCluster): Promise<void> {
  await until("every node has recovered", async () => {
    const all = await Promise.all(cluster.nodes.map(({ id }) => statusOf(cluster, id)));
    return all.every(({ recovery }) => recovery.status === "settled");
  });
}

/**
 * Asserts that a new cluster knows the ids of its data directories, and that no node needs
 * recovery.
 */
async function assertFounded(cluster: RunningCluster): Promise<void> {
  const initialConfig = JSON.parse(await Deno.readTextFile(join(cluster.dataDir, "cluster.json")));
  for (const [i, { id, data }] of cluster.nodes.entries()) {
    const { dataId, recovery } = await statusOf(cluster, id);
    assert.equal(initialConfig.members[i].dataId, dataId);
    assert.deepEqual(recovery, { status: "settled", cause: null, ranges: 0, waitingFor: [] });
    const names = [...Deno.readDirSync(data)].map(({ name }) => name);
    assert.ok(!names.includes("identity.json"), "the assigned identity has been used");
  }
}

Deno.test("a node with a replaced disk that starts first and alone hides no acknowledged write", async () => {
  await withCluster({ nodes: 3, config: CONFIG }, async (cluster) => {
    await assertFounded(cluster);
    const keys = named(60);
    await fill(cluster, "n1", keys);
    const { dataId } = await statusOf(cluster, "n3");
    await Promise.all(cluster.nodes.map(({ id }) => cluster.kill(id)));

    await cluster.wipe("n3");
    const alone = await statusOf(cluster, "n3");
    assert.notEqual(alone.dataId, dataId);
    assert.equal(alone.recovery.status, "recovering");
    assert.equal(alone.recovery.cause, "replaced");
    assert.deepEqual(alone.recovery.waitingFor, ["n1", "n2"]);
    const refused = await get(cluster.node("n3").url, "key-0", STRICT);
    assert.equal(refused.status, 503, refused.text);
    assert.match(refused.json.detail, /disk of n3 was replaced.*copied from n1, n2/);

    await cluster.restart("n1");
    // n3 must refill from both n1 and n2, so its disk is not trusted until n2 is back.
    await until("n3 waits for n2 alone", async () => {
      const { recovery } = await statusOf(cluster, "n3");
      return recovery.waitingFor.join() === "n2";
    });
    await cluster.restart("n2");
    await allReadable(cluster, keys);
    await allSettled(cluster);
    const { members } = await statusOf(cluster, "n1");
    const registered = members.find(({ id }) => id === "n3")?.dataId;
    assert.equal(registered, alone.dataId, "the membership has the new data id");
  });
});

async function copyDirectory(from: string, to: string): Promise<void> {
  await Deno.mkdir(to, { recursive: true });
  for await (const { name } of Deno.readDir(from)) {
    await Deno.copyFile(join(from, name), join(to, name));
  }
}

Deno.test("an older copy of a disk does not count for reads until it has recovered", async () => {
  await withDirectory(async (elsewhere) => {
    await withCluster({ nodes: 3, config: CONFIG }, async (cluster) => {
      const view = new ClusterView(cluster);
      const early = named(20, "early");
      const late = named(40, "late");
      const keys = [...early, ...late];
      const { data } = cluster.node("n1");
      const backup = join(elsewhere, "backup");
      await fill(cluster, "n1", early);
      await cluster.stop("n1");
      await copyDirectory(data, backup);
      await cluster.restart("n1");
      await allSettled(cluster);
      await fill(cluster, "n1", late);
      // The other nodes learn by gossip how much n1 has written since this start.
      await until("the others have all keys of n1", async () => {
        const held = await Promise.all(["n2", "n3"].map((id) => view.keys(id)));
        return held.every((each) => each.keys.length === keys.length);
      });
      await cluster.stop("n1");
      await Deno.remove(data, { recursive: true });
      await copyDirectory(backup, data);

      // While n2 is paused, n1 cannot finish its refill, so its state can be checked.
      await cluster.pause("n2");
      await cluster.restart("n1");
      await until("n1 waits for n2", async () => {
        const { status, cause, waitingFor } = (await statusOf(cluster, "n1")).recovery;
        return status === "recovering" && cause === "restored" && waitingFor.join() === "n2";
      });
      const refused = await get(cluster.node("n1").url, "late-0", STRICT);
      assert.equal(refused.status, 503, refused.text);
      await cluster.resume("n2");
      await allReadable(cluster, keys);
      await allSettled(cluster);
      for (const key of keys) {
        const held = await Promise.all(["n1", "n2"].map((id) => view.record(id, key)));
        assert.notEqual(held[0], null, `n1 has ${key} again`);
        assert.equal(contentsOf(held[0] ?? null), contentsOf(held[1] ?? null));
      }
    });
  });
});

/**
 * Removes the directory ids from `cluster.json`, so that it looks like a hand-written
 * configuration.
 */
async function removeDataIds(dataDir: string): Promise<void> {
  const path = join(dataDir, "cluster.json");
  const initialConfig = JSON.parse(await Deno.readTextFile(path));
  const members = initialConfig.members.map(({ dataId: _, ...member }: { dataId: string }) =>
    member
  );
  await Deno.writeTextFile(path, JSON.stringify({ ...initialConfig, members }));
}

async function directoriesKnown(cluster: RunningCluster): Promise<void> {
  await until("every node knows every data id", async () => {
    const all = await Promise.all(cluster.nodes.map(({ id }) => statusOf(cluster, id)));
    return all.every(({ members }) => all.every(({ dataId }, i) => members[i]?.dataId === dataId));
  });
}

Deno.test("without data ids in the configuration, empty directories count at once and get registered", async () => {
  await withDirectory(async (directory) => {
    const dataDir = join(directory, "cluster");
    const options = { nodes: 3, config: CONFIG, dataDir };
    await withCluster(options, () => Promise.resolve());
    await removeDataIds(dataDir);
    for (const id of ["n1", "n2", "n3"]) {
      await Deno.remove(join(dataDir, id, "node.sqlite3"));
    }
    await withCluster(options, async (cluster) => {
      await allSettled(cluster);
      await directoriesKnown(cluster);
      await fill(cluster, "n1", named(5));
    });
    await withCluster(options, (cluster) => allReadable(cluster, named(5)));
  });
});

Deno.test("records whose keys are damaged too reach the next owner of their range", async () => {
  const config = { ...CONFIG, partitions: 8, antiEntropyIntervalMs: 0, hintedHandoff: false };
  await withCluster({ nodes: 3, config }, async (cluster) => {
    const keys = named(30);
    await cluster.kill("n3");
    await fill(cluster, "n1", keys);
    await cluster.kill("n1");
    await inDatabase(join(cluster.node("n1").data, NODE_DATABASE), async (kv) => {
      for (const key of keys) await damageRecord(kv, objectAddress(key, positionOf(key)));
    });
    await cluster.restart("n1");
    await cluster.restart("n3");
    await until("all are settled and up", async () => {
      const all = await Promise.all(cluster.nodes.map(({ id }) => statusOf(cluster, id)));
      return all.every(({ recovery, peers }) =>
        recovery.status === "settled" && Object.values(peers).every(({ up }) => up)
      );
    });
    await cluster.addNode();
    await until("n1 may leave", () => cluster.removeNode("n1").then(() => true, () => false));
    await until("n1 has left", () => cluster.nodes.every(({ id }) => id !== "n1"));
    await cluster.kill("n2");
    await allReadable({ nodes: [cluster.node("n3")] }, keys);
  });
});
