/**
 * Tests that the data of each release opens without loss, under a launcher and in nodes started by
 * hand.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { ClusterView } from "../../cluster/client/cluster_view.ts";
import { launchCluster } from "../../cluster/launcher/launcher.ts";
import { start, type Started } from "../../nodes/process/node_under_test.ts";
import { freePorts } from "../../nodes/system/ports.ts";
import { withCluster } from "../support/live_cluster.ts";
import { until } from "../support/until.ts";
import { operatorOf } from "../support/operator.ts";
import { type Release, releasesFrom, shareOf, type Suite } from "./released.ts";
import { moveToFreePorts, storesOf, withReleasedData, type Written } from "./released_data.ts";

const CONTEXT = "x-dynamo-context";

async function read(url: string, key: string): Promise<{ values: string[]; context: string }> {
  const headers = { accept: "application/json" };
  const answer = await fetch(`${url}/kv/${encodeURIComponent(key)}`, { headers });
  const body = await answer.json();
  assert.ok([200, 300, 404].includes(answer.status), `${key}: ${JSON.stringify(body)}`);
  const siblings: { value?: string; valueBase64?: string }[] = body.siblings ?? [];
  const values = siblings.map(({ value = "", valueBase64 }) => valueBase64 ?? btoa(value));
  return { values: values.toSorted(), context: answer.headers.get(CONTEXT) ?? "" };
}

/**
 * Asserts that every key has its values, every tombstone is there, and a new write supersedes what
 * it has seen.
 */
async function assertWhole(url: string, written: Written): Promise<void> {
  for (const [key, { values }] of Object.entries(written)) {
    const found = await read(url, key);
    assert.ok(`${found.values}` === `${values.toSorted()}`, `the values of ${key}`);
    assert.notEqual(found.context, "", `the context of ${key}`);
  }
  const put = async (key: string, headers: Record<string, string>) => {
    const answer = await fetch(`${url}/kv/${key}`, { method: "PUT", body: "new", headers });
    assert.ok(answer.ok, await answer.text());
    return (await read(url, key)).values.map(atob);
  };
  for (const key of ["early-siblings", "early-deleted", "early-large"]) {
    assert.deepEqual(await put(key, { [CONTEXT]: (await read(url, key)).context }), ["new"]);
  }
  // A context that the old release gave to a client must work like a new one.
  assert.deepEqual(await put("early-0", { [CONTEXT]: written["early-0"]?.context ?? "" }), ["new"]);
  assert.deepEqual(await put("early-replaced", {}), ["new", "second"]);
}

export async function ask(url: string, path: string, secret = "") {
  return await (await fetch(url + path, { headers: { authorization: `Bearer ${secret}` } })).json();
}

/**
 * Asserts that all nodes know each other and share one cluster id, and that none considers its disk
 * replaced or rolled back.
 */
async function assertOneCluster(urls: readonly string[], secret: string): Promise<void> {
  const statuses = () => Promise.all(urls.map((url) => ask(url, "/status", secret)));
  await until("all nodes are settled, and see each other", async () => {
    const all = await statuses();
    for (const { id, recovery } of all) assert.equal(recovery.cause, null, id);
    return all.every(({ id, recovery, peers }) =>
      recovery.status === "settled" && all.every((other) => other.id === id || peers[other.id]?.up)
    );
  });
  const all = await statuses();
  assert.equal(new Set(all.map(({ clusterId }) => clusterId)).size, 1);
  assert.doesNotMatch(all.flatMap(({ warnings }) => warnings).join("\n"), /siblingBytesMax/);
}

export function testData(suite: Suite): void {
  storesOf(suite).forEach(testStores);
  // The first two releases had no export.
  shareOf(suite, releasesFrom("e82594cd")).forEach(testExport);
}

function testStores(commit: Release): void {
  Deno.test(`data of ${commit}: a launcher's cluster has its keys, hints and members`, async () => {
    await withReleasedData(commit, "launched", async (dataDir, written) => {
      await moveToFreePorts(dataDir);
      const cluster = await launchCluster({ dataDir });
      try {
        const view = new ClusterView(cluster);
        assert.deepEqual(view.running, ["n1", "n4", "n5", "n6"]);
        const secret = await Deno.readTextFile(cluster.secretFile);
        await assertOneCluster(cluster.nodes.map(({ url }) => url), secret);
        const { memberStatuses } = await view.membership("n6");
        assert.deepEqual(["n2", "n3", "n6"].map((id) => memberStatuses.get(id)), [
          "left",
          "removed",
          "member",
        ]);
        await until("the hints are delivered", async () => await view.hints() === 0);
        await assertWhole(cluster.node("n4").url, written);
      } finally {
        await cluster.close();
      }
    });
  });

  Deno.test(`data of ${commit}: a lone node has its keys`, async () => {
    await withReleasedData(commit, "lone", async (directory, written) => {
      const node = await start(directory, ["--port", "0"]);
      try {
        await assertOneCluster([node.ready.url], "");
        await assertWhole(node.ready.url, written);
      } finally {
        await node.end("SIGTERM");
      }
      const told = /migrating .* from store format 1\n.*migrated and checked 34 records/;
      assert.equal(told.test(await node.stderr), commit === "036b341", await node.stderr);
    });
  });

  Deno.test(`data of ${commit}: a founder and its joined nodes finish a join`, async () => {
    await withReleasedData(commit, "founded", async (directory, written) => {
      const secret = await Deno.readTextFile(join(directory, "secret"));
      const nodes: Started[] = [];
      try {
        for (const [i, port] of freePorts("127.0.0.1", 3).entries()) {
          const home = join(directory, `n${i + 1}`);
          await Deno.writeTextFile(join(home, "secret"), secret);
          // The nodes run on new ports, so each needs `--join` with the address of the first.
          const joining = nodes.slice(0, 1).flatMap(({ ready }) => ["--join", ready.url]);
          const flags = ["--port", `${port}`, "--secret-file", join(home, "secret"), ...joining];
          nodes.push(await start(home, flags));
        }
        const urls = nodes.map(({ ready }) => ready.url);
        await assertOneCluster(urls, secret);
        for (const url of urls) {
          const isDone = async () => (await ask(url, "/membership/transfers", secret)).left === 0;
          await until("all ranges have moved", isDone);
          const { tokens } = await ask(url, "/ring", secret);
          const countOf = (id: string) =>
            tokens.filter(({ owner }: { owner: string }) => owner === id).length;
          assert.deepEqual(["n1", "n2", "n3"].map(countOf), [16, 16, 32]);
        }
        await assertWhole(urls[2] as string, written);
      } finally {
        await Promise.all(nodes.map((node) => node.end("SIGKILL")));
      }
    });
  });
}

function testExport(commit: Release): void {
  Deno.test(`data of ${commit}: an export is imported with all its keys`, async () => {
    await withReleasedData(commit, "launched", async (directory, written) => {
      await withCluster({ nodes: 1, config: { n: 1, r: 1, w: 1 } }, async (cluster) => {
        await operatorOf(cluster).json(0, "import", "--in", join(directory, "export.jsonl"));
        const { url } = cluster.node("n1");
        // The context is read again, because a context is valid only in the cluster that issued it.
        const { context } = await read(url, "early-0");
        await assertWhole(url, { ...written, "early-0": { ...written["early-0"], context } });
      });
    });
  });
}
