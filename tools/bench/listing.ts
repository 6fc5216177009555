/**
 * Measures how long a listing of all keys takes on three local nodes, and how it affects their
 * memory and the latency of concurrent gets. Gets run alternately alone and during a listing.
 * Memory is read from /proc, on Linux only.
 *
 *     deno run -A tools/bench/listing.ts [--keys 1000000] [--clients 1,64] [--rounds 7]
 */
import assert from "node:assert/strict";
import { parseArgs } from "node:util";
import { runBenchLoad } from "../../cli/bench/load.ts";
import { usageOf } from "../../cli/bench/process_usage.ts";
import { formatQuartiles, quartilesOf } from "../../cli/bench/quartiles.ts";
import { launchCluster } from "../../cluster/launcher/launcher.ts";
import { DynamoClient } from "../../lib/client/client.ts";
import { LatencyRecorder } from "../../lib/stats/histogram.ts";
import { formatBytes, formatSeconds } from "../../lib/text/format.ts";

const TURN_MS = 2_000;
const { values } = parseArgs({
  options: {
    keys: { type: "string", default: "1000000" },
    clients: { type: "string", default: "1,64" },
    rounds: { type: "string", default: "7" },
  },
});
const keys = Number(values.keys);
assert.ok(Number.isInteger(keys) && keys > 0, "--keys must be a whole number above 0");
await using running = new AsyncDisposableStack();
const cluster = await launchCluster({ port: 0, nodes: 3, listKeys: true });
running.defer(() => cluster.close());
const client = new DynamoClient({ nodes: cluster.nodes.map(({ url }) => url) });

/**
 * Runs a load and returns its p99 latency in milliseconds. Puts write each key once; gets run for
 * `TURN_MS`.
 */
async function load(operation: "put" | "get", clients: number): Promise<number> {
  const { failure, latencies } = await runBenchLoad({
    dialect: "dynamo",
    hosts: cluster.nodes.map(({ url }) => new URL(url).host),
    operation,
    clients,
    prefix: "key-",
    keys,
    firstKey: 0,
    stride: 1,
    valueBytes: 100,
    seed: crypto.randomUUID(),
    ...operation === "put" ? { countMax: keys, durationMs: 3_600_000 } : { durationMs: TURN_MS },
  });
  assert.equal(failure, null);
  const recorder = new LatencyRecorder();
  recorder.add(latencies);
  return recorder.summary().p99Ms ?? NaN;
}

/** Returns the resident memory of the node that uses the most, in bytes. */
async function memoryBytes(): Promise<number> {
  const usages = await Promise.all(cluster.nodes.map(({ pid }) => usageOf(pid ?? 0)));
  return Math.max(...usages.map((usage) => usage?.residentBytes ?? 0));
}

async function listAll(): Promise<string> {
  const startedMs = performance.now();
  const before = await memoryBytes();
  let count = 0;
  let peak = before;
  for await (const _ of client.keys()) {
    count++;
    if (count % 10_000 === 0) peak = Math.max(peak, await memoryBytes());
  }
  assert.equal(count, keys);
  return `${keys} keys in ${formatSeconds(performance.now() - startedMs)}; ` +
    `memory of a node: ${formatBytes(before)} before, ${formatBytes(peak)} at the peak`;
}

/**
 * Runs gets alone and then during a listing. Returns the ratio of their p99 latencies (during the
 * listing to alone), and the number of keys listed per second.
 */
async function round(clients: number): Promise<{ ratio: number; rate: number }> {
  const alone = await load("get", clients);
  const turn = { isOver: false, keys: 0 };
  const beside = load("get", clients).finally(() => turn.isOver = true);
  while (!turn.isOver) {
    for await (const _ of client.keys()) {
      if (turn.isOver) break;
      turn.keys++;
    }
  }
  return { ratio: await beside / alone, rate: 1_000 * turn.keys / TURN_MS };
}

await load("put", 64);
console.log(await listAll());
for (const clients of values.clients.split(",").map(Number)) {
  const rounds = [];
  while (rounds.length < Number(values.rounds)) rounds.push(await round(clients));
  console.log(
    `gets, ${clients} at a time: p99 times ${
      formatQuartiles(quartilesOf(rounds.map(({ ratio }) => ratio)))
    }, ` +
      `beside ${quartilesOf(rounds.map(({ rate }) => rate))?.middle} keys listed a second`,
  );
}
