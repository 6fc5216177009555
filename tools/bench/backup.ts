/**
 * Measures the time and the peak memory of `admin import` and `admin export`, on a cluster of local
 * nodes with N = 3 and values of 100 bytes. Memory and CPU time are read from /proc, on Linux only.
 *
 *     deno run -A tools/bench/backup.ts [--keys 20000,100000] [--nodes 3]
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { ExportText } from "../../cli/admin/backup/file_format.ts";
import { usageOf } from "../../cli/bench/process_usage.ts";
import { runtimeFlagsOf } from "../../cli/dynamo/runtime.ts";
import { clusterConfig } from "../../lib/dynamo/types/config.ts";
import { launchCluster, type RunningCluster } from "../../cluster/launcher/launcher.ts";
import { formatBytes, formatSeconds } from "../../lib/text/format.ts";
import { measuredRun } from "./measured_run.ts";

const ADMIN = fileURLToPath(new URL("../../cli/admin.ts", import.meta.url));
const VALUE = new Uint8Array(100).fill(120).toBase64();
const KEYS_AT_ONCE = 10_000;

async function writeKeys(path: string, keys: number): Promise<void> {
  const { cluster, mode, siblingsMax, siblingBytesMax } = clusterConfig({});
  const text = new ExportText();
  const append = (lines: string) => Deno.writeTextFile(path, lines, { append: true });
  const startedAt = new Date().toISOString();
  await append(text.head({ cluster, startedAt, mode, siblingsMax, siblingBytesMax }));
  while (text.keys < keys) {
    const length = Math.min(KEYS_AT_ONCE, keys - text.keys);
    await append(text.records(Array.from({ length }, (_, i) => ({
      key: `key-${text.keys + i}`,
      siblings: [{
        value: VALUE,
        contentType: "application/octet-stream",
        dot: [`n1/k3j9x0ab/1-8t3938c1.${text.keys + i + 1}`, 1],
        clock: [],
        stampUs: 1_700_000_000_000_000,
      }],
    }))));
  }
  await append(text.end());
}

async function cpuMsOf({ nodes }: RunningCluster): Promise<number> {
  const usages = await Promise.all(nodes.map(({ pid }) => pid === null ? null : usageOf(pid)));
  return usages.reduce((sum, usage) => sum + (usage?.cpuMs ?? 0), 0);
}

/**
 * Runs `admin` with the arguments `verb`, checks the number of keys that it reports, and prints its
 * time, memory and CPU time.
 */
async function measure(cluster: RunningCluster, keys: number, ...verb: string[]): Promise<void> {
  const access = ["--url", cluster.node("n1").url, "--secret-file", cluster.secretFile];
  const nodesBeforeMs = await cpuMsOf(cluster);
  const { stdout, seconds, peakBytes, cpuMs } = await measuredRun([
    ...runtimeFlagsOf("admin"),
    ADMIN,
    ...verb,
    ...access,
    "--json",
  ]);
  assert.equal(JSON.parse(stdout).keys, keys);
  console.log(
    `${verb[0]} of ${keys} keys: ${formatSeconds(1_000 * seconds)}, ` +
      `${Math.round(keys / seconds)} keys/s, peak ${formatBytes(peakBytes)}; ` +
      `CPU time: tool ${cpuMs} ms, nodes ${await cpuMsOf(cluster) - nodesBeforeMs} ms`,
  );
}

const { values } = parseArgs({
  options: {
    keys: { type: "string", default: "20000,100000" },
    nodes: { type: "string", default: "3" },
  },
});
for (const keys of values.keys.split(",").map(Number)) {
  assert.ok(Number.isInteger(keys) && keys > 0, "--keys must be whole numbers above 0");
  const cluster = await launchCluster({ port: 0, nodes: Number(values.nodes) });
  try {
    await writeKeys(`${cluster.dataDir}/in.jsonl`, keys);
    await measure(cluster, keys, "import", "--in", `${cluster.dataDir}/in.jsonl`);
    await measure(cluster, keys, "export", "--out", `${cluster.dataDir}/out.jsonl`);
  } finally {
    await cluster.close();
  }
}
