/**
 * The launcher process behind `startCluster`. Only the test's process holds the other end of the
 * launcher's standard input, so the input closes however the test ends. The launcher then stops the
 * nodes and deletes their data.
 */
import { setTimeout as delay } from "node:timers/promises";
import { jsonLine } from "../../lib/text/json_text.ts";
import { launchCluster, type RunningCluster } from "../../cluster/launcher/launcher.ts";
import { readLines } from "../../cluster/launcher/text_lines.ts";
import { clusterConfig } from "../../lib/dynamo/types/config.ts";
import { NODES_DEFAULT, requireNodes } from "../../nodes/config/cluster_config_file.ts";
import { exitAfterOutput, printLine } from "../../nodes/system/output.ts";
import type { TestClusterOptions } from "./mod.ts";
import { type Order, type Reply, START } from "./orders.ts";

const SERVING_MS_MAX = 30_000;
const POLL_MS = 20;

async function launch(options: TestClusterOptions, signal: AbortSignal): Promise<RunningCluster> {
  const { nodes = NODES_DEFAULT, n = Math.min(clusterConfig().n, nodes), ...quorums } = options;
  requireNodes(nodes);
  // The general launcher allows fewer nodes than replicas, because its clusters can grow. A test
  // cluster cannot, so it is checked here.
  if (n > nodes) throw new Error(`n must be at most nodes (${nodes}): current value is ${n}`);
  return await launchCluster({ nodes, config: { n, ...quorums }, port: 0, listKeys: true, signal });
}

/**
 * Returns why a request could still fail although enough nodes run for its quorum, or null if the
 * cluster is ready.
 */
async function whyNotServing({ nodes, client }: RunningCluster): Promise<string | null> {
  const running = nodes.filter(({ state }) => state === "running");
  for (const node of running) {
    // A quorum is demanded only if all nodes run. With nodes down, the lack of a quorum may be just
    // what the test wants.
    await client.ask(node, "GET /ready", { query: { quorum: running.length === nodes.length } });
  }
  return await client.suspicionAmong(running);
}

async function untilServing(cluster: RunningCluster): Promise<void> {
  const deadlineMs = performance.now() + SERVING_MS_MAX;
  for (;;) {
    const why = await whyNotServing(cluster).catch((error: Error) => error.message);
    if (why === null) return;
    if (performance.now() > deadlineMs) {
      throw new Error(`The cluster does not serve after ${SERVING_MS_MAX / 1_000} s: ${why}`);
    }
    await delay(POLL_MS);
  }
}

async function urlsOnceServing(cluster: RunningCluster): Promise<string[]> {
  await untilServing(cluster);
  return cluster.nodes.map(({ url }) => url);
}

async function carryOut(cluster: RunningCluster, { action, id }: Order): Promise<void> {
  await cluster[action](id);
  if (action === "restart") await untilServing(cluster);
}

function reply(number: number, work: Promise<string[] | void>): void {
  work.then((urls): Reply => ({ number, ...urls && { urls } }))
    .catch(({ message }: Error): Reply => ({ number, error: message }))
    .then((answer) => printLine(jsonLine(answer)));
}

const ending = new AbortController();
const ended = new Promise((resolve) => ending.signal.addEventListener("abort", resolve));
for (const name of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
  Deno.addSignalListener(name, () => ending.abort());
}
const launched = launch(JSON.parse(Deno.args[0] ?? "{}"), ending.signal);
reply(START, launched.then(urlsOnceServing));
readLines(Deno.stdin.readable, (line) => {
  const order: Order = JSON.parse(line);
  reply(order.number, launched.then((cluster) => carryOut(cluster, order)));
}).catch(() => {}).then(() => ending.abort());
await ended;
// A failed launch needs no cleanup, as it leaves nothing behind.
await launched.then((cluster) => cluster.close(), () => {});
await exitAfterOutput(0);
