/** Tests what happens when an old node id or an old disk returns to a cluster of real processes. */
import { deepEqual, equal, match } from "node:assert/strict";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { HandStartedCluster } from "../../cluster/soak/hand_started_cluster.ts";
import { ClusterView } from "../../cluster/client/cluster_view.ts";
import { launchCluster } from "../../cluster/launcher/launcher.ts";
import { withCluster, withDirectory } from "../support/live_cluster.ts";
import { until } from "../support/until.ts";
import { operatorOf } from "../support/operator.ts";
import { moveToFreePorts, withReleasedData } from "../released/released_data.ts";
import { call, get, put } from "../support/rest_calls.ts";

Deno.test("an id that is admitted again before its removal has ended copies its ranges", async () => {
  // Anti-entropy would hide a range that was never copied.
  const config = { n: 3, partitions: 16, antiEntropyIntervalMs: 600_000 };
  const cluster = await HandStartedCluster.start({ nodes: 3, config, onOutput: () => {} });
  try {
    const { run, json } = operatorOf(cluster);
    const n1 = cluster.member("n1");
    const n2 = cluster.member("n2");
    const n3 = cluster.member("n3");
    const keys = Array.from({ length: 100 }, (_, i) => `key-${i}`);
    await n2.end("SIGKILL");
    for (const key of keys) {
      equal((await put(n1.url, key, "v", { query: "sloppy=false" })).status, 200);
    }
    await n3.end("SIGKILL");
    await Deno.remove(n3.process.data, { recursive: true });
    await json(0, "remove", "n3", "--yes", "--force");
    await n3.start(["--join", n1.url, "--no-admit"]);
    await json(0, "join", n3.url, "--yes");
    await cluster.start(n2);
    await json(0, "transfers", "--watch");
    await until("n1 may stop", async () => (await run("safe-to-stop", "n1")).code === 0);
    await n1.end("SIGKILL");
    for (const key of keys) equal((await get(n2.url, key, "sloppy=false")).text, "v", key);
  } finally {
    await cluster.close();
  }
});

Deno.test("a backup of store format 1 brings no deleted key back, and its file is kept", async () => {
  const config = {
    timeoutMs: 1_000,
    tombstoneGraceMs: 1_000,
    reapIntervalMs: 200,
    storageSlowMs: 5_000,
    antiEntropyIntervalMs: 500,
  };
  await withReleasedData(
    "036b341",
    "launched",
    (dataDir, written) =>
      withDirectory(async (backup) => {
        await moveToFreePorts(dataDir);
        cpSync(join(dataDir, "n4"), backup, { recursive: true });
        const cluster = await launchCluster({ dataDir, config });
        try {
          const view = new ClusterView(cluster);
          const statusOf = async (id: string) =>
            JSON.parse((await call(`${cluster.node(id).url}/status`)).text);
          const keyCounts = () =>
            Promise.all(view.running.map(async (id) => (await statusOf(id)).keys));
          const urlOf = (key: string) => `${cluster.node("n1").url}/kv/${encodeURIComponent(key)}`;
          const isHealthy = async () => (await operatorOf(cluster).run("status")).code === 0;
          await until("the cluster is healthy", isHealthy);
          await until("the hints are delivered", async () => await view.hints() === 0);
          for (const key of Object.keys(written)) {
            const answer = await call(`${urlOf(key)}?r=3&w=3`, { method: "DELETE" });
            equal(answer.status, 200, answer.text);
          }
          await until(
            "all tombstones are reaped",
            async () => Math.max(...await keyCounts()) === 0,
          );

          await cluster.kill("n4");
          await Deno.remove(join(dataDir, "n4"), { recursive: true });
          cpSync(backup, join(dataDir, "n4"), { recursive: true });
          await cluster.restart("n4");
          const warnings = async () => String((await statusOf("n4")).warnings);
          // Errors are ignored, because the node does not answer while it restarts on an empty
          // store.
          await until("n4 warns", async () => /set aside/.test(await warnings().catch(() => "")));
          await until("the cluster is healthy again", isHealthy);
          await operatorOf(cluster).json(0, "repair");
          deepEqual(await keyCounts(), [0, 0, 0, 0]);
          for (const key of Object.keys(written)) {
            equal((await call(`${urlOf(key)}?r=3`)).status, 404);
          }
          await cluster.restart("n4");
          match(await warnings(), /an outdated store was set aside as \S+\.outdated-/);
        } finally {
          await cluster.close();
        }
      }),
  );
});

Deno.test("an outdated disk whose fellow owners are down says what it waits for", async () => {
  const config = { n: 2, timeoutMs: 500, tombstoneGraceMs: 500, reapIntervalMs: 200 };
  let log = "";
  const onOutput = (id: string, line: string) => void (log += `${id} | ${line}\n`);
  await withCluster({ nodes: 3, config, onOutput }, (cluster) =>
    withDirectory(async (backup) => {
      const { url } = cluster.node("n1");
      const { data } = cluster.node("n2");
      const keys = Array.from({ length: 20 }, (_, i) => `key-${i}`);
      for (const key of keys) equal((await put(url, key, "v")).status, 200);
      await cluster.kill("n2");
      cpSync(data, backup, { recursive: true });
      await cluster.restart("n2");
      await until(
        "all are healthy",
        async () => (await operatorOf(cluster).run("status")).code === 0,
      );
      for (const key of keys) {
        equal((await call(`${url}/kv/${key}`, { method: "DELETE" })).status, 200);
      }
      await until("n1 has reaped", async () => (await call(`${url}/status`)).json.keys === 0);
      await Promise.all([cluster.kill("n2"), cluster.kill("n3")]);
      await Deno.remove(data, { recursive: true });
      cpSync(backup, data, { recursive: true });
      // n2 never becomes ready, so its restart rejects when the cluster is closed.
      cluster.restart("n2").catch(() => {});
      await until("n2 says why", () => /^n2 \| .*older than .* serves nothing until/m.test(log));
    }));
});
